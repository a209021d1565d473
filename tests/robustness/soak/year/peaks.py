"""Samples memory and disk space in a thread, and compares the peaks with docs/start/sizing.md."""

from __future__ import annotations

import shutil
import threading
from collections import defaultdict
from contextlib import suppress
from pathlib import Path

from robustness.soak.site import Violation
from robustness.soak.usage import MIB, process_status
from robustness.soak.year.site import BUDGET_MIB, YearSite

SAMPLE_PAUSE_S = 0.025
WAL_MIB = 6 * 64e6 / MIB  # On a disk with space to spare.


def file_mib(file: Path) -> float:
    with suppress(FileNotFoundError):
        return file.stat().st_size / MIB
    return 0


class Peaks:
    def __init__(self, site: YearSite) -> None:
        self.site = site
        self.mib: defaultdict[tuple[str, str], float] = defaultdict(float)  # By kind and process.
        self.is_over = threading.Event()
        self.sample()
        self.thread = threading.Thread(target=self.loop, daemon=True)
        self.thread.start()

    def loop(self) -> None:
        while not self.is_over.wait(SAMPLE_PAUSE_S):
            self.sample()

    def sample(self) -> None:
        """Each disk is a file system, whose usage includes deleted files that are still open."""
        for name, process in self.site.processes().items():
            with suppress(OSError, KeyError):  # The process has exited, which the day reports.
                self.note("memory", name, process_status(process.pid)["RssAnon"] / 1024)
        for host in self.site.members:
            self.note("database", host.name, file_mib(host.disk.db))
            self.note("disk", host.name, shutil.disk_usage(host.disk.root).used / MIB)
            self.note("verification", host.name, file_mib(host.disk.db.with_suffix(".tmp.archive")))
        self.note("standing copy", "copy", shutil.disk_usage(self.site.copy.parent).used / MIB)

    def note(self, kind: str, name: str, mib: float) -> None:
        self.mib[kind, name] = max(self.mib[kind, name], mib)

    def highest(self, kind: str) -> float:
        return max(mib for key, mib in self.mib.items() if key[0] == kind)

    def limits(self) -> dict[str, float]:
        database = self.highest("database")
        verification = 1.5 * database + 16
        return {
            "memory": BUDGET_MIB,
            "disk": 1.05 * database + 48 + database + verification + WAL_MIB,
            "verification": verification,
            "standing copy": 3 * database + 128,
        }

    def check(self) -> None:
        assert self.thread.is_alive(), "the sampling has failed"
        limits = self.limits()
        excesses = [
            f"{kind} of {name}: {mib:.0f} MiB, over {limits[kind]:.0f}"
            for (kind, name), mib in self.mib.items()
            if kind in limits and mib > limits[kind]
        ]
        if excesses:
            raise Violation("; ".join(excesses))

    def summary(self) -> str:
        cells = [f"{kind} {self.highest(kind):.0f} of {m:.0f}" for kind, m in self.limits().items()]
        return f"peaks in MiB: database {self.highest('database'):.0f}, " + ", ".join(cells)

    def close(self) -> None:
        self.is_over.set()
        self.thread.join()
