"""Tests --shrink-on-stop. tests/release/chart/run has it under a StatefulSet."""

from __future__ import annotations

import signal
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.host import Host, initial_cluster
from harness.members import stop
from harness.system import eventually

from e2e.repair.steps import peer_urls, start, wait_for_voter_count

pytestmark = pytest.mark.cluster(restarts=False)

WAITING = "waiting for the wanted list"


def want(host: Host, count: int) -> None:
    """Gives the member a wanted list of the first hosts."""
    flags, draft = host.root / "flags", host.root / "list"
    flags.mkdir(exist_ok=True)
    draft.write_text(initial_cluster("http", range(1, count + 1)) + "\n")
    draft.replace(flags / "initial-cluster")
    host.configure(FLAGS_DIR=str(flags))


def bootstrap(cluster: Cluster, program: Path, *, has_lists: bool = False) -> list[Host]:
    hosts = [cluster.new_host(program) for _ in range(3)]
    if has_lists:
        for host in hosts:
            want(host, 3)
    for host in cluster.bootstrap_on(hosts, SHRINK_ON_STOP="true", JOIN=peer_urls(1)):
        cluster.client.write(host)
    return hosts


def terminate(*hosts: Host) -> None:
    for host in hosts:
        host.service.send(signal.SIGTERM)


def expect_the_last_two_to_serve(cluster: Cluster) -> None:
    _, m2, m3 = cluster.hosts
    start(m2, m3)
    cluster.client.expect(m2)
    wait_for_voter_count(cluster, m2, 3)


def test_removes_nobody_in_a_shutdown_in_turn(cluster: Cluster, ours: Path) -> None:
    for host in reversed(bootstrap(cluster, ours)):
        stop(host)
    expect_the_last_two_to_serve(cluster)


def test_keeps_listed_members(cluster: Cluster, ours: Path) -> None:
    m1, m2, m3 = bootstrap(cluster, ours, has_lists=True)
    terminate(m2, m3)
    eventually(WAITING, lambda: m2.count_lines(WAITING) or m3.count_lines(WAITING))
    cluster.client.write(m1)
    stop(m1)
    m2.wait_for_exit()
    m3.wait_for_exit()
    expect_the_last_two_to_serve(cluster)


def test_lets_the_last_two_leave_together_and_return(cluster: Cluster, ours: Path) -> None:
    m1, m2, m3 = bootstrap(cluster, ours)
    terminate(m2, m3)
    m2.wait_for_exit()
    m3.wait_for_exit()
    wait_for_voter_count(cluster, m1, 1)
    start(m2, m3)
    wait_for_voter_count(cluster, m1, 3)


def test_shrinks_by_a_late_list(cluster: Cluster, ours: Path) -> None:
    """As under Kubernetes, only the member that keeps running gets the new list, and late."""
    m1, m2, m3 = bootstrap(cluster, ours, has_lists=True)
    stop(m3)
    terminate(m2)
    m2.wait_for_line(WAITING)
    want(m1, 1)
    m2.wait_for_exit()
    wait_for_voter_count(cluster, m1, 1)


@pytest.mark.sample
def test_removes_a_member_that_the_list_omits(cluster: Cluster, ours: Path) -> None:
    m1, m2, m3 = bootstrap(cluster, ours, has_lists=True)
    stop(m3)
    want(m1, 2)
    want(m2, 2)
    wait_for_voter_count(cluster, m1, 2)
