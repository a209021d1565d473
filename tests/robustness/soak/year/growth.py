"""Counts resources each day, and compares the last day with day 30."""

from __future__ import annotations

import os
from statistics import median_low

from harness.metrics import metrics_of

from robustness.soak.site import Violation
from robustness.soak.usage import process_status
from robustness.soak.year.site import YearSite
from robustness.soak.year.storage import files_below

Counts = dict[tuple[str, str], int]  # By kind and owner.

BASELINE_DAY = 30
WEEK_DAYS = 7
# The README has the reasons. A leak of one item a day exceeds each margin.
MARGINS = {
    "descriptors": 16,
    "threads": 2,
    "series": 100,
    "files": 8,
    "objects": 60,
    "requests": 60,
}


class Growth:
    def __init__(self, site: YearSite) -> None:
        self.site = site
        self.days: list[Counts] = []
        self.requests = site.storage.requests

    def count_day(self) -> None:
        site = self.site
        counts: Counts = {}
        for name, process in site.processes().items():
            if process.poll() is not None:
                raise Violation(f"unexpected exit: {name}: {process}")
            counts["descriptors", name] = len(os.listdir(f"/proc/{process.pid}/fd"))
            status = process_status(process.pid)
            counts["threads", name] = status["Threads"]
            counts["MiB", name] = status["RssAnon"] // 1024
        for host in site.members:
            counts["series", host.name] = len(metrics_of(host))
            counts["files", host.name] = len(files_below(host.data_dir))
        counts["files", "copy"] = len(files_below(site.copy))
        counts["objects", "storage"] = len(site.storage.files())
        before, self.requests = self.requests, site.storage.requests
        counts["requests", "storage"] = self.requests - before
        self.days.append(counts)

    def level(self, day: int) -> Counts:
        """The medians of the week up to this day. A single count may catch a chore at work."""
        week = self.days[:day][-WEEK_DAYS:]
        return {key: median_low(counts[key] for counts in week) for key in week[0]}

    def row(self) -> str:
        level = self.level(len(self.days))
        cells = [
            " ".join([kind, *(str(count) for key, count in level.items() if key[0] == kind)])
            for kind in ("MiB", *MARGINS)
        ]
        return " | ".join([f"day {len(self.days):3}", *cells])

    def check(self) -> None:
        young, old = self.level(BASELINE_DAY), self.level(len(self.days))
        grown = [
            f"{kind} of {owner} from {count} to {old[kind, owner]}"
            for (kind, owner), count in young.items()
            if kind in MARGINS and old[kind, owner] > count + MARGINS[kind]
        ]
        if grown:
            raise Violation(f"growth since day {BASELINE_DAY}: " + "; ".join(grown))
