"""The groups `nodes` and `nodes3` of bench/e2e/run: the traffic of a large Kubernetes cluster.

`nodes` has one member of etcd, `nodes3` three. Each node has a Node, a Lease and a Pod. Kubelets
renew the Leases; the API server watches all prefixes and compacts: see bench/load/nodes_main.cc.
"""

from __future__ import annotations

import argparse
import json
import pathlib
import subprocess
from collections.abc import Sequence
from typing import Any

LOAD = pathlib.Path(__file__).resolve().parents[2] / "build/release/bin/etcd_nodes_load"
# Renewals a second in the largest cluster that has been reported: 130,000 nodes, each once in 10 s.
LARGEST_RATE = 13_000
# The history of minutes without a compaction is larger than etcd's default quota.
QUOTA = "--quota-backend-bytes=107374182400"


def add_options(parser: argparse.ArgumentParser) -> None:
    group = parser.add_argument_group("nodes, nodes3")
    group.add_argument(
        "--nodes",
        type=int,
        default=10_000,
        help="nodes of the Kubernetes cluster; 1000000 is the largest that is tested",
    )
    group.add_argument(
        "--node-bytes",
        type=int,
        default=2000,
        help="about the size of a Node; a Lease has 500 bytes",
    )
    group.add_argument("--pod-bytes", type=int, default=2000, help="about the size of a Pod")
    group.add_argument(
        "--renewal-rates",
        type=lambda text: [int(rate) for rate in text.split(",")],
        default=[LARGEST_RATE, 50_000, 0],
        help="renewals a second on one member, each for --seconds; 0: as they are answered",
    )
    group.add_argument(
        "--compact-seconds", type=int, default=300, help="time between two compactions"
    )


def nodes_load(
    server: Any, options: argparse.Namespace, rates: Sequence[int], others: Sequence[Any] = ()
) -> list[dict[str, Any]]:
    """The figures of the creation, and of renewals at each rate. `others`: further members."""
    pids = ",".join(str(member.process.pid) for member in (server, *others))
    arguments = {
        "nodes": options.nodes,
        "node-bytes": options.node_bytes,
        "pod-bytes": options.pod_bytes,
        "compact": options.compact_seconds,
        "seconds": int(options.seconds),
        "rate": ",".join(map(str, rates)),
    }
    run = subprocess.run(
        [
            LOAD,
            f"--endpoint={server.endpoint}",
            f"--pid={pids}",
            *(f"--{name}={value}" for name, value in arguments.items()),
        ],
        capture_output=True,
        text=True,
        check=False,
    )
    if run.returncode != 0:
        raise SystemExit(f"etcd_nodes_load {arguments}: {run.stdout}{run.stderr}")
    phases = [json.loads(line) for line in run.stdout.splitlines()]
    if any(phase["errors"] for phase in phases):
        raise SystemExit(f"etcd_nodes_load {arguments}: calls failed: {run.stdout}")
    return phases


def restart_with_quota(server: Any) -> None:
    server.flags.append(QUOTA)
    server.restart_empty()


def nodes_group(server: Any, options: argparse.Namespace) -> dict[str, float]:
    restart_with_quota(server)
    created, *renewals = nodes_load(server, options, options.renewal_rates)
    figures = {"objects created: a second": created["per_second"]}
    for rate, renewed in zip(options.renewal_rates, renewals, strict=True):
        title = f"{rate:,} renewals a second" if rate else "renewals, 1,000 in flight"
        figures |= {
            f"{title}: answered a second": renewed["per_second"],
            f"{title}: p50, us": renewed["p50_us"],
            f"{title}: p99, us": renewed["p99_us"],
            f"{title}: server CPU, us each": renewed["server_cpu_us_per_call"],
            f"{title}: memory at peak, MiB": renewed["peak_anonymous_kib"] / 1024,
        }
    return figures | {"db file at the end, MB": server.db_size()}


def nodes3_group(cluster: Any, options: argparse.Namespace) -> dict[str, float]:
    leader, followers = cluster.leader(), cluster.followers()
    _, renewed = nodes_load(leader, options, [LARGEST_RATE], others=followers)
    title = "3 members, 13,000 renewals a second"
    return {
        f"{title}: answered a second": renewed["per_second"],
        f"{title}: p99, us": renewed["p99_us"],
        f"{title}: the leader's share of a core": renewed["cores"][0],
        f"{title}: a follower's share of a core": max(renewed["cores"][1:]),
    }
