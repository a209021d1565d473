"""What is released: the programs with their versions, and the texts that go with them."""

from __future__ import annotations

import os
import re
import struct
import subprocess
import tempfile
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PROGRAMS = ("etcd", "etcdctl", "etcdutl")
SUMMARY = "Distributed, reliable key-value store that takes the place of etcd"
DESCRIPTION = (
    "etcd++ speaks etcd's gRPC and HTTP API and uses its flags and files, at a fraction of its "
    "CPU time and memory. The package has etcd, etcdctl and etcdutl."
)

_MACHINES = {62: "amd64", 183: "arm64"}  # e_machine of ELF


@dataclass(frozen=True)
class Release:
    version: str  # of etcd++
    etcd_version: str  # the version of etcd that it speaks
    commit: str
    epoch: int  # the time of that commit, which all files carry
    maintainer: str  # "Name <address>": $ETCDPP_MAINTAINER, or the author of that commit
    arch: str  # amd64 or arm64
    programs: dict[str, bytes]  # stripped

    @property
    def name(self) -> str:
        return f"etcdpp-v{self.version}-linux-{self.arch}"

    @property
    def etcd_name(self) -> str:
        """Cluster managers take only the names of etcd's own releases."""
        return f"etcd-v{self.etcd_version}-linux-{self.arch}"

    @property
    def supplier(self) -> str:
        """The maintainer as SPDX writes an organization."""
        return "Organization: " + self.maintainer.replace("<", "(").replace(">", ")")

    @property
    def time(self) -> str:
        return datetime.fromtimestamp(self.epoch, UTC).strftime("%FT%TZ")


def read_release(folder: Path, server: Path | None = None) -> Release:
    """`folder` has the programs that the build made. `server` replaces its `etcd`."""
    paths = {name: folder / name for name in PROGRAMS} | ({"etcd": server} if server else {})
    programs = {name: _stripped(path) for name, path in paths.items()}
    return Release(
        version=_find(r"project\(etcdpp VERSION ([\d.]+)", ROOT / "CMakeLists.txt"),
        etcd_version=".".join(_server_version()),
        commit=_git("rev-parse", "HEAD"),
        epoch=int(_git("log", "-1", "--format=%ct")),
        maintainer=os.environ.get("ETCDPP_MAINTAINER") or _git("log", "-1", "--format=%an <%ae>"),
        arch=_arch(folder / "etcd"),
        programs=programs,
    )


def _find(pattern: str, file: Path) -> str:
    found = re.search(pattern, file.read_text())
    if found is None:
        raise SystemExit(f"{file} has nothing that matches {pattern}")
    return found.group(1)


def _server_version() -> list[str]:
    text = _find(r"kServerVersion\{([^}]*)\}", ROOT / "src/cluster/version.h")
    return re.findall(r"\d+", text)


def _git(*args: str) -> str:
    return subprocess.run(
        ["git", *args], cwd=ROOT, check=True, capture_output=True, text=True
    ).stdout.strip()


def _arch(program: Path) -> str:
    with program.open("rb") as file:
        (machine,) = struct.unpack_from("<H", file.read(20), 18)
    return _MACHINES[machine]


def binutils(tool: str, arch: str) -> str:
    """The name of `strip` or `objcopy` for the programs of that architecture."""
    return {"amd64": "x86_64", "arm64": "aarch64"}[arch] + "-linux-gnu-" + tool


def _stripped(program: Path) -> bytes:
    strip = binutils("strip", _arch(program))
    with tempfile.NamedTemporaryFile() as stripped:
        # The server takes the names in its profiles from its symbol table.
        extent = "--strip-debug" if program.name == "etcd" else "--strip-all"
        subprocess.run([strip, extent, "-o", stripped.name, program], check=True)
        return Path(stripped.name).read_bytes()
