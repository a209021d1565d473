"""Disks and log outputs that stop answering."""

from __future__ import annotations

import json
import os
import signal
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import pytest
from harness import members
from harness.client import Json, request
from harness.cluster import Cluster
from harness.disk import LoopDisk, mount_tmpfs
from harness.host import Host
from harness.shell import Shell

pytestmark = pytest.mark.cluster(restarts=False)


def call_without_retry(host: Host, path: str, body: Json) -> Json:
    """A retry would hide a member that stalls."""
    status, text = request(members.connect(host, timeout_s=5), f"/v3/{path}", body)
    assert status == 200, text
    answer: Json = json.loads(text)
    return answer


def put_keys(cluster: Cluster, host: Host, count: int) -> list[int]:
    return [cluster.client.write(host, call_without_retry) for _ in range(count)]


@pytest.mark.parametrize("leader", [1, 2])
def test_takes_over_a_disk_that_was_behind(
    cluster: Cluster, loop_disk: LoopDisk, ours: Path, theirs: Path, leader: int
) -> None:
    """m1 acknowledges writes that its frozen WAL lacks, and is killed. Each program follows it."""
    client = cluster.client
    m1, *_ = hosts = [cluster.new_host(ours, one) for one in (loop_disk, None, None)]
    # A leader with a frozen disk steps down after five election timeouts. The puts must end before.
    cluster.bootstrap_on(hosts, VERIFY="all", ELECTION_TIMEOUT="10000")
    for program in (theirs, ours):
        cluster.make_leader(hosts[leader - 1])
        put_keys(cluster, m1, 10)
        with loop_disk.frozen():
            last = put_keys(cluster, m1, 100)[-1]
            read = call_without_retry(m1, "kv/range", {"key": "AA==", "range_end": "AA=="})
            assert len(read["kvs"]) == len(client.acknowledged), "a read is stale"
            m1.service.send(signal.SIGKILL)
        m1.crash()
        Shell(m1).exits(1, f"grep -rF {client.acknowledged[last].value} disk")  # It was behind.

        m1.program = program
        m1.start()
        cluster.wait_for_voters(3)
        members.stop(m1)
        m1.program = ours
        m1.start()
        client.expect(m1)


@pytest.fixture
def full_pipe(cluster: Cluster) -> Iterator[Path]:
    """It is open for reading, but is never read."""
    mount_tmpfs(cluster.work)
    pipe = cluster.work / "pipe"
    os.mkfifo(pipe)
    descriptor = os.open(pipe, os.O_RDWR | os.O_NONBLOCK)
    with suppress(BlockingIOError):
        while True:
            os.write(descriptor, bytes(4096))
    yield pipe
    os.close(descriptor)


def test_starts_serves_and_exits_while_the_log_is_not_read(
    cluster: Cluster, full_pipe: Path, ours: Path
) -> None:
    settings = {"LOG_OUTPUTS": str(full_pipe), "WARNING_APPLY_DURATION": "1ns", "VERIFY": "all"}
    (host,) = cluster.bootstrap(ours, **settings)
    put_keys(cluster, host, 100)
    members.stop(host)


def test_proxies_while_the_log_is_not_read(cluster: Cluster, full_pipe: Path, ours: Path) -> None:
    sh = Shell(cluster.bootstrap(ours)[0])
    gateway = "gateway start --listen-addr 127.0.0.1:23795 --endpoints 10.0.1.2:2379"
    proxy = "grpc-proxy start --listen-addr 127.0.0.1:23796 --endpoints 127.0.0.1:23795"
    with sh.background(f"etcd {gateway} 2>{full_pipe} & etcd {proxy} 2>{full_pipe}"):
        sh.retry("ETCDCTL_ENDPOINTS=127.0.0.1:23796 etcdctl get key")
