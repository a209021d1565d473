"""Moves the clocks of the leaping programs."""

from __future__ import annotations

import ctypes
import mmap
import time
from pathlib import Path

MINUTE_S, HOUR_S, DAY_S = 60, 3600, 86400


class Clock:
    """The programs map the same file; see leaping/clocks.cc."""

    def __init__(self, file: Path) -> None:
        self.variables = {"LEAP_FILE": str(file)}
        file.write_bytes(bytes(8))
        with file.open("r+b") as opened:
            self.offset_ns = ctypes.c_int64.from_buffer(mmap.mmap(opened.fileno(), 8))

    def leap(self, seconds: int) -> None:
        self.offset_ns.value += seconds * 10**9

    def now(self) -> float:
        """The programs' wall clock, in seconds since 1970."""
        return time.time() + self.offset_ns.value / 1e9
