"""Takes files out of memory, as a boot or a memory limit does. The benchmarks use this, too."""

from __future__ import annotations

import ctypes
import os
from pathlib import Path

SYS_PROCESS_MADVISE, MADV_PAGEOUT = 440, 21


def drop_from_cache(path: Path) -> None:
    """Pages that a process has mapped stay."""
    with path.open("rb") as file:
        os.fdatasync(file.fileno())
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def page_out(pid: int, db: Path) -> None:
    process = os.pidfd_open(pid)
    for line in Path(f"/proc/{pid}/maps").read_text().splitlines():
        if line.endswith("/snap/db"):
            begin, end = (int(address, 16) for address in line.split()[0].split("-"))
            span = (ctypes.c_size_t * 2)(begin, min(end - begin, db.stat().st_size))
            words = (SYS_PROCESS_MADVISE, process, ctypes.addressof(span), 1, MADV_PAGEOUT, 0)
            if ctypes.CDLL(None).syscall(*map(ctypes.c_long, words)) < 0:
                raise OSError("the db cannot be taken out of memory")
    os.close(process)
    drop_from_cache(db)
