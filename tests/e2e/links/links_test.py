"""Links that pass heartbeats but not all else, and the priorities of leaders."""

from __future__ import annotations

import json
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.host import Host
from harness.system import eventually, within

from e2e.links.cuts import FAULTS, KEY, VALUE, Fault, cut_and_probe, prepare

CLOSED_PORT = Fault(1, ("connections to it", "connections to it"))
WRONG_MTU = Fault(1, ("large packets", "large packets"), large_through=1)
QUICK = (CLOSED_PORT, WRONG_MTU, Fault(1, ("connections to it", "nothing")))


def leads(cluster: Cluster, host: Host) -> bool:
    status = cluster.client.call(host, "maintenance/status")
    return bool(status.get("leader") == status["header"]["member_id"])


@pytest.mark.parametrize(
    "fault",
    [one if one in QUICK else pytest.param(one, marks=pytest.mark.slow) for one in FAULTS],
    ids=str,
)
def test_serves_and_is_ready_only_where_it_works(cluster: Cluster, ours: Path, fault: Fault) -> None:
    cluster.bootstrap(ours, ours, ours)
    outcomes = cut_and_probe(cluster, fault, serving=2)
    assert not any(outcome.has_silent_watch for outcome in outcomes), outcomes
    for host, outcome in zip(cluster.hosts, outcomes, strict=True):
        is_large = fault.large_through in (0, host.number)
        if outcome.is_ready:  # A probe may have timed out on a busy machine; these calls retry.
            cluster.client.call(host, "kv/put", {"key": KEY, "value": VALUE if is_large else ""})
            lease = cluster.client.call(host, "lease/grant", {"TTL": 600})["ID"]
            renewal = {"ID": lease}
            assert "result" in cluster.client.call(host, "lease/keepalive", renewal)


@pytest.mark.sample
def test_hands_over_if_large_writes_get_lost_on_the_way_to_the_leader(
    cluster: Cluster, ours: Path
) -> None:
    m1, m2, _ = cluster.bootstrap(ours, ours, ours)
    cluster.make_leader(m1)
    WRONG_MTU.apply(cluster.network)
    cluster.client.call(m2, "kv/put", {"key": KEY, "value": VALUE})
    assert m1.count_lines("its links lose large packets")


def test_renews_many_leases_while_new_connections_are_dropped(cluster: Cluster, ours: Path) -> None:
    _, m2, _ = cluster.bootstrap(ours, ours, ours)
    probes = prepare(cluster)
    Fault(1, ("new connections", "new connections")).apply(cluster.network)
    renewals = json.dumps({"ID": probes.lease}) * 100  # The member forwards many of them at once.
    url = f"{m2.client_url}/v3/lease/keepalive"
    with ThreadPoolExecutor(20) as pool:
        answers = pool.map(lambda _: m2.run("curl", "-s", "-d", renewals, url), range(20))
    assert [answer.count('"TTL"') for answer in answers] == [100] * 20


@pytest.mark.slow
@pytest.mark.cluster(tls=True)
@pytest.mark.parametrize("fault", [CLOSED_PORT, WRONG_MTU], ids=str)
def test_hands_over_to_members_of_go_with_tls(
    cluster: Cluster, ours: Path, theirs: Path, fault: Fault
) -> None:
    m1, m2, m3 = cluster.bootstrap(ours, theirs, theirs)
    cluster.make_leader(m1)
    fault.apply(cluster.network)
    m1.attempt("etcdctl", "put", "0", "x" * 5000)
    eventually("a member of Go leads", lambda: leads(cluster, m2) or leads(cluster, m3))
    cluster.client.write(m2)


def test_moves_the_lead_to_the_highest_healthy_member(cluster: Cluster, ours: Path) -> None:
    m1, m2, m3 = hosts = [cluster.new_host(ours) for _ in range(3)]
    m1.configure(LEADER_PRIORITY="10")
    m2.configure(LEADER_PRIORITY="5")
    cluster.bootstrap_on(hosts)
    cluster.make_leader(m3)
    cluster.client.keep_writing(m3, 0.1)
    eventually("m1 leads", lambda: leads(cluster, m1))
    CLOSED_PORT.apply(cluster.network)
    eventually("m2 leads", lambda: leads(cluster, m2))
    assert not within(10, lambda: leads(cluster, m1))
    cluster.network.heal()
    eventually("m1 leads again", lambda: leads(cluster, m1), 120)
    cluster.wait_for_voters(3)


def test_takes_the_lead_from_go_by_priority(cluster: Cluster, ours: Path, theirs: Path) -> None:
    m1, m2, _ = hosts = [cluster.new_host(program) for program in (ours, theirs, theirs)]
    m1.flags = ["--leader-priority=1"]
    cluster.bootstrap_on(hosts)
    cluster.make_leader(m2)
    eventually("m1 leads", lambda: leads(cluster, m1))
