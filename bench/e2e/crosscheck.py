"""The group `crosscheck` of bench/e2e/run: the same puts from etcd_load and from etcd's own tool.

With one put at a time, both must measure about the same. With many, etcd's tool needs more CPU time
than etcd++ does, so on shared cores the tool is the bottleneck: its own CPU time is printed, too.
"""

from __future__ import annotations

import argparse
import pathlib
import re
import resource
import subprocess
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
TOOL = ROOT / "build/reference/benchmark"
KEYS = 100_000
# Connections, calls in flight on each, and calls in all.
LOADS = {"1 in flight": (1, 1, 10_000), "1,000 in flight": (50, 20, 200_000)}
Figures = dict[str, float]


def crosscheck_group(server: Any, _: argparse.Namespace) -> Figures:
    build_tool()
    figures: Figures = {}
    for title, (connections, streams, calls) in LOADS.items():
        for name, put in (("etcd_load", put_with_ours), ("benchmark", put_with_theirs)):
            server_us, tool_us = server.cpu_us(), children_cpu_us()
            per_second = put(server, connections, streams, calls)
            server_us, tool_us = server.cpu_us() - server_us, children_cpu_us() - tool_us
            figures |= {
                f"Put, {title}, {name}: calls/s": per_second,
                f"Put, {title}, {name}: server CPU, us a call": server_us / calls,
                f"Put, {title}, {name}: own CPU, us a call": tool_us / calls,
            }
    return figures


def build_tool() -> None:
    package = "go.etcd.io/etcd/v3/tools/benchmark"
    command = ["env", "CGO_ENABLED=0", "go", "build", "-o", str(TOOL), package]
    if subprocess.run(command, cwd=ROOT / "tests/compat/benchmark", check=False).returncode != 0:
        raise SystemExit("etcd's benchmark tool cannot be built; it needs Go 1.27")


def children_cpu_us() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return (usage.ru_utime + usage.ru_stime) * 1e6


def put_with_ours(server: Any, connections: int, streams: int, calls: int) -> float:
    load = {"connections": connections, "streams": streams, "calls": calls}
    return float(server.load(op="put", keys=KEYS, seconds=600, **load)["per_second"])


def put_with_theirs(server: Any, connections: int, streams: int, calls: int) -> float:
    flags = {
        "endpoints": server.endpoint,
        "conns": connections,
        "clients": connections * streams,
        "total": calls,
        "key-space-size": KEYS,
        "key-size": 24,
        "val-size": 256,
    }
    command = [str(TOOL), "put", *(f"--{name}={value}" for name, value in flags.items())]
    report = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    per_second = re.search(r"Requests/sec:\s+([\d.]+)", report)
    if per_second is None or "Error distribution" in report:
        raise SystemExit(f"{' '.join(command)}: {report}")
    return float(per_second[1])
