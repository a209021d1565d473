"""Clusters that are only slow. None of them may elect a leader, or send callers away."""

from __future__ import annotations

import random
import subprocess
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path

from harness.client import encoded
from harness.cluster import Cluster
from harness.disk import LoopDisk
from harness.host import Host
from harness.network import CLIENT_PORT, address
from harness.system import NoAnswer, eventually, run

ONE_CORE = ["taskset", "--cpu-list", "0"]
SNAPSHOT_MB = 20


def term(cluster: Cluster) -> int:
    return int(cluster.client.call(cluster.hosts[0], "maintenance/status")["raftTerm"])


def count_elections(cluster: Cluster, seconds: float, step: Callable[[], None]) -> int:
    first, end = term(cluster), time.monotonic() + seconds
    while time.monotonic() < end:
        step()
    return term(cluster) - first


def overload(cluster: Cluster, program: Path, seconds: float) -> int:
    """The members and their clients share one core, with 3,000 puts in flight."""
    hosts = [cluster.new_host(program) for _ in range(3)]
    for host in hosts:
        host.wrapper = ONE_CORE
    cluster.bootstrap_on(hosts)

    def compact() -> None:
        time.sleep(5)
        with suppress(NoAnswer):
            revision = cluster.client.revision(hosts[0])
            cluster.client.call_once(hosts[0], "kv/compaction", {"revision": revision})

    load = [*ONE_CORE, str(program.with_name("etcd_load")), "--op=put", f"--seconds={seconds}"]
    endpoints = [f"--endpoint={address(host.number)}:{CLIENT_PORT}" for host in hosts]
    loads = [subprocess.Popen([*load, one], stdout=subprocess.DEVNULL) for one in endpoints]
    elections = count_elections(cluster, seconds, compact)
    print(f"overload: {cluster.client.revision(hosts[0])} puts")
    for one in loads:
        one.wait()
    return elections


def slow_disks(cluster: Cluster, program: Path, seconds: float) -> int:
    """Both followers' disks stand still for up to 8 s, or all three for up to 3 s."""
    disks = [LoopDisk(cluster.work / f"loop{number}") for number in range(3)]
    hosts = cluster.bootstrap_on([cluster.new_host(program, disk) for disk in disks])
    cluster.make_leader(hosts[0])
    for host in hosts:
        cluster.client.keep_writing(host, 0.05)
    chance = random.Random(1)

    def freeze() -> None:
        frozen, longest_s = chance.choice([(disks[1:], 8), (disks, 3)])
        with ExitStack() as stack:
            for disk in frozen:
                stack.enter_context(disk.frozen())
            time.sleep(chance.uniform(longest_s / 2, longest_s))
        time.sleep(chance.uniform(0.1, 1))

    return count_elections(cluster, seconds, freeze)


def limit_rate(host: Host, rate: str) -> None:
    queue = f"tc qdisc replace dev eth0 root tbf rate {rate} burst 16kb latency 200ms"
    run(*host.command(*queue.split()))


def slow_snapshots(cluster: Cluster, program: Path, seconds: float) -> int:
    """Snapshots fill the leader's uplink, which the entries for the other follower need, too."""
    settings = {"SNAPSHOT_COUNT": "20", "SNAPSHOT_CATCHUP_ENTRIES": "5"}
    leader, other, behind = cluster.bootstrap(program, program, program, **settings)
    cluster.make_leader(leader)
    for number in range(SNAPSHOT_MB * 2):
        put = {"key": encoded(f"large{number}"), "value": encoded("x" * 500_000)}
        cluster.client.call(leader, "kv/put", put)
    limit_rate(leader, "4mbit")
    cluster.client.keep_writing(other, 0.1)

    def send_snapshot() -> None:
        behind.stop()
        cluster.client.write_many(leader, 100)
        behind.start()
        eventually("the member has caught up", lambda: cluster.client.try_write(behind), 600)

    elections = count_elections(cluster, seconds, send_snapshot)
    snapshots = behind.count_lines("applied snapshot")
    print(f"slow_snapshots: {snapshots} snapshots")
    assert snapshots > 0
    return elections


SCENES = (overload, slow_disks, slow_snapshots)
