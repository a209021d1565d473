"""Packages for hosts with systemd: .deb and .rpm, with the same files at the same places."""

from __future__ import annotations

import hashlib
import os
import subprocess
import tempfile
import textwrap
from datetime import UTC, datetime
from email.utils import format_datetime
from pathlib import Path

from .libraries import Library
from .release import DESCRIPTION, ROOT, SUMMARY, Release, binutils
from .tree import EXECUTABLE, Tree, compress

REVISION = "1"
_DOCUMENTS = "usr/share/doc/etcdpp"
_CHANGE = "See docs/reference/releases.md for what is new and how to upgrade."


def installed_files(release: Release, documents: Tree, shell: Tree) -> Tree:
    tree = Tree()
    for name, program in release.programs.items():
        tree.add(f"usr/bin/{name}", program, EXECUTABLE)
    unit = (ROOT / "packaging/etcd.service").read_text()
    tree.add("usr/lib/systemd/system/etcd.service", unit.replace("/usr/local/bin", "/usr/bin"))
    # The sample is not below doc/, which minimal systems leave out.
    tree.add("usr/share/etcdpp/etcd.default", (ROOT / "packaging/etcd.default").read_bytes())
    for path, file in documents.files.items():
        tree.add(f"{_DOCUMENTS}/{path}", file.data)
    for path, file in shell.files.items():
        tree.add(f"usr/{path}", file.data)
    return tree


def write_deb(release: Release, files: Tree, libraries: list[Library], folder: Path) -> None:
    """Debian's etcd-server and etcd-client have the same files, so one replaces the other."""
    version = f"{release.version}-{REVISION}"
    others = "etcd, etcd-server, etcd-client"
    sources = sorted({f"{one.source} (= {one.version})" for one in libraries if one.is_from_debian})
    # With an empty field, dpkg-query fails in the package's own scripts.
    built_using = f"Built-Using: {', '.join(sources)}\n" if sources else ""
    tree = _debian_files(release, files, libraries)
    control = f"""\
Package: etcdpp
Version: {version}
Architecture: {release.arch}
Maintainer: {release.maintainer}
Installed-Size: {sum(len(file.data) for file in tree.files.values()) // 1024}
Depends: passwd
Provides: {others}
Conflicts: {others}
Replaces: {others}
{built_using}Section: database
Priority: optional
Description: {SUMMARY}
{textwrap.fill(DESCRIPTION, 78, initial_indent=" ", subsequent_indent=" ")}
"""
    build_deb(release, tree, {"control": control, **_deb_scripts()}, folder)


def build_deb(release: Release, tree: Tree, debian: dict[str, str], folder: Path) -> None:
    """`debian` has the control file and the maintainer scripts, by name."""
    scripts = dict(debian)
    tree.add("DEBIAN/md5sums", _md5sums(tree))
    tree.add("DEBIAN/control", scripts.pop("control"))
    for name, script in scripts.items():
        tree.add(f"DEBIAN/{name}", "#!/bin/sh\nset -e\n" + script, EXECUTABLE)
    with tempfile.TemporaryDirectory() as root:
        tree.write_below(Path(root))
        Path(root).chmod(EXECUTABLE)
        # xz, since Debian 11 knows no zstd. The file is named NAME_VERSION_ARCH.deb.
        _run(release, "dpkg-deb", "--root-owner-group", "-Zxz", "--build", root, str(folder))


def write_rpm(release: Release, files: Tree, folder: Path) -> None:
    spec = f"""\
Name: etcdpp
Version: {release.version}
Release: {REVISION}
Summary: {SUMMARY}
License: Apache-2.0
Group: Applications/Databases
Packager: {release.maintainer}
Requires(pre): shadow-utils
Provides: etcd = {release.etcd_version}
Conflicts: etcd
AutoReqProv: no
%description
{textwrap.fill(DESCRIPTION, 78)}
%pre
{_script("create-user")}
%post
{_script("create-settings")}
{_script("reload-units")}
%preun
if [ "$1" = 0 ]; then
{_script("stop-service")}
fi
%postun
{_script("reload-units")}
"""
    build_rpm(release, files, spec, folder)


def build_rpm(release: Release, files: Tree, spec: str, folder: Path) -> None:
    """`spec` is without the list of files and the changelog."""
    arch = {"amd64": "x86_64", "arm64": "aarch64"}[release.arch]
    date = datetime.fromtimestamp(release.epoch, UTC)
    spec += f"""\
%files
{chr(10).join(_rpm_file_list(files))}
%changelog
* {date:%a %b %d %Y} {release.maintainer} - {release.version}-{REVISION}
- {_CHANGE}
"""
    with tempfile.TemporaryDirectory() as top:
        files.write_below(Path(top, "root"))
        Path(top, "etcdpp.spec").write_text(spec)
        macros = {
            "_topdir": top,
            "_buildhost": "localhost",
            "_build_id_links": "none",
            "__os_install_post": "%{nil}",  # the programs are stripped
            "clamp_mtime_to_source_date_epoch": "1",  # rpm 4.20 has the next macro for this.
            "build_mtime_policy": "clamp_to_source_date_epoch",
            "use_source_date_epoch_as_buildtime": "1",
            "_binary_payload": "w9.gzdio",  # older releases of rpm know no zstd
        }
        defines = [word for item in macros.items() for word in ("--define", " ".join(item))]
        options = ["--quiet", "-bb", "--target", arch, "--buildroot", f"{top}/root"]
        _run(release, "rpmbuild", *options, *defines, f"{top}/etcdpp.spec")
        (built,) = Path(top, "RPMS").rglob("*.rpm")
        (folder / built.name).write_bytes(built.read_bytes())


