"""The libraries inside the programs, and their notices: Debian's, and the compiler's runtime."""

from __future__ import annotations

import json
import platform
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
    "pugixml": "MIT",
    "tl-expected": "CC0-1.0",
    "utfcpp": "BSL-1.0",
    "yaml-cpp": "MIT",
    "zlib": "Zlib",
}
_ONLY_NUMBERS = {"linux"}  # the kernel's headers: constants and layouts, no code
_HOST = Path("/")
_COMMON = Path("/usr/share/common-licenses")
# GCC installs no complete list of the notices in its runtime. Debian's package has one.
_GCC_NOTICES = Path("/usr/share/doc/libstdc++6/copyright")


@dataclass(frozen=True, order=True)
class Library:
    source: str  # Debian's source package, or "gcc"
    version: str
    license: str  # an SPDX expression
    copyright_file: Path
    supplier: str
    purl: str  # the package URL, by which scanners know the library

    @property
    def is_from_debian(self) -> bool:
        return self.purl.startswith("pkg:deb/")


def libraries_in(build: Path, programs: Iterable[str]) -> list[Library]:
    """What the linker read for `programs`, the headers that they include, and their scripts."""
    rules = (build / "CMakeFiles/rules.ninja").read_text()
    sysroot = re.search(r"--sysroot=(\S+)", rules)
    root = Path(sysroot[1] if sysroot else "/").resolve()
    linked = _paths(build, "".join((build / f"bin/{name}.link.d").read_text() for name in programs))
    files = {path for path in linked | _headers(build, programs) if _is_debians(path, root)}
    found = {_library(package, root) for package in _packages(files, root)}
    found |= _other_archives(
        {path for path in linked - files if not path.is_relative_to(build.resolve())}
    )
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


def _headers(build: Path, programs: Iterable[str]) -> set[Path]:
    """Those that the objects of the programs include; the build may have tests as well."""
    inputs = _ninja(build, "inputs", *programs).split()
    return _paths(build, _ninja(build, "deps", *(path for path in inputs if path.endswith(".o"))))


def _scripts(build: Path, programs: Iterable[str]) -> set[Path]:
    """The JavaScript libraries that the build embeds for the console."""
    inputs = _ninja(build, "inputs", *programs).split()
    return {Path(one) for one in inputs if one.startswith("/usr/share/") and one.endswith(".js")}


def _ninja(build: Path, tool: str, *targets: str) -> str:
    command = ["ninja", "-C", str(build), "-t", tool, *targets]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def _paths(build: Path, dependencies: str) -> set[Path]:
    """The real paths of the existing files in a list of dependencies."""
    found = ((build / word).resolve() for word in set(re.findall(r"[^\s:]+", dependencies)))
    return {path for path in found if path.is_file()}


def _is_debians(path: Path, root: Path) -> bool:
    """In a cross build, `root` is the directory with the packages of the other architecture."""
    return path.is_relative_to(root / "usr/include") or path.is_relative_to(root / "usr/lib")


def _other_archives(linked: set[Path]) -> set[Library]:
    """Only the compiler's runtime may come from outside Debian."""
    runtimes = {path.parent for path in linked if path.name == "libgcc.a"}
    for path in linked:
        is_runtime = path.parent in runtimes or path.name in ("libstdc++.a", "libatomic.a")
        if path.suffix == ".a" and not is_runtime:
            raise SystemExit(f"{path} is not from Debian, so its version and licence are unknown")
    return {_runtime(directory) for directory in runtimes}


def _runtime(directory: Path) -> Library:
    """libgcc and libstdc++ of the GCC in `directory`, which is PREFIX/lib/gcc/TARGET/VERSION."""
    version = directory.name
    supplier, purl = "Free Software Foundation", f"pkg:generic/gcc@{version}"
    if record := next(directory.parents[3].glob(f"conda-meta/gcc_impl_*-{version}-*.json"), None):
        supplier = "conda-forge"
        template = "pkg:conda/{name}@{version}?build={build}&channel=conda-forge&subdir={subdir}"
        purl = template.format_map(json.loads(record.read_text()))
    return Library("gcc", version, _LICENSES["gcc"], _GCC_NOTICES.resolve(), supplier, purl)


def _packages(files: Iterable[Path], root: Path) -> set[str]:
    """Those that the files are from. The output is "package[, package]: file" by line."""
    found = _ask(root, "-S", *sorted(f"/{file.relative_to(root)}" for file in files))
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
    system = platform.freedesktop_os_release()
    distro = f"{system['ID']}-{system.get('VERSION_ID', 'unstable')}"
    purl = f"pkg:deb/{system['ID']}/{source}@{version}?arch=source&distro={distro}"
    supplier = system["ID"].title()
    return Library(source, version, license_id, copyright_file, supplier, purl.replace("+", "%2B"))
