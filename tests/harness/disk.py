"""The storage of one member: a data directory and, optionally, a WAL directory."""

from __future__ import annotations

import os
import resource
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import BinaryIO

from harness.system import eventually, run

BLOCK_BYTES = 4096
MIN_USUAL_BTRFS_MIB = 160
BTRFS_OWN_MIB = 14  # Its first metadata takes so much.


def mount_tmpfs(directory: Path) -> None:
    """Keeps the files in memory, where other users of the machine's disk cannot delay a sync."""
    run("mount", "-t", "tmpfs", "-o", "mode=755", "memory", directory)


def take_free_space(volume: Path, ballast: BinaryIO) -> bool:
    """Whether the volume is full afterwards. The member may take or free space meanwhile."""
    size = shutil.disk_usage(volume).free
    while size >= BLOCK_BYTES:  # btrfs gives less than it reports, and all or nothing.
        try:
            os.posix_fallocate(ballast.fileno(), ballast.seek(0, os.SEEK_END), size)
            return shutil.disk_usage(volume).free == 0
        except OSError:
            size //= 2
    return True


def mount_btrfs(volume: Path, size_mib: int) -> None:
    """Its image lies beside it. A usual btrfs needs more than 100 MiB, so a small one is mixed."""
    image = volume.with_suffix(".image")
    run("truncate", "--size=2G", image)
    layout = ["--mixed"] if size_mib < MIN_USUAL_BTRFS_MIB else ["--metadata=single"]
    # With the default node size, the kernel's global reserve nearly fills the first metadata chunk.
    # Once data has taken all other chunks, no file can be created, however much space is free.
    layout.append(f"--nodesize={resource.getpagesize()}")
    run("mkfs.btrfs", "-q", *layout, f"--byte-count={size_mib + BTRFS_OWN_MIB}M", image)
    run("mount", "-o", "loop", image, volume)
    volume.chmod(0o700)


class Disk:
    """The volumes `data` and `log` below one root. With a size, each is a file system of its own."""

    def __init__(
        self, root: Path, *, has_wal_dir: bool = False, size_mib: int = 0, kind: str = "tmpfs"
    ) -> None:
        self.root, self.has_wal_dir, self.size_mib, self.kind = root, has_wal_dir, size_mib, kind
        self.data = root / "data"
        self.db = self.data / "member/snap/db"
        self.wal = root / "log/wal" if has_wal_dir else self.data / "member/wal"
        self.volumes = [self.data, root / "log"] if has_wal_dir else [self.data]
        for volume in self.volumes:
            volume.mkdir(mode=0o700, parents=True)
            if size_mib and kind == "btrfs":
                mount_btrfs(volume, size_mib)
            elif size_mib:
                run("mount", "-t", "tmpfs", "-o", f"size={size_mib}m,mode=700", "disk", volume)

    def enlarge(self, volume: Path, size_mib: int) -> None:
        if self.kind == "btrfs":
            run("btrfs", "filesystem", "resize", f"{size_mib + BTRFS_OWN_MIB}M", volume)
        else:
            run("mount", "-o", f"remount,size={size_mib}m", volume)

    def segments(self) -> list[Path]:
        try:
            return sorted(self.wal.glob("*.wal"))
        except FileNotFoundError:  # The member is moving the directory.
            return []

    def wipe(self) -> None:
        for volume in self.volumes:
            for entry in volume.iterdir():
                if entry.is_dir():
                    shutil.rmtree(entry)
                else:
                    entry.unlink()

    def copy_from(self, other: Disk) -> None:
        """Replaces all content. No process may write to either disk meanwhile."""
        self.wipe()
        for source, target in zip(other.volumes, self.volumes, strict=True):
            if files := [entry for entry in source.iterdir() if entry.name != "ballast"]:
                run("cp", "-a", "--sparse=always", *files, target)

    def fill(self) -> None:
        """Takes all free space, until free() is called."""
        assert self.size_mib, "only a disk with a size can be filled"
        for volume in self.volumes:
            with (volume / "ballast").open("ab") as ballast:
                eventually("the disk is full", partial(take_free_space, volume, ballast))

    def free(self) -> None:
        for volume in self.volumes:
            (volume / "ballast").unlink(missing_ok=True)
            if self.kind == "btrfs":  # It would show the space only at its next commit.
                run("sync", "--file-system", volume)


class LoopDisk(Disk):
    """A file system on a loop device, which can be frozen. Its image lies beside `root`."""

    def __init__(self, root: Path, mkfs: str = "mkfs.ext4", size: str = "1G") -> None:
        image = root.with_suffix(".image")
        root.mkdir()
        run("truncate", f"--size={size}", image)
        run(*mkfs.split(), "-q", image)
        run("mount", "-o", "loop", image, root)
        super().__init__(root)
        self.device = subprocess.check_output(["findmnt", "-no", "SOURCE", root], text=True).strip()

    @contextmanager
    def frozen(self) -> Iterator[None]:
        """All writes hang meanwhile. Even a killed writer exits only afterwards."""
        run("fsfreeze", "--freeze", self.root)
        try:
            yield
        finally:
            run("fsfreeze", "--unfreeze", self.root)
