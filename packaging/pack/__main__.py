"""python3 -m pack [--optimized] TARGET PRESET...: writes the packages of each preset to TARGET.

The programs are in build/PRESET/bin, and the client library is in build/library/PRESET.
The programs of the first preset must run here: the man pages are made from their help.
With --optimized, its server is that of build/optimized, and the profile is published too.
"""

from __future__ import annotations

import argparse
import hashlib
import shutil
from pathlib import Path

from .chart import chart
from .client_library import write_library_packages
from .image import image_archive, image_root
from .libraries import libraries_in, notices
from .manual import manual
from .release import ROOT, Release, read_release
from .sbom import spdx
from .shell import shell_files
from .system import installed_files, write_deb, write_rpm
from .tree import EXECUTABLE, Tree, compress

OPTIMIZED_SERVER = Path("build/optimized/bin/etcd")
PROFILE = Path("build/profile")


def main(builds: list[Path], target: Path, *, is_optimized: bool) -> None:
    shutil.rmtree(target, ignore_errors=True)
    target.mkdir(parents=True)
    for build in builds:
        server = OPTIMIZED_SERVER if is_optimized and build == builds[0] else None
        release = read_release(build / "bin", server)
        write_packages(release, build, target, native_programs=builds[0] / "bin")
        if server:
            write_profile(release, target)
    write_checksums(target)


def write_profile(release: Release, target: Path) -> None:
    """No two trainings give the same profile, so a rebuild to the same bytes needs this one."""
    tree = Tree()
    for file in PROFILE.iterdir():
        tree.add(file.name, file.read_bytes())
    write(target, f"{release.name}-profile.tar.gz", compress(tree.tar(release.epoch)))


def write_packages(release: Release, build: Path, target: Path, *, native_programs: Path) -> None:
    if b"/ld-linux" in release.programs["etcd"][:4096]:  # The path of a program's loader.
        raise SystemExit(f"{build} was configured without ETCD_STATIC")
    libraries = libraries_in(build, release.programs)
    documents = Tree()
    documents.add("LICENSE", (ROOT / "LICENSE").read_text())
    documents.add("NOTICES.gz", compress(notices(libraries).encode()))  # 2 MB, mostly of Boost
    shell = shell_files(release, native_programs)

    everything = Tree({**documents.files, **shell.files})
    for name in (release.name, release.etcd_name):
        write(target, f"{name}.tar.gz", compress(archive(release, everything, name)))
    installed = installed_files(release, Tree({**documents.files, **manual().files}), shell)
    write_deb(release, installed, libraries, target)
    write_rpm(release, installed, target)
    client_library = build.parent / "library" / build.name
    write_library_packages(release, client_library, documents.files["LICENSE"].data, target)
    root = image_root(release, documents)
    own_tags = [f"etcdpp:v{release.version}"]
    write(target, f"{release.name}-image.tar", image_archive(release, root, own_tags))
    # The forms of etcd-operator and of kubeadm. A missing image is not pulled from a stranger.
    tags = [f"localhost/etcd:v{release.etcd_version}", f"localhost/etcd:{release.etcd_version}-0"]
    write(target, f"{release.etcd_name}-image.tar", image_archive(release, root, tags))
    write(target, f"etcdpp-{release.version}.tgz", compress(chart(release)))  # for each machine
    write(target, f"{release.name}.spdx.json", spdx(release, libraries).encode())


def archive(release: Release, documents: Tree, folder: str) -> bytes:
    """One folder with the programs at its top, as etcd's releases have it."""
    tree = Tree()
    for name, program in release.programs.items():
        tree.add(f"{folder}/{name}", program, EXECUTABLE)
    for name in ("etcd.service", "etcd.default"):
        tree.add(f"{folder}/{name}", (ROOT / "packaging" / name).read_bytes())
    for path, file in {**documents.files, **manual().files}.items():
        tree.add(f"{folder}/{path}", file.data)
    return tree.tar(release.epoch)


def write(target: Path, name: str, data: bytes) -> None:
    (target / name).write_bytes(data)


def write_checksums(target: Path) -> None:
    """For `sha256sum --check SHA256SUMS`."""
    lines = [
        f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}\n"
        for file in sorted(target.iterdir())
    ]
    (target / "SHA256SUMS").write_text("".join(lines))


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--optimized", action="store_true")
    parser.add_argument("target", type=Path)
    parser.add_argument("builds", nargs="+", type=lambda preset: Path("build", preset))
    options = parser.parse_args()
    main(options.builds, options.target, is_optimized=options.optimized)
