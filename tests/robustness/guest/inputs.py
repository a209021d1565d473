"""Builds or fetches what the chosen checks need, and collects it in the guest's /host."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
IMAGE = ROOT / "build/guest/image"


def only(directory: Path, pattern: str) -> Path:
    found = list(directory.glob(pattern))
    if len(found) != 1:
        raise SystemExit(f"{directory} must have exactly one {pattern}")
    return found[0]


def add_ours(dist: Path, shared: Path) -> None:
    shutil.copytree(HERE, shared / "robustness/guest")
    shutil.copy(only(dist, "etcdpp_*_amd64.deb"), shared / "etcdpp.deb")
    (shared / "bin").mkdir()
    archive = only(dist, "etcdpp-v*-linux-amd64.tar.gz")
    top = archive.name.removesuffix(".tar.gz")
    programs = [f"{top}/{name}" for name in ("etcd", "etcdctl", "etcdutl")]
    unpack = ["tar", "-xzf", str(archive), "-C", f"{shared}/bin", "--strip-components=1"]
    subprocess.run([*unpack, *programs], check=True)


def add_debians_package(shared: Path) -> None:
    subprocess.run([ROOT / "tests/compat/build-older.sh", "3.4"], check=True)
    shutil.copy(ROOT / "build/reference/etcd-server.deb", shared)


def add_last_release(shared: Path) -> None:
    subprocess.run([HERE / "build-last-package"], check=True)
    shutil.copy(only(ROOT / "build/guest/last-release", "*.deb"), shared / "last-release.deb")


def add_kubernetes(dist: Path, shared: Path) -> None:
    """Adds nothing if Kubernetes' programs cannot be had."""
    sys.path.append(str(ROOT / "tests/release/chart"))
    from helm_tools import provide

    provide("kube-apiserver")  # Its package has the other programs, too.
    kubelet, kubeadm = shutil.which("kubelet"), shutil.which("kubeadm")
    if kubelet and kubeadm:
        image = only(dist, "etcdpp-v*-linux-amd64-image.tar")
        for file in (kubelet, kubeadm, image, ROOT / "docs/start/kubeadm.md"):
            shutil.copy(file, shared)


def collect(checks: list[str], dist: Path, shared: Path) -> None:
    subprocess.run([HERE / "build-image"], check=True)
    add_ours(dist, shared)
    if "packages/upgrade" in checks or "packages/reboot" in checks:
        add_debians_package(shared)
    if "packages/upgrade" in checks:
        add_last_release(shared)
    if "kubelet" in checks:
        add_kubernetes(dist, shared)
