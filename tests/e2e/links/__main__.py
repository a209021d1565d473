"""Measures how long each cut stops a cluster, how soon it recovers, and if slow ones stay calm."""

from __future__ import annotations

import argparse
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from harness.cluster import GO_ETCD, Cluster
from harness.host import Host
from harness.system import process_pool

from e2e.links import calm, cuts, pairs, wakeup

WATCHED_S = 20
SIDE_BY_SIDE = 4
WAKING_CLUSTERS = 8


@contextmanager
def new_cluster() -> Iterator[Cluster]:
    with tempfile.TemporaryDirectory() as work:
        cluster = Cluster(Path(work))
        try:
            yield cluster
        finally:
            cluster.close()


def measure(program: Path, fault: cuts.Fault) -> str:
    """The times of the two members that serve first, and the state of the third."""
    with new_cluster() as cluster:
        cluster.bootstrap(program, program, program)
        outcomes = cuts.prepare(cluster).run(fault, lambda: time.sleep(WATCHED_S))

    def seconds(outcome: cuts.Outcome) -> list[float]:
        return [since or float("inf") for since in outcome.works_from.values()]

    first, second, third = sorted(outcomes, key=lambda one: sorted(seconds(one), reverse=True))
    times = [max(pair) for pair in zip(seconds(first), seconds(second), strict=True)]
    return " / ".join(f"{one:.1f}".replace("inf", "never") for one in times) + f" | {third}"


def print_table(ours: Path) -> None:
    print("| links of the | etcd++ | the third | etcd 3.7.5 | the third |")
    print("|---|---|---|---|---|")
    with process_pool(SIDE_BY_SIDE) as pool:
        rows = {
            fault: [pool.submit(measure, program, fault) for program in (ours, GO_ETCD)]
            for fault in cuts.FAULTS
        }
        for fault, cells in rows.items():
            print(f"| {fault} |", *(f"{cell.result()} |" for cell in cells), flush=True)


def measure_pair(program: Path, fault: str) -> str:
    with new_cluster() as cluster:
        return pairs.measure(cluster, program, fault)


def print_pair_table(ours: Path) -> None:
    print("| fault | writes / renewals / watches | the member that serves | the other member |")
    print("|---|---|---|---|")
    with process_pool(SIDE_BY_SIDE) as pool:
        rows = {fault: pool.submit(measure_pair, ours, fault) for fault in pairs.FAULTS}
        for fault, cells in rows.items():
            print(f"| {fault} | {cells.result()} |", flush=True)


def measure_wakeups(program: Path, faults: list[str]) -> list[wakeup.Timing]:
    with new_cluster() as cluster:
        return wakeup.measure(cluster, program, faults)


def wakes_up_quickly(program: Path, rounds: int, faults: list[str]) -> bool:
    plan = [faults[number % len(faults)] for number in range(rounds)]
    shares = [plan[first::WAKING_CLUSTERS] for first in range(min(rounds, WAKING_CLUSTERS))]
    with process_pool(WAKING_CLUSTERS) as pool:
        runs = [pool.submit(measure_wakeups, program, share) for share in shares]
    return wakeup.report([timing for run in runs for timing in run.result()])


def has_sent_callers_away(host: Host) -> bool:
    """Each outage has a line in the log. The receiver of a snapshot may have one."""
    gets_snapshots = host.count_lines("receiving database snapshot") > 0
    return host.count_lines("member cannot serve") > 0 and not gets_snapshots


def stays_calm(scene: Callable[[Cluster, Path, float], int], ours: Path, seconds: float) -> bool:
    with new_cluster() as cluster:
        elections = scene(cluster, ours, seconds)
        print(f"{scene.__name__}: {elections} elections in {seconds:.0f} s", flush=True)
        for host in cluster.hosts if elections else []:
            causes = ("handing over", "transferring", "stepped down", "starting a new election")
            lines = [line for line in host.log_lines() if any(one in line for one in causes)]
            print(*lines[-5:], sep="\n", flush=True)
        redirecting = [host.name for host in cluster.hosts if has_sent_callers_away(host)]
        print(f"{scene.__name__}: {len(redirecting)} members could not serve", flush=True)
    return elections == 0 and not redirecting


def main() -> bool:
    parser = argparse.ArgumentParser(prog="./dev links", description=__doc__)
    parser.add_argument("--bin", type=Path, default="build/release/bin", help="programs to test")
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("table")
    commands.add_parser("pair")
    commands.add_parser("calm").add_argument("minutes", type=float)
    waking = commands.add_parser("wakeup")
    waking.add_argument("rounds", type=int)
    waking.add_argument("--only", nargs="+", choices=wakeup.FAULTS, default=[*wakeup.FAULTS])
    options = parser.parse_args()
    ours = options.bin.resolve() / "etcd"
    if options.command == "wakeup":
        return wakes_up_quickly(ours, options.rounds, options.only)
    if options.command in ("table", "pair"):
        (print_table if options.command == "table" else print_pair_table)(ours)
        return True
    with process_pool(len(calm.SCENES)) as pool:
        runs = [pool.submit(stays_calm, one, ours, 60 * options.minutes) for one in calm.SCENES]
    return all(run.result() for run in runs)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
