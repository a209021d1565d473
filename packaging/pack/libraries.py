"""The libraries inside the programs, and their notices, as Debian's packages tell them."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

# By Debian's source package, without the version in the names of Boost and GCC. A library that is
# missing here stops the packaging: look up its licence, and whether Apache-2.0 goes with it, then
# add it.
_LICENSES = {
    "boost": "BSL-1.0",
    "gcc": "GPL-3.0-or-later WITH GCC-exception-3.1",
    "glibc": "LGPL-2.1-or-later",
    "jemalloc": "BSD-2-Clause",
    "libxcrypt": "LGPL-2.1-or-later",
    "libzstd": "BSD-3-Clause",
    "nghttp2": "MIT",
    "nlohmann-json3": "MIT",
    "node-chart.js": "MIT",
    "node-d3-hierarchy": "BSD-3-Clause",
    "node-diff": "BSD-3-Clause",
    "openssl": "Apache-2.0",
    "protobuf": "BSD-3-Clause",
    "tl-expected": "CC0-1.0",
    "yaml-cpp": "MIT",
    "zlib": "Zlib",
}
_ONLY_NUMBERS = {"linux"}  # the kernel's headers: constants and layouts, no code
_HOST = Path("/")
_COMMON = Path("/usr/share/common-licenses")


@dataclass(frozen=True, order=True)
class Library:
    source: str  # Debian's source package
    version: str
    license: str  # an SPDX expression
    copyright_file: Path


def libraries_in(build: Path, programs: Iterable[str]) -> list[Library]:
    """What the linker read for `programs`, the headers that they include, and their scripts."""
    rules = (build / "CMakeFiles/rules.ninja").read_text()
    sysroot = re.search(r"--sysroot=(\S+)", rules)
    root = Path(sysroot[1] if sysroot else "/")
    files = _headers(build, programs, root)
    for program in programs:
        files |= _system_files((build / f"bin/{program}.link.d").read_text(), root)
    found = {_library(package, root) for package in _packages(files, root)}
    # A cross build, too, takes the scripts from this machine's own packages.
    found |= {_library(package, _HOST) for package in _packages(_scripts(build, programs), _HOST)}
    return sorted(library for library in found if library.source not in _ONLY_NUMBERS)


def notices(libraries: Iterable[Library]) -> str:
    """Each library's copyright file, then the licences that these refer to."""
    parts = [_section(f"{one.source} {one.version}", one.copyright_file) for one in libraries]
    names = set(re.findall(rf"{_COMMON}/([\w.+-]*\w)", "".join(parts)))
    texts = {(_COMMON / name).resolve() for name in names if (_COMMON / name).exists()}
    return "\n".join(parts + [_section(text.name, text) for text in sorted(texts)])


def _section(title: str, file: Path) -> str:
    rule = "=" * 80
    return f"{rule}\n{title}\n{rule}\n\n{file.read_text(errors='replace')}"


def _headers(build: Path, programs: Iterable[str], root: Path) -> set[str]:
    """Those that the objects of the programs include; the build may have tests as well."""
    inputs = _ninja(build, "inputs", *programs).split()
    return _system_files(
        _ninja(build, "deps", *(path for path in inputs if path.endswith(".o"))), root
    )


def _scripts(build: Path, programs: Iterable[str]) -> set[str]:
    """The JavaScript libraries that the build embeds for the console."""
    inputs = _ninja(build, "inputs", *programs).split()
    return {path for path in inputs if path.startswith("/usr/share/") and path.endswith(".js")}


def _ninja(build: Path, tool: str, *targets: str) -> str:
    command = ["ninja", "-C", str(build), "-t", tool, *targets]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def _system_files(text: str, root: Path) -> set[str]:
    """As seen from `root`: a cross compiler's libraries are in a folder. Its own few headers, which
    have only constants, are not there."""
    paths = set(re.findall(r"/usr/(?:include|lib)/[^\s:]+", text))
    found = ((root / path[1:]).resolve() for path in paths)
    return {"/" + str(file.relative_to(root)) for file in found if file.exists()}


def _packages(files: Iterable[str], root: Path) -> set[str]:
    """Those that the files are from. The output is "package[, package]: file" by line."""
    found = _ask(root, "-S", *sorted(files))
    return {line.rpartition(": ")[0].split(",")[0] for line in found.splitlines()}


def _ask(root: Path, *question: str) -> str:
    command = ["dpkg-query", f"--admindir={root}/var/lib/dpkg", *question]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def _library(package: str, root: Path) -> Library:
    found = _ask(root, "-W", "-f", "${source:Package} ${source:Version} ${Package}", package)
    source, version, name = found.split()
    project = re.sub(r"^(boost|gcc)[-\d.]+$", r"\1", source)
    if project not in _LICENSES and source not in _ONLY_NUMBERS:
        raise SystemExit(f"{__file__}: what is the licence of {source} ({package})?")
    license_id = _LICENSES.get(project, "NOASSERTION")
    # Packages of one source share a copyright file: one name for it gives one library.
    copyright_file = (root / f"usr/share/doc/{name}/copyright").resolve()
    return Library(source, version, license_id, copyright_file)
