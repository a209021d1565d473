"""The packages of the C++ client library: libetcdpp-dev for Debian, and etcdpp-devel as an .rpm."""

from __future__ import annotations

import shutil
import subprocess
import tempfile
import textwrap
from pathlib import Path

from .release import Release, binutils
from .system import REVISION, build_deb, build_rpm, debian_changelog
from .tree import Tree

_SUMMARY = "C++ client library for etcd"
_DESCRIPTION = (
    "Headers and a static library for C++20 programs that use etcd or etcd++. The client is"
    " thread-safe, has watches, transactions, sessions, locks and elections, and needs no gRPC"
    " library. The package etcdpp has its manual, docs/reference/cpp-client.md."
)


def write_library_packages(release: Release, library: Path, license_text: bytes, to: Path) -> None:
    """`library` is the prefix that the library was installed to."""
    with tempfile.TemporaryDirectory() as folder:
        prefix = shutil.copytree(library, Path(folder, "usr"))
        rpm_files = _files(prefix, "lib64")
        rpm_files.add("usr/share/doc/etcdpp-devel/LICENSE", license_text)
        _write_rpm(release, rpm_files, to)
        # rpmlint wants debug information in a static library, and lintian wants none.
        strip = [binutils("strip", release.arch), "--strip-debug", "-D", "-R", ".comment"]
        subprocess.run([*strip, str(prefix / "lib/libetcdpp.a")], check=True)
        _write_deb(release, _files(prefix, "lib"), to)


def _files(prefix: Path, library_folder: str) -> Tree:
    tree = Tree()
    tree.copy_folder(prefix / "include", "usr/include")
    tree.copy_folder(prefix / "lib", f"usr/{library_folder}")
    return tree


def _write_deb(release: Release, tree: Tree, folder: Path) -> None:
    """The archive contains only header-only libraries. It needs the others, as of Debian 12."""
    documents = "usr/share/doc/libetcdpp-dev"
    tree.add(f"{documents}/changelog.Debian.gz", debian_changelog(release))
    tree.add(
        f"{documents}/copyright",
        f"etcd++\nCopyright {release.time[:4]} The etcd++ authors\n\n"
        "Licensed under the Apache License, Version 2.0. Its text is in\n"
        "/usr/share/common-licenses/Apache-2.0.\n\n"
        "The library contains code from the headers of Boost and utfcpp (BSL-1.0),\n"
        "nlohmann/json (MIT) and tl::expected (CC0-1.0). NOTICES.gz in the package\n"
        "etcdpp has their copyright notices.\n",
    )
    needs = "libc6-dev (>= 2.36), libstdc++6 (>= 12), libssl-dev (>= 3), libnghttp2-dev (>= 1.52)"
    control = f"""\
Package: libetcdpp-dev
Source: etcdpp
Version: {release.version}-{REVISION}
Architecture: {release.arch}
Maintainer: {release.maintainer}
Installed-Size: {sum(len(file.data) for file in tree.files.values()) // 1024}
Depends: {needs}, zlib1g-dev, libexpected-dev
Suggests: etcdpp
Section: libdevel
Priority: optional
Description: {_SUMMARY}
{textwrap.fill(_DESCRIPTION, 78, initial_indent=" ", subsequent_indent=" ")}
"""
    build_deb(release, tree, {"control": control}, folder)


def _write_rpm(release: Release, tree: Tree, folder: Path) -> None:
    spec = f"""\
Name: etcdpp-devel
Version: {release.version}
Release: {REVISION}
Summary: {_SUMMARY}
License: Apache-2.0
Group: Development/Libraries
Packager: {release.maintainer}
Requires: glibc-devel >= 2.36, libstdc++-devel >= 12, expected-devel
Requires: pkgconfig(libssl) >= 3, pkgconfig(libnghttp2) >= 1.52, pkgconfig(zlib)
Provides: etcdpp-static = {release.version}, pkgconfig(etcdpp) = {release.version}
AutoReqProv: no
%description
{textwrap.fill(_DESCRIPTION, 78)}
"""
    build_rpm(release, tree, spec, folder)
