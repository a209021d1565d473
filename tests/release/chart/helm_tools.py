"""Finds Helm and Kubernetes' programs, or installs them from conda-forge."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
CHART = ROOT / "packaging/chart"
FIRST_RELEASE = "89c17cd"
RELEASED = "a4477f77"
PACKAGES = {"helm": "kubernetes-helm=4.2", "kube-apiserver": "kubernetes=1.34"}


def provide(program: str) -> bool:
    """Puts the program, and the others of its package, on the PATH. False if it cannot."""
    if shutil.which(program):
        return True
    prefix = ROOT / "build/tools" / program
    if not (prefix / "bin" / program).exists():
        install = ["micromamba", "create", "-qy", "-p", str(prefix), "-c", "conda-forge"]
        if not shutil.which("micromamba") or subprocess.call([*install, PACKAGES[program]]) != 0:
            return False
    os.environ["PATH"] = f"{prefix}/bin:{os.environ['PATH']}"
    return True


def unpack_released_chart(folder: Path, commit: str) -> Path | None:
    """Returns None in a clone without that commit."""
    command = ["git", "-C", str(ROOT), "archive", commit, "packaging/chart"]
    archive = subprocess.run(command, capture_output=True, check=False)
    if archive.returncode != 0:
        return None
    folder /= commit
    folder.mkdir()
    subprocess.run(["tar", "-xC", folder], input=archive.stdout, check=True)
    return folder / "packaging/chart"
