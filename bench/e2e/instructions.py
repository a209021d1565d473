"""The group `instructions` of bench/e2e/run: the instructions that one member needs for a call.

Valgrind counts them, because virtual machines seldom have the processor's counters. It sees only
the server's own code, not the kernel's. It cannot run Go's etcd, so compare two builds of etcd++:

    ./dev bench --only instructions --theirs PATH
"""

from __future__ import annotations

import argparse
import base64
import json
import pathlib
import re
import urllib.request
from typing import Any

CALLS = 20_000
# With more calls in flight, Valgrind makes each one slow enough to be logged as a slow request.
STREAMS = 128
KEYS_TO_READ = 1000
KEYS_TO_WRITE = 100_000
QUOTAS = 1000


def set_quotas(server: Any, quotas: int) -> None:
    """Each quota has the prefix of 100 of the keys that are written."""
    for number in range(quotas):
        fields = {"key": b"/etcdpp/quota/key-%018d" % number, "value": b"10MB"}
        body = json.dumps({name: base64.b64encode(data).decode() for name, data in fields.items()})
        urllib.request.urlopen(f"http://{server.endpoint}/v3/kv/put", body.encode()).close()


def count(server: Any, op: str, quotas: int, calls: int) -> int:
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
    set_quotas(server, quotas)
    keys = KEYS_TO_READ if op == "range" else KEYS_TO_WRITE
    if op == "range":
        server.load(op="put", sequential=1, calls=keys, seconds=600, keys=keys)
    server.load(op=op, connections=1, streams=STREAMS, calls=calls, seconds=600, keys=keys)
    server.stop()
    return int(re.findall(r"^summary: (\d+)", counts.read_text(), re.MULTILINE)[0])


def instructions_group(server: Any, _: argparse.Namespace) -> dict[str, float]:
    few = CALLS // 10
    return {
        f"{title} c=1 m={STREAMS}: instructions a call": (
            (count(server, op, quotas, few + CALLS) - count(server, op, quotas, few)) / CALLS
        )
        for title, op, quotas in (
            ("Put 256 B", "put", 0),
            (f"Put 256 B, {QUOTAS} quotas", "put", QUOTAS),
            ("Range", "range", 0),
            ("Txn with a comparison and a Put", "txn", 0),
        )
    }
