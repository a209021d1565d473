"""The group `disks` of bench/e2e/run: three members, each on a slow device of its own.

Unless a figure says otherwise, one member gets 300 puts of 500 bytes and 300 linearizable reads a
second, at random moments. --disk-parts picks some of these parts:

    ext4, xfs    all devices take 2 ms for a write
    slow         one device takes 20 ms and the others no time: the leader's, then a follower's
    frozen       one member's file system is frozen for 3 s: the leader's, then a follower's
    full         100 puts and 100 reads are in flight
    background   a member joins, all members defragment, and their files shrink
"""

from __future__ import annotations

import argparse
import contextlib
import json
import pathlib
import signal
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

from slow_device import durable_write_ms, frozen, keep_mounts_private, slow_device

STEADY = {"connections": 1, "streams": 2000, "rate": 300, "random_times": 1}
FULL = {"connections": 10, "streams": 10}
# The part `background` works on a db of 300 MB.
LARGE_VALUES = {"keys": 30_000, "calls": 30_000, "value_bytes": 10_000}
MAX_SHRINK_SECONDS = 30
REVISION = "etcd_debugging_mvcc_current_revision"
Figures = dict[str, float]
Reports = dict[str, Figures]  # What etcd_load has measured of "put" and of "read".


def add_options(parser: argparse.ArgumentParser) -> None:
    group = parser.add_argument_group("disks")
    group.add_argument("--disk-parts", default=",".join(PARTS), help="see bench/e2e/disks.py")


@dataclass
class Bench:
    start_cluster: Callable[[pathlib.Path], Any]
    folder: pathlib.Path
    seconds: float

    @contextlib.contextmanager
    def cluster(self, delays_ms: Sequence[int], file_system: str = "ext4") -> Iterator[Any]:
        """Starts three members on such devices. A fourth device is for a member that joins."""
        with contextlib.ExitStack() as cleanup:
            for number, delay_ms in enumerate(delays_ms):
                device = slow_device(self.folder / f"m{number}", delay_ms, file_system)
                cleanup.enter_context(device)
            cluster = self.start_cluster(self.folder)
            cleanup.callback(cluster.stop)
            cluster.leader().load(op="put", keys=1000, calls=1000, sequential=1, **FULL)
            yield cluster

    def steady(self, member: Any) -> Reports:
        with clients(member, STEADY) as reports:
            time.sleep(self.seconds)
        return reports


@contextlib.contextmanager
def clients(member: Any, load: dict[str, int]) -> Iterator[Reports]:
    """Sends puts and reads to the member during the block, and fills the reports after it."""
    common = {"keys": 1000, "value_bytes": 500, "seconds": 600, **load}
    running: dict[str, subprocess.Popen[str]] = {
        "put": member.background_load(op="put", seed=1, **common),
        "read": member.background_load(op="range", seed=2, **common),
    }
    reports: Reports = {}
    try:
        yield reports
    finally:
        for process in running.values():
            process.send_signal(signal.SIGINT)
    for name, process in running.items():
        reports[name] = json.loads(process.communicate(timeout=60)[0])


def latencies(title: str, reports: Reports) -> Figures:
    figures = {}
    for name, report in reports.items():
        if report["errors"]:
            raise SystemExit(f"{title}: {report['errors']} {name}s have failed")
        figures[f"{title}: {name} median, ms"] = report["p50_us"] / 1e3
        figures[f"{title}: {name} p99, ms"] = report["p99_us"] / 1e3
    return figures


def status_of(member: Any) -> Any:
    return json.loads(member.etcdctl("endpoint", "status", "-w", "json")[1])[0]["Status"]


def make_leader(cluster: Any, member: Any) -> None:
    leader = cluster.leader()
    if leader is not member:
        leader.etcdctl("move-leader", f"{status_of(member)['header']['member_id']:x}")


def even(bench: Bench, file_system: str) -> Figures:
    title = f"2 ms, {file_system}"
    with bench.cluster([2, 2, 2], file_system) as cluster:
        leader, follower = cluster.leader(), cluster.followers()[0]
        return {
            f"{title}: one durable write, ms": durable_write_ms(leader.folder),
            **latencies(f"{title}, through the leader", bench.steady(leader)),
            **latencies(f"{title}, through a follower", bench.steady(follower)),
        }


def slow(bench: Bench) -> Figures:
    with bench.cluster([20, 0, 0]) as cluster:
        member = cluster.members[0]
        log = pathlib.Path(f"{member.folder}.log")

        def elections_by_timeout() -> int:
            transfers = log.read_text().count("slow disk on the leader")
            return int(status_of(member)["raftTerm"]) - transfers

        figures = {"20 ms: one durable write, ms": durable_write_ms(member.folder)}
        for role, leader in (("leader", member), ("follower", cluster.members[1])):
            make_leader(cluster, leader)
            before = elections_by_timeout()
            title = f"20 ms at the {role}"
            figures |= latencies(f"{title}, through it", bench.steady(member))
            figures[f"{title}: elections by timeout"] = elections_by_timeout() - before
        return figures


