"""Finds the copies of acknowledged writes, by searching the members' files for their values."""

from __future__ import annotations

import os
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, field
from functools import lru_cache
from pathlib import Path

from harness.client import VALUE
from harness.disk import Disk

ROTTEN = b"valuE-"  # The drill flips this bit, so rot stays visible in every copy of a file.
CHUNK_BYTES = 16384
MAX_VALUE_BYTES = 256  # Chunks overlap by this length.


def content(path: Path) -> bytes:
    """The file up to its last data, without a preallocated end. Empty if the file is gone."""
    try:
        with path.open("rb", buffering=0) as file:
            end = 0
            with suppress(OSError):  # No data follows.
                end = file.seek(0, os.SEEK_HOLE)
                while path.suffix != ".wal":  # Records have no holes between them.
                    end = file.seek(file.seek(end, os.SEEK_DATA), os.SEEK_HOLE)
            return os.pread(file.fileno(), end, 0)
    except FileNotFoundError:
        return b""


@dataclass(frozen=True)
class Found:
    writes: set[int]
    is_rotten: bool

    def sound_writes(self) -> set[int]:
        return set() if self.is_rotten else self.writes


@lru_cache(maxsize=1024)
def search_chunk(data: bytes) -> Found:
    """Most chunks stay the same from one look to the next."""
    return Found({int(serial) for serial in VALUE.findall(data)}, ROTTEN in data)


def search(paths: Iterable[Path]) -> Found:
    chunks = [
        search_chunk(data[start : start + CHUNK_BYTES + MAX_VALUE_BYTES])
        for data in map(content, paths)
        for start in range(0, len(data), CHUNK_BYTES)
    ]
    writes = set[int]().union(*(chunk.writes for chunk in chunks))
    return Found(writes, any(chunk.is_rotten for chunk in chunks))


@dataclass
class Holdings:
    """The writes on one disk. Files in member/damaged do not count.

    The WAL counts only for writes that the database has never had: a member that has exchanged
    its database does not apply them again.
    """

    disk: Disk
    applied: set[int] = field(default_factory=set)
    writes: set[int] = field(default_factory=set)
    sound_writes: set[int] = field(default_factory=set)  # Those in files without rot.

    def refresh(self) -> None:
        db, wal = search([self.disk.db]), search(self.disk.segments())
        self.applied = set() if db.is_rotten else self.applied | db.writes
        self.writes = db.writes | (wal.writes - self.applied)
        self.sound_writes = db.sound_writes() | (wal.sound_writes() - self.applied)
