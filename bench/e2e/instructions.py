"""The group `instructions` of bench/e2e/run: the instructions that one member needs for a call.

Valgrind counts them, because virtual machines seldom have the processor's counters. It sees only
the server's own code, not the kernel's. It cannot run Go's etcd, so compare two builds of etcd++:

    ./dev bench --only instructions --theirs PATH
"""

from __future__ import annotations

import argparse
import pathlib
import re
from typing import Any

CALLS = 20_000
# With more calls in flight, Valgrind makes each one slow enough to be logged as a slow request.
STREAMS = 128
KEYS_TO_READ = 1000


def count(server: Any, op: str, calls: int) -> int:
    """Returns the instructions of a server's whole life with so many calls."""
    counts = pathlib.Path(f"{server.folder}.counts")
    server.runner = [
        "valgrind",
        "--tool=cachegrind",
        "--cache-sim=no",
        "--fair-sched=yes",
        f"--cachegrind-out-file={counts}",
    ]
    server.restart_empty()
    keys = {"keys": KEYS_TO_READ} if op == "range" else {}
    if keys:
        server.load(op="put", sequential=1, calls=KEYS_TO_READ, seconds=600, **keys)
    server.load(op=op, connections=1, streams=STREAMS, calls=calls, seconds=600, **keys)
    server.stop()
    return int(re.findall(r"^summary: (\d+)", counts.read_text(), re.MULTILINE)[0])


def instructions_group(server: Any, _: argparse.Namespace) -> dict[str, float]:
    few = CALLS // 10
    return {
        f"{title} c=1 m={STREAMS}: instructions a call": (
            (count(server, op, few + CALLS) - count(server, op, few)) / CALLS
        )
        for title, op in (("Put 256 B", "put"), ("Range", "range"))
    }
