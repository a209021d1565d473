"""What `./dev`, CMake and the packaging say about a host that lacks something, or is outdated."""

import runpy
import shutil
import subprocess
from pathlib import Path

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


def test_dev_names_missing_programs_without_apt(tmp_path: Path) -> None:
    for program in ("bash", "dirname", "nproc", "cmake"):
        (tmp_path / program).symlink_to(str(shutil.which(program)))
    command, only_these = [f"{ROOT}/dev", "up"], {"PATH": str(tmp_path)}
    done = subprocess.run(command, env=only_these, capture_output=True, text=True, check=False)
    assert done.returncode == 1
    assert done.stderr.splitlines()[1:] == ["  c++", "  ninja"]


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
