"""The group `threads` of bench/e2e/run: the CPU time of each thread that 16 cores would have.

If each thread had a core, the busiest thread would limit the rate. That ceiling is an estimate: it
leaves out the disk, the network, contention for locks and memory, and the smaller batches of
threads that never wait for a core. Run it with `--theirs none`, since Go's threads have no roles.
"""

from __future__ import annotations

import argparse
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any

CORES = 16
KEYS = 100_000
ROLES = ("io-", "read-", "write", "disk", "flush")


def cpu_us_of_threads(pid: int) -> Counter[str]:
    times: Counter[str] = Counter()
    for task in Path(f"/proc/{pid}/task").iterdir():
        name = (task / "comm").read_text().strip()
        nanoseconds = int((task / "schedstat").read_text().split()[0])
        times[name if name.startswith(ROLES) else "others"] += nanoseconds // 1000
    return times


def measure(server: Any, title: str, work: Callable[[], int]) -> dict[str, float]:
    """`work` returns how many units it has done."""
    before = cpu_us_of_threads(server.process.pid)
    units = work()
    after = cpu_us_of_threads(server.process.pid)
    each = {name: (after[name] - before[name]) / units for name in sorted(after)}
    # Any read thread takes any job, so they would share their work evenly. One stays free.
    readers = [us for name, us in each.items() if name.startswith("read-")]
    fixed = [us for name, us in each.items() if not name.startswith("read-")]
    limit = max(*fixed, sum(readers) / max(len(readers) - 1, 1), sum(each.values()) / CORES)
    return {
        **{f"{title}: {name}, us": us for name, us in each.items()},
        f"{title}: all threads, us": sum(each.values()),
        f"{title}: estimated ceiling, a second": 1e6 / limit,
    }


def threads_group(server: Any, options: argparse.Namespace) -> dict[str, float]:
    server.variables["GOMAXPROCS"] = str(CORES)
    server.restart_empty()
    server.load(op="put", keys=KEYS, sequential=1, calls=KEYS, seconds=60)
    time.sleep(2)

    def calls(**load: int | str) -> int:
        return int(server.load(keys=KEYS, seconds=options.seconds, **load)["calls"])

    def thousands_of_events() -> int:
        server.watch_load(watchers=1000, connections=16, puts=2000, in_flight=4)
        return 2000

    works: dict[str, Callable[[], int]] = {
        "a list of 10,000 keys": lambda: calls(op="range-limit", limit=10_000, connections=16, streams=1),
        "an event for 1,000 watchers": thousands_of_events,
        "a Put": lambda: calls(op="put", connections=48, streams=20),
    }
    figures: dict[str, float] = {}
    for title, work in works.items():
        figures |= measure(server, title, work)
    return figures
