"""A start that cannot proceed says why, and gives up nothing meanwhile."""

from __future__ import annotations

import fcntl
import time
from pathlib import Path

import pytest
from harness.cluster import Cluster

from e2e.repair.steps import consent, peer_urls, wait_for_voter_count

pytestmark = pytest.mark.cluster(restarts=False)


def test_waits_for_a_reader_of_the_database(cluster: Cluster, ours: Path) -> None:
    [host] = cluster.bootstrap(ours)
    cluster.client.write(host)
    host.stop()
    with host.disk.db.open("rb") as db:
        fcntl.flock(db, fcntl.LOCK_SH)
        host.start()
        host.wait_for_line("waiting for the database's lock")
    cluster.client.expect(host)


def test_names_the_remedy_of_a_long_wait(cluster: Cluster, ours: Path) -> None:
    first, joiner = cluster.new_host(ours), cluster.new_host(ours)
    joiner.start_with(f"--join={first.peer_url}")
    joiner.wait_for_line('"what-to-do":"start the other members')
    cluster.bootstrap_on([first])
    cluster.wait_for_voters(2)


def test_keeps_its_id_until_a_new_member_fits(cluster: Cluster, ours: Path) -> None:
    hosts = [cluster.new_host(ours, cluster.new_disk(size_mib=300)) for _ in range(3)]
    m1, _, m3 = cluster.bootstrap_on(hosts)
    cluster.client.write(m3)
    old_id = cluster.member_id(m3)
    m3.stop()
    consent(m3)
    m3.disk.enlarge(m3.disk.data, 120)
    m3.refuses("a new member needs", "etcdutl", "rejoin", m3.data_dir, "--yes")
    m3.start()
    m3.wait_for_line("a new member needs")
    assert old_id in [member["ID"] for member in cluster.members(m1)]
    m3.disk.enlarge(m3.disk.data, 300)
    cluster.wait_for_voters(3)
    [segment] = m3.disk.data.glob("member/damaged/*/wal/*.wal")
    assert segment.stat().st_blocks * 512 < 2**21, "the kept WAL holds its unused space"


def test_keeps_a_member_that_only_the_leader_cannot_reach(cluster: Cluster, ours: Path) -> None:
    m1, *_, m5 = cluster.bootstrap(*[ours] * 5, JOIN=peer_urls(5), REMOVE_ABSENT_AFTER="4s")
    cluster.make_leader(m1)
    cluster.network.drop_between(1, 5)
    time.sleep(20)
    assert not m1.count_lines("removing an absent member")
    m5.crash()
    wait_for_voter_count(cluster, m1, 4)