def freeze(bench: Bench) -> Figures:
    figures = {}
    with bench.cluster([2, 2, 2]) as cluster:
        for role in ("leader", "follower"):
            member = cluster.leader() if role == "leader" else cluster.followers()[0]
            load = {**STEADY, "rate": STEADY["rate"] // len(cluster.members)}
            with contextlib.ExitStack() as stack:
                reports = [stack.enter_context(clients(each, load)) for each in cluster.members]
                time.sleep(1)
                with frozen(member.folder):
                    time.sleep(3)
                time.sleep(2)
            calls = [report for of_member in reports for report in of_member.values()]
            title = f"the {role} frozen for 3 s, through all"
            figures[f"{title}: slowest, ms"] = max(call["max_us"] for call in calls) / 1e3
            figures[f"{title}: failed"] = sum(call["errors"] for call in calls)
    return figures


def full(bench: Bench) -> Figures:
    with bench.cluster([2, 2, 2]) as cluster, clients(cluster.leader(), FULL) as reports:
        time.sleep(bench.seconds)
    return {
        f"2 ms, 100 of each in flight: {name}s a second": report["per_second"] - report["errors"] / report["seconds"]
        for name, report in reports.items()
    }


def join(cluster: Any) -> None:
    leader, learner = cluster.leader(), cluster.spare
    revision = leader.metric(REVISION)
    leader.etcdctl("member", "add", learner.name, "--learner", f"--peer-urls={learner.peer_url}")
    learner.launch()
    while learner.process.poll() is None:
        time.sleep(0.1)
        with contextlib.suppress(OSError, StopIteration):
            if learner.metric(REVISION) >= revision:
                return
    raise SystemExit(f"the learner has exited; see {learner.folder}.log")


def defragment(cluster: Any) -> None:
    """All members do it at once: one busy disk alone would not delay a quorum."""
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda member: member.etcdctl("defrag"), cluster.members))


def shrink(cluster: Any) -> None:
    """Deletes the older two thirds of the large values. The file of Go's etcd keeps its size."""
    leader = cluster.leader()
    goal = leader.db_size() * 0.6
    leader.etcdctl("del", f"key-{1000:020}", f"key-{LARGE_VALUES['keys'] * 2 // 3:020}")
    leader.etcdctl("compaction", str(status_of(leader)["header"]["revision"]))
    deadline = time.monotonic() + MAX_SHRINK_SECONDS
    while leader.db_size() > goal and time.monotonic() < deadline:
        time.sleep(0.1)


def background(bench: Bench) -> Figures:
    with bench.cluster([2, 2, 2, 2]) as cluster:
        cluster.leader().load(op="put", sequential=1, seconds=600, **LARGE_VALUES, **FULL)
        time.sleep(6)  # Members must have been connected for five seconds before one joins.
        figures = latencies("2 ms, no background work", bench.steady(cluster.leader()))
        for work in (defragment, join, shrink):
            title = f"2 ms, {work.__name__}"
            began = time.monotonic()
            with clients(cluster.leader(), STEADY) as reports:
                work(cluster)
            figures[f"{title}: took, s"] = time.monotonic() - began
            figures[f"{title}: put p99, ms"] = reports["put"]["p99_us"] / 1e3
            figures[f"{title}: read p99, ms"] = reports["read"]["p99_us"] / 1e3
            figures[f"{title}: failed"] = sum(report["errors"] for report in reports.values())
        figures["2 ms, shrink: the file afterwards, MB"] = cluster.leader().db_size()
        return figures


PARTS: dict[str, Callable[[Bench], Figures]] = {
    "ext4": lambda bench: even(bench, "ext4"),
    "xfs": lambda bench: even(bench, "xfs"),
    "slow": slow,
    "frozen": freeze,
    "full": full,
    "background": background,
}


def measure(
    start_cluster: Callable[[pathlib.Path], Any], folder: pathlib.Path, options: argparse.Namespace
) -> Figures:
    parts = options.disk_parts.split(",")
    if unknown := set(parts) - set(PARTS):
        raise SystemExit(f"unknown --disk-parts: {', '.join(sorted(unknown))}")
    keep_mounts_private()
    figures: Figures = {}
    for part in parts:
        figures |= PARTS[part](Bench(start_cluster, folder / f"disks-{part}", options.seconds))
    return figures
