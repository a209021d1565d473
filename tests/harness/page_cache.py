"""Takes files out of memory, as a boot or a memory limit does. The benchmarks use this, too."""

from __future__ import annotations

import ctypes
import os
from pathlib import Path

# Some builds of Python lack os.pidfd_open, and all lack process_madvise.
SYS_PIDFD_OPEN, SYS_PROCESS_MADVISE, MADV_PAGEOUT = 434, 440, 21


def system_call(*words: int) -> int:
    result: int = ctypes.CDLL(None, use_errno=True).syscall(*map(ctypes.c_long, words))
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def drop_from_cache(path: Path) -> None:
    """Pages that a process has mapped stay."""
    with path.open("rb") as file:
        os.fdatasync(file.fileno())
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def page_out(pid: int, db: Path) -> None:
    process = system_call(SYS_PIDFD_OPEN, pid, 0)
    for line in Path(f"/proc/{pid}/maps").read_text().splitlines():
        if line.endswith("/snap/db"):
            begin, end = (int(address, 16) for address in line.split()[0].split("-"))
            span = (ctypes.c_size_t * 2)(begin, min(end - begin, db.stat().st_size))
            system_call(SYS_PROCESS_MADVISE, process, ctypes.addressof(span), 1, MADV_PAGEOUT, 0)
    os.close(process)
    drop_from_cache(db)
