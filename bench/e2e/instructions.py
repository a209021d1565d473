"""The group `instructions` of bench/e2e/run: the instructions that one member needs for a put.

Valgrind counts them, because virtual machines seldom have the processor's counters. It sees only
the server's own code, not the kernel's. It cannot run Go's etcd, so compare two builds of etcd++:

    ./dev bench --only instructions --theirs PATH
"""

from __future__ import annotations

import argparse
import pathlib
import re
from typing import Any

PUTS = 200_000


def count(server: Any, puts: int) -> int:
    """Returns the instructions of a server's whole life with so many puts, 1,000 at a time."""
    counts = pathlib.Path(f"{server.folder}.counts")
    server.runner = [
        "valgrind",
        "--tool=cachegrind",
        "--cache-sim=no",
        "--fair-sched=yes",
        f"--cachegrind-out-file={counts}",
    ]
    server.restart_empty()
    server.load(op="put", connections=50, streams=20, calls=puts, seconds=600)
    server.stop()
    return int(re.findall(r"^summary: (\d+)", counts.read_text(), re.MULTILINE)[0])


def instructions_group(server: Any, _: argparse.Namespace) -> dict[str, float]:
    few = PUTS // 10
    each = (count(server, few + PUTS) - count(server, few)) / PUTS
    return {"Put 256 B c=50 m=20: instructions a call": each}
