"""Learners with --replica. tests/manual runs the switches of docs/operate/second-site.md."""

from __future__ import annotations

import math
from contextlib import closing
from pathlib import Path

import pytest
from harness.callers import GoCaller
from harness.cluster import Cluster
from harness.host import Host
from harness.metrics import metrics_of, monitor_page
from harness.system import eventually, within

from e2e.repair.steps import ctl, peer_urls, recover

pytestmark = pytest.mark.cluster(restarts=False)

SNAPSHOT_LINE = "applied incoming Raft snapshot"
LONGER_THAN_A_PROMOTION_S = 8


def start_replica(cluster: Cluster, program: Path) -> Host:
    replica = cluster.new_host(program)
    replica.configure(REPLICA="true", JOIN=peer_urls(1), INITIAL_CLUSTER_STATE="existing")
    replica.start()
    return replica


def start_sites(cluster: Cluster, program: Path, **settings: str) -> tuple[Host, Host]:
    (voter,) = cluster.bootstrap(program, **settings)
    cluster.client.write(voter)
    replica = start_replica(cluster, program)
    cluster.client.expect(replica)
    return voter, replica


def lag_s(replica: Host) -> float:
    return metrics_of(replica)["etcdpp_replica_lag_seconds"]


@pytest.mark.parametrize("voter", ["ours", "theirs"])
def test_serves_every_kind_of_call(
    cluster: Cluster, ours: Path, theirs: Path, voter: str, request: pytest.FixtureRequest
) -> None:
    cluster.bootstrap(request.getfixturevalue(voter))
    replica = start_replica(cluster, ours)
    cluster.client.write(replica)
    assert monitor_page(replica, "/readyz")[0] == 200
    with closing(GoCaller(cluster, [replica.client_url], "-1", "-ttl=3")) as caller:
        eventually("calls for longer than the lease", lambda: len(caller.calls()) > 50)
        assert not caller.failures() and not caller.stream_faults()
    assert ctl(replica, "member", "list").count("true") == 1


@pytest.mark.slow
def test_stays_a_learner_when_the_variable_is_lost(cluster: Cluster, ours: Path) -> None:
    voter, replica = start_sites(cluster, ours)
    replica.stop()
    replica.configure(REPLICA=None)
    replica.start()
    replica.wait_for_line("has run with --replica")
    assert not within(LONGER_THAN_A_PROMOTION_S, lambda: "true" not in ctl(voter, "member", "list"))
    replica.refuses("not supported for learner", "etcdctl", "put", "1", "1")


@pytest.mark.slow
def test_shows_its_lag_and_answers_no_stale_read(cluster: Cluster, ours: Path) -> None:
    voter, replica = start_sites(cluster, ours, REMOVE_ABSENT_AFTER="1h")
    report = ctl(voter, "doctor")
    assert "The replica m2 had all writes" in report and "has --remove-absent-after" in report
    assert "member promote" not in report
    cluster.network.drop_between(1, 2)
    key = cluster.client.write(voter)
    assert replica.attempt("etcdctl", "get", str(key)).status != 0
    assert replica.run("etcdctl", "get", "--consistency=s", str(key)) == ""
    eventually("the lag grows", lambda: lag_s(replica) > 10)
    assert monitor_page(replica, "/readyz")[0] != 200
    cluster.network.heal()
    eventually("the lag ends", lambda: lag_s(replica) < 3)
    cluster.client.expect(replica)


def test_does_not_know_its_lag_after_a_restart(cluster: Cluster, ours: Path) -> None:
    voter, replica = start_sites(cluster, ours)
    replica.stop()
    cluster.client.write(voter)
    cluster.network.drop_between(1, 2)
    replica.start()
    eventually("the replica has a lag", lambda: "etcdpp_replica_lag_seconds" in metrics_of(replica))
    assert not within(2, lambda: lag_s(replica) < math.inf)
    replica.stop()
    assert "last contact with a leader is unknown" in recover(replica, "may be lost")
    cluster.network.heal()
    replica.start()
    cluster.client.expect(replica)
    eventually("the lag is known", lambda: lag_s(replica) < 3)


def test_catches_up_after_a_gap_without_a_snapshot(cluster: Cluster, ours: Path) -> None:
    voter, replica = start_sites(cluster, ours, SNAPSHOT_COUNT="5", SNAPSHOT_CATCHUP_ENTRIES="5")
    cluster.client.expect(replica, [cluster.client.write(voter)])
    snapshots = replica.count_lines(SNAPSHOT_LINE)
    replica.crash()
    cluster.client.write_many(voter, 100)
    replica.start()
    cluster.client.expect(replica)
    assert replica.count_lines(SNAPSHOT_LINE) == snapshots


def test_adds_no_learner_that_another_member_would_refuse(cluster: Cluster, ours: Path) -> None:
    voter, _ = start_sites(cluster, ours, MAX_LEARNERS="3")  # The replica has the default of 1.
    add = "etcdctl", "member", "add", "m3", "--learner", "--peer-urls=http://10.0.3.2:2380"
    voter.refuses("too many learner members", *add)
    assert "(ETCD_MAX_LEARNERS) to 2 on m2." in voter.attempt("etcdctl", "doctor").text
    cluster.settings["MAX_LEARNERS"] = "3"
    start_replica(cluster, ours).wait_for_line("as many learners as --max-learners allows")
    assert len(cluster.members(voter)) == 2
