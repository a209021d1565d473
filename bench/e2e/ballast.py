"""Keeps the machine's free memory at a small, constant size while a benchmark runs.

The host of a virtual machine may take back memory that has been free for two seconds (free page
reporting), and its virtual disk may stand still meanwhile. A file that shrinks frees page cache. So
without a ballast, a benchmark measures those standstills instead of the server.
"""

from __future__ import annotations

import contextlib
import mmap
import multiprocessing
import os
import pathlib
import time
from collections.abc import Iterator
from multiprocessing.synchronize import Event

PIECE_BYTES = 1 << 20
# With less free memory, the system would begin to drop page cache.
LEAST_FREE_BYTES = 200 << 20
MOST_FREE_BYTES = 240 << 20


@contextlib.contextmanager
def ballast() -> Iterator[None]:
    """Another process takes all memory that becomes free, and gives it back when others need it."""
    forking = multiprocessing.get_context("fork")  # The holder must be a child of this process.
    is_heavy = forking.Event()
    holder = forking.Process(target=hold, args=(is_heavy, os.getpid()))
    holder.start()
    try:
        if not is_heavy.wait(timeout=300):
            raise SystemExit("the ballast has not taken the free memory after five minutes")
        yield
    finally:
        holder.terminate()
        holder.join()


def hold(is_heavy: Event, parent: int) -> None:
    os.nice(19)
    pieces: list[mmap.mmap] = []
    while os.getppid() == parent:
        free = free_bytes()
        if free > MOST_FREE_BYTES:
            pieces.append(mmap.mmap(-1, PIECE_BYTES, mmap.MAP_PRIVATE | mmap.MAP_POPULATE))
        elif free < LEAST_FREE_BYTES and pieces:
            pieces.pop().close()
        else:
            is_heavy.set()
            time.sleep(0.02)


def free_bytes() -> int:
    lines = pathlib.Path("/proc/meminfo").read_text().splitlines()
    return 1024 * int(next(line for line in lines if line.startswith("MemFree:")).split()[1])