def _debian_files(release: Release, files: Tree, libraries: list[Library]) -> Tree:
    """Adds what Debian's policy asks for, and moves zsh's files to the folder that Debian uses."""
    tree = Tree(folders=dict(files.folders))
    for path, file in files.files.items():
        tree.files[path.replace("zsh/site-functions", "zsh/vendor-completions")] = file
    tree.files.pop(f"{_DOCUMENTS}/LICENSE", None)  # The copyright file refers to Debian's copy.
    # For scripts/keep-debian-defaults.
    tree.files["usr/share/etcdpp/etcd.service"] = tree.files["usr/lib/systemd/system/etcd.service"]
    server, symbols = _split_symbols(release)
    tree.add("usr/bin/etcd", server, EXECUTABLE)
    tree.add("usr/lib/debug/usr/bin/etcd.debug", symbols)
    tree.add(f"{_DOCUMENTS}/copyright", _copyright(release, libraries))
    tree.add(f"{_DOCUMENTS}/changelog.Debian.gz", debian_changelog(release))
    overrides = (ROOT / "packaging/lintian-overrides").read_bytes()
    tree.add("usr/share/lintian/overrides/etcdpp", overrides)
    return tree


def debian_changelog(release: Release) -> bytes:
    date = format_datetime(datetime.fromtimestamp(release.epoch, UTC))
    changelog = (
        f"etcdpp ({release.version}-{REVISION}) stable; urgency=medium\n\n"
        f"  * {_CHANGE}\n\n -- {release.maintainer}  {date}\n"
    )
    return compress(changelog.encode())


def _split_symbols(release: Release) -> tuple[bytes, bytes]:
    """Debian wants stripped programs. The server, gdb and perf all find the separate symbols."""
    objcopy = binutils("objcopy", release.arch)
    with tempfile.TemporaryDirectory() as folder:
        server, symbols = Path(folder, "etcd"), Path(folder, "etcd.debug")
        server.write_bytes(release.programs["etcd"])
        _run(release, objcopy, "--only-keep-debug", str(server), str(symbols))
        _run(release, objcopy, "--strip-all", f"--add-gnu-debuglink={symbols}", str(server))
        return server.read_bytes(), symbols.read_bytes()


def _copyright(release: Release, libraries: list[Library]) -> str:
    used = sorted(
        {f"  {one.source} {one.version} ({one.supplier}): {one.license}\n" for one in libraries}
    )
    return f"""\
etcd++
Copyright {release.time[:4]} The etcd++ authors

Licensed under the Apache License, Version 2.0. Its text is in
/usr/share/common-licenses/Apache-2.0.

The programs contain these libraries, and the runtime of the compiler.
NOTICES.gz in this folder has their copyright notices and licences. The texts
of the GPL and the LGPL are also in /usr/share/common-licenses/GPL-3 and
/usr/share/common-licenses/LGPL-2.1.

{"".join(used)}"""


def _md5sums(tree: Tree) -> str:
    """For `dpkg --verify`."""
    return "".join(
        f"{hashlib.md5(file.data, usedforsecurity=False).hexdigest()}  {path}\n"
        for path, file in sorted(tree.files.items())
    )


def _rpm_file_list(files: Tree) -> list[str]:
    """The package owns its own folders, so that they go when it is removed."""
    lines = [f"%dir /{path}" for path in files.all_folders() if "/etcdpp" in path]
    for path in sorted(files.files):
        is_license = path.endswith(("/LICENSE", "/NOTICES.gz"))
        lines.append(f"%license /{path}" if is_license else f"/{path}")
    return lines


def _deb_scripts() -> dict[str, str]:
    """Removal leaves the data, the user that owns it and /etc/default/etcd, also with --purge."""
    on = 'if [ "$1" = {} ]; then\n{}fi\n'
    scripts = ("create-user", "keep-debian-defaults", "create-settings", "reload-units")
    configure = "".join(map(_script, scripts))
    # apt removes etcd-server before our preinst, and with --purge purges it before our postinst.
    # `dpkg -i` removes it between the two.
    disarm = _script("disarm-debian-purge")
    return {
        "preinst": on.format("install", disarm),
        "postinst": on.format("configure", disarm + configure),
        "prerm": on.format("remove", _script("stop-service")),
        "postrm": on.format("remove", _script("reload-units")),
    }


def _script(name: str) -> str:
    return (ROOT / "packaging/scripts" / name).read_text()


def _run(release: Release, *command: str) -> None:
    environment = {**os.environ, "SOURCE_DATE_EPOCH": str(release.epoch)}
    subprocess.run(command, check=True, env=environment, stdout=subprocess.DEVNULL)
