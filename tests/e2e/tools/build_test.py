"""What `./dev`, CMake and the packaging say about a host that lacks something, or is outdated."""

import pty
import re
import runpy
import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]

PACKAGE_LIST = """\
Package: libssl-dev
Source: openssl
Version: 3.5.10-1~deb13u1

Package: zlib1g-dev
Source: zlib (1:1.3-1)
Version: 1:1.3-1+b1

Package: nghttp2
Version: 1.64.0-1
"""

NEW_TOOLS = {"c++": "echo 'c++ (GCC) 16.1.0'", "cmake": "echo cmake version 4.10.0"}
OLD_TOOLS = {"c++": "echo 'c++ (Debian 14.2.0-19) 14.2.0'", "cmake": "echo cmake version 4.3.9"}


def dev_up(
    directory: Path, scripts: dict[str, str], stdin: int = subprocess.DEVNULL
) -> subprocess.CompletedProcess[str]:
    """Runs a copy of ./dev as a user other than root, on a host that has little but `scripts`."""
    programs = directory / "bin"
    programs.mkdir()
    (directory / "tools").mkdir()
    for name in ("dev", "tools/toolchain"):
        shutil.copy(ROOT / name, directory / name)
    for name in ("bash", "dirname", "nproc", "grep", "flock"):
        (programs / name).symlink_to(str(shutil.which(name)))
    for name, script in scripts.items():
        (programs / name).write_text(f"#!/bin/sh\n{script}\n")
        (programs / name).chmod(0o755)
    command = ["unshare", "--map-user=1000", "env", "-i", f"PATH={programs}", "./dev", "up"]
    return subprocess.run(
        command, cwd=directory, stdin=stdin, capture_output=True, text=True, check=False
    )


def test_dev_names_missing_programs_without_apt(tmp_path: Path) -> None:
    done = dev_up(tmp_path, NEW_TOOLS)
    assert done.returncode == 1
    assert done.stderr.splitlines()[1:] == ["  ar", "  ninja"]


@pytest.mark.parametrize("tools", [OLD_TOOLS, {}], ids=["old", "missing"])
def test_dev_names_the_toolchain_without_micromamba(tmp_path: Path, tools: dict[str, str]) -> None:
    done = dev_up(tmp_path, tools)
    assert done.returncode == 1
    assert done.stderr.startswith("Install micromamba")
    assert done.stderr.splitlines()[1:3] == ["  GCC 16, as c++", "  CMake 4.4, as cmake"]


@pytest.mark.parametrize(
    ("typed", "uses_sudo"), [(b"y\n", True), (b"\n", False), (b"no\n", False), (None, True)]
)
def test_dev_asks_for_sudo_in_a_terminal(
    tmp_path: Path, typed: bytes | None, uses_sudo: bool
) -> None:
    scripts = {**NEW_TOOLS, "apt-get": "exit 1", "sudo": 'echo sudo "$@"; exit 1'}
    keyboard, terminal = pty.openpty()
    with open(keyboard, "wb", buffering=0) as keys, open(terminal, "rb"):
        keys.write(typed or b"")
        done = dev_up(tmp_path, scripts, terminal if typed else subprocess.DEVNULL)
    assert done.returncode == 1
    assert ("needs sudo to install" in done.stderr) == bool(typed)
    assert ("sudo apt-get update" in done.stdout) == uses_sudo


@pytest.mark.skipif(not shutil.which("g++-12"), reason="needs g++-12")
def test_cmake_rejects_an_old_compiler(tmp_path: Path) -> None:
    command = ["cmake", f"-S{ROOT}", f"-B{tmp_path}", "-GNinja", "-DCMAKE_CXX_COMPILER=g++-12"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 1
    assert "This build needs GCC" in done.stderr


def test_bill_of_materials_names_the_runtime(ours: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    if not ours.with_suffix(".link.d").exists():
        pytest.skip("needs the directory of a static build")
    monkeypatch.syspath_prepend(ROOT / "packaging")
    from pack.libraries import libraries_in, notices

    libraries = libraries_in(ours.parents[1], ["etcd"])
    assert {"glibc", "openssl", "jemalloc", "node-diff"} <= {one.source for one in libraries}
    (runtime,) = (one for one in libraries if re.fullmatch(r"gcc[-\d]*", one.source))
    version = runtime.version.partition("-")[0]
    assert f"g++ {version}" in subprocess.check_output([ours, "--version"], text=True)
    assert "GCC RUNTIME LIBRARY EXCEPTION" in notices([runtime])


def test_cmake_names_all_missing_libraries(tmp_path: Path) -> None:
    hidden = [f"-DCMAKE_FIND_ROOT_PATH_MODE_{kind}=ONLY" for kind in ("INCLUDE", "LIBRARY")]
    command = ["cmake", f"-S{ROOT}", f"-B{tmp_path}", f"-DCMAKE_FIND_ROOT_PATH={tmp_path}", *hidden]
    command += ["-GNinja", f"-DETCD_CONSOLE_SCRIPTS={tmp_path}"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 1
    for name in ("the header openssl/ssl.h", "the library libzstd", "protobuf", "dist/diff.js"):
        assert name in done.stderr
    assert "GoogleTest" not in done.stderr


def test_check_of_updates_compares_versions_of_sources() -> None:
    check = runpy.run_path(f"{ROOT}/packaging/check_updates")
    current = set(check["sources_in"](PACKAGE_LIST))
    contained = [("openssl", "3.5.9-1"), ("zlib", "1:1.3-1"), ("nghttp2", "1.65-1"), ("x", "1")]
    assert list(check["complaints"](contained, current)) == [
        "openssl 3.5.9-1 has an update: 3.5.10-1~deb13u1",
        "Debian does not have x",
    ]
