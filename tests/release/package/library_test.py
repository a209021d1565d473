"""Builds projects elsewhere with the installed client library, and lets them talk to a server.

The library is installed from the build that has the programs, or from LIBRARY_BUILD=DIRECTORY.
LIBRARY_PREFIX=DIRECTORY names a library that is already installed.
"""

from __future__ import annotations

import os
import re
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.shell import Shell

pytestmark = pytest.mark.cluster(restarts=False)

HERE = Path(__file__).resolve().parent


@pytest.fixture
def sh(cluster: Cluster, ours: Path) -> Shell:
    return Shell(cluster.new_host(ours), timeout_s=540)


@pytest.fixture
def prefix(sh: Shell, ours: Path) -> Path:
    if installed := os.environ.get("LIBRARY_PREFIX"):
        return Path(installed).resolve()
    build = Path(os.environ.get("LIBRARY_BUILD", ours.parents[1])).resolve()
    if not (build / "cmake_install.cmake").exists():
        pytest.skip(f"needs LIBRARY_BUILD or LIBRARY_PREFIX, since {build} is not a build")
    sh(f"cmake --install {build} --component dev --prefix $PWD/prefix")
    return sh.host.root / "prefix"


def serve(cluster: Cluster) -> str:
    """Starts the server, and returns the URL of its socket."""
    (host,) = cluster.hosts
    socket = f"unix:{host.root}/etcd.sock"
    cluster.bootstrap_on([host], LISTEN_CLIENT_URLS=f"{host.client_url},{socket}")
    return socket


def test_defines_no_foreign_symbol(sh: Shell, prefix: Path) -> None:
    """A global symbol outside our namespace could replace a function of libc or of the user.

    Weak C++ symbols are inline functions and templates, of which the linker keeps any one copy.
    """
    listing = sh(f"nm --extern-only --defined-only {prefix}/lib*/libetcdpp.a")
    symbols = re.findall(r"^\S+ (\S \S+)$", listing, re.MULTILINE)
    allowed = re.compile(r". _Z(Thn\d+_)?[A-Z]*4etcd|[WVu] (_Z|DW\.ref\.)")
    assert symbols and [symbol for symbol in symbols if not allowed.match(symbol)] == []


def test_builds_with_cmake(cluster: Cluster, sh: Shell, prefix: Path) -> None:
    root = sh.host.root
    sh(f"cp {HERE}/CMakeLists.txt {HERE}/*.cc . && mkdir -p own/client")
    headers = sorted(path.name for path in prefix.glob("include/etcdpp/client/*.h"))
    includes = "".join(f"#include <etcdpp/client/{name}>\n" for name in headers)
    (root / "every_header.h").write_text(includes)
    for name in headers:
        (root / "own/client" / name).write_text("#error a header of the user was included\n")
    sh(f"cmake -G Ninja -B build -DCMAKE_PREFIX_PATH={prefix}")
    sh("cmake --build build")

    socket = serve(cluster)
    assert sh.host.run("build/elsewhere", socket) == "hello hello\n"
    sh.host.run("build/host", socket)  # It uses the client from a shared library.


def test_runs_the_examples_of_the_manual(cluster: Cluster, sh: Shell, prefix: Path) -> None:
    """An example is a block that begins with "// NAME.cc". The next block of text is its output."""
    page = (HERE.parents[2] / "docs/reference/cpp-client.md").read_text()
    examples = re.findall(r"```cpp\n(// ([a-z_]+)\.cc.*?)```.*?```text\n(.*?)```", page, re.DOTALL)
    assert 0 < len(examples) == len(re.findall(r"```cpp\n// [a-z_]+\.cc", page))
    flags = sh(f"PKG_CONFIG_PATH=$(echo {prefix}/lib*/pkgconfig) pkg-config --cflags --libs etcdpp")
    for source, name, _ in examples:
        (sh.host.root / f"{name}.cc").write_text(source)
        sh(f"c++ -std=c++20 -Wall -Wextra -Werror {name}.cc -o {name}.run {flags}")

    socket = serve(cluster)
    for _, name, output in sorted(examples, key=lambda example: example[1]):
        assert sh.host.run(f"./{name}.run", socket) == output, name
