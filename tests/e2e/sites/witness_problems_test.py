"""A pair in which a member cannot continue alone: the reasons, and the alarm for full disks."""

from __future__ import annotations

from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.host import Host
from harness.network import METRICS_PORT, address
from harness.system import eventually, within
from harness.witness import Directory, use_witness, witness_of

from e2e.repair.steps import crash, ctl, peer_urls
from e2e.sites.pair import SLOW, Pair, start_pair

pytestmark = [pytest.mark.cluster(restarts=False), SLOW]

UNHEALTHY = "this member has a disk or data problem"


@pytest.fixture
def small_pair(cluster: Cluster, ours: Path) -> Pair:
    storage = Directory(cluster.work / "witness")
    hosts = [cluster.new_host(ours, cluster.new_disk(size_mib=200)) for _ in range(2)]
    for host in hosts:
        use_witness(host, storage.location)
    cluster.bootstrap_on(hosts)
    cluster.make_leader(hosts[0])
    cluster.client.write(hosts[0])
    pair = Pair(cluster, storage, *hosts)
    pair.wait_until_paired()
    return pair


def has_alarm_after_filling(pair: Pair, host: Host) -> bool:
    host.disk.fill()  # It also takes the space that the member frees.
    return "NOSPACE" in str(pair.cluster.client.call(pair.leader, "maintenance/status"))


@pytest.mark.parametrize("role", ["leader", "follower"])
def test_raises_the_alarm_for_one_full_disk_while_the_storage_fails(
    small_pair: Pair, role: str
) -> None:
    pair, hosts = small_pair, small_pair.cluster.hosts
    full, other = hosts if role == "leader" else hosts[::-1]
    pair.storage.stop()
    eventually("the alarm is up", lambda: has_alarm_after_filling(pair, full))
    other.refuses("database space exceeded", "etcdctl", "put", "0", "0")
    ctl(other, "del", "0")
    assert not within(3, lambda: other.count_lines("ending the alarm"))
    pair.storage.resume()
    pair.cluster.client.write(other)
    full.disk.free()
    pair.wait_until_paired()
    pair.cluster.client.expect(full)


def test_reports_that_a_full_member_would_not_take_over(small_pair: Pair) -> None:
    pair, full = small_pair, small_pair.follower

    def is_reported() -> bool:
        assert not has_alarm_after_filling(pair, full)
        return witness_of(full) == ("unprotected", UNHEALTHY)

    eventually("the full member is unprotected", is_reported)
    pair.wait_for(pair.leader, "unprotected", "the other member has a disk or data problem")
    pair.leader.crash()
    pair.expect_no_writes(full)
    assert witness_of(full) == ("unprotected", UNHEALTHY)
    full.disk.free()
    pair.cluster.client.expect(full)


def test_shows_the_state_on_the_metrics_port_after_a_power_cut(pair: Pair) -> None:
    survivor = pair.follower
    crash(pair.leader, survivor)
    survivor.start()
    pair.wait_for(survivor, "unprotected")
    endpoints = f"ETCDCTL_ENDPOINTS=http://{address(survivor.number)}:{METRICS_PORT}"
    survivor.refuses("is unprotected", "env", endpoints, "etcdctl", "doctor")


def test_reports_the_wait_after_a_relapse(pair: Pair) -> None:
    for is_relapse in (False, True):
        with pair.follower.service.frozen():
            pair.wait_for(pair.leader, "alone")
        pair.wait_until_paired()
        for host in (pair.leader, pair.follower):
            assert bool(host.count_lines("wait after a repeated failure")) == is_relapse


def test_reports_a_promotion_that_stops_the_holder(cluster: Cluster, ours: Path) -> None:
    """The long election timeout leaves time for the promotion before the failover."""
    cluster.settings["ELECTION_TIMEOUT"] = "3000"
    pair = start_pair(cluster, ours, Directory(cluster.work / "witness"))
    learner = cluster.new_host(ours)
    learner.configure(REPLICA="true", JOIN=peer_urls(2), INITIAL_CLUSTER_STATE="existing")
    learner.start()
    cluster.client.expect(learner)
    learner_id = f"{int(cluster.member_id(learner)):x}"
    with pair.follower.service.frozen():
        pair.leader.attempt("etcdctl", "member", "promote", learner_id)
        pair.wait_for(pair.leader, "unprotected", "a change of voters needs the other member")
    cluster.client.write(pair.leader)
