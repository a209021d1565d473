"""The storage of one member: a data directory and, optionally, a WAL directory."""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import BinaryIO

from harness.system import eventually, run


def mount_tmpfs(directory: Path) -> None:
    """Keeps the files in memory, where other users of the machine's disk cannot delay a sync."""
    run("mount", "-t", "tmpfs", "-o", "mode=755", "memory", directory)


def take_free_space(volume: Path, ballast: BinaryIO) -> bool:
    """Whether the volume is full afterwards. The member may take or free space meanwhile."""
    with suppress(OSError):
        end = ballast.seek(0, os.SEEK_END)
        os.posix_fallocate(ballast.fileno(), end, shutil.disk_usage(volume).free)
    return shutil.disk_usage(volume).free == 0


class Disk:
    """The volumes `data` and `log` below one root. With a size, each is a tmpfs of that size."""

    def __init__(self, root: Path, *, has_wal_dir: bool = False, size_mib: int = 0) -> None:
        self.root, self.has_wal_dir, self.size_mib = root, has_wal_dir, size_mib
        self.data = root / "data"
        self.db = self.data / "member/snap/db"
        self.wal = root / "log/wal" if has_wal_dir else self.data / "member/wal"
        self.volumes = [self.data, root / "log"] if has_wal_dir else [self.data]
        for volume in self.volumes:
            volume.mkdir(mode=0o700, parents=True)
            if size_mib:
                run("mount", "-t", "tmpfs", "-o", f"size={size_mib}m,mode=700", "disk", volume)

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


class LoopDisk(Disk):
    """An ext4 file system on a loop device, which can be frozen. Its image lies beside `root`."""

    def __init__(self, root: Path) -> None:
        image = root.with_suffix(".image")
        root.mkdir()
        run("truncate", "--size=1G", image)
        run("mkfs.ext4", "-q", image)
        run("mount", "-o", "loop", image, root)
        super().__init__(root)

    @contextmanager
    def frozen(self) -> Iterator[None]:
        """All writes hang meanwhile. Even a killed writer exits only afterwards."""
        run("fsfreeze", "--freeze", self.root)
        try:
            yield
        finally:
            run("fsfreeze", "--unfreeze", self.root)
