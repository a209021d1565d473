"""Tests members whose states differ, and sound ones that Go's etcd has run before."""

from __future__ import annotations

import signal
from pathlib import Path

import pytest
from harness.client import encoded
from harness.cluster import Cluster
from harness.host import Host, initial_cluster
from harness.members import plan
from harness.metrics import DIFFERS, metrics_of, wait_for_metric
from harness.system import eventually

from e2e.repair.steps import (
    FINISHED,
    RESTARTING,
    consent,
    crash,
    ctl,
    recover,
    restore,
    start,
    try_ctl,
    wait_for_file,
    wait_for_voter_count,
)

pytestmark = pytest.mark.cluster(restarts=False)

VERDICT = '"state differs from the majority"'


def value(host: Host) -> str:
    """The member's own value of `key`, or nothing if it does not serve."""
    return try_ctl(host, "get", "--consistency=s", "--print-value-only", "key").stdout.strip()


def make_snapshot(cluster: Cluster, host: Host, *values: str) -> Path:
    """Saves a db in which `key` has had these values."""
    snapshot = cluster.work / "-".join(values)
    host.start()
    cluster.client.expect(host)
    for one in values:
        ctl(host, "put", "key", one)
    ctl(host, "snapshot", "save", snapshot)
    host.stop()
    host.disk.wipe()
    return snapshot


def restore_three(cluster: Cluster, program: Path, *values_of_m3: str) -> list[Host]:
    """All three get the same cluster id, index and revision. They are not started."""
    *hosts, spare = [cluster.new_host(program) for _ in range(4)]
    right = make_snapshot(cluster, spare, "old", "right")
    wrong = make_snapshot(cluster, spare, *values_of_m3)
    for host, snapshot in zip(hosts, (right, right, wrong), strict=True):
        restore(cluster, host, snapshot, 3)
    plan(*hosts)
    return hosts


def expect_only_m3_to_differ(cluster: Cluster) -> None:
    m1, m2, m3 = cluster.hosts[:3]
    m3.wait_for_line(VERDICT)
    cluster.client.write(m1)
    assert not value(m3), "a fenced member serves"
    assert not m3.count_lines(RESTARTING), "m3 has left without consent"
    consent(m3)
    eventually("m3 is repaired", lambda: m3.count_lines(FINISHED) and value(m3) == "right")
    wait_for_voter_count(cluster, m1, 3)
    assert not m1.count_lines(VERDICT) and not m2.count_lines(VERDICT)
    assert not ctl(m1, "alarm", "list").strip()


@pytest.mark.sample
def test_fences_a_member_from_another_snapshot(cluster: Cluster, ours: Path) -> None:
    m1, m2, m3 = restore_three(cluster, ours, "old", "wrong")
    start(m1, m2)
    cluster.client.revision(m1)
    cluster.client.revision(m2)
    m3.start()
    expect_only_m3_to_differ(cluster)
    before_the_verdict = m3.log.read_text().partition(VERDICT)[0]
    assert "ready to serve client requests" not in before_the_verdict


def test_fences_a_member_that_was_restored_alone(cluster: Cluster, ours: Path) -> None:
    """The member applies the whole log to a db that has all of it already."""
    *_, m3 = hosts = cluster.bootstrap(ours, ours, ours)
    cluster.client.call(m3, "kv/put", {"key": encoded("key"), "value": encoded("right")})
    ctl(m3, "snapshot", "save", "snapshot")
    crash(*hosts)
    restore(cluster, m3, m3.root / "snapshot", 3)
    start(*hosts)
    expect_only_m3_to_differ(cluster)


def test_fences_nobody_without_a_majority(cluster: Cluster, ours: Path) -> None:
    m1, _, m3 = restore_three(cluster, ours, "old", "wrong")
    start(m1, m3)
    for host in (m1, m3):
        wait_for_metric(host, "etcdpp_digest_disputed", 1)
        assert host.count_lines("members differ, and no majority shows which is right")
        assert not host.count_lines(VERDICT)
    assert (value(m1), value(m3)) == ("right", "wrong")


@pytest.mark.parametrize("is_fenced", [True, False], ids=["fenced", "disputed"])
def test_keeps_overwritten_values_in_a_recovery(
    cluster: Cluster, ours: Path, is_fenced: bool
) -> None:
    """m3 applies a write of the other history, and is then chosen as the survivor."""
    m1, m2, m3 = restore_three(cluster, ours, "old", "own")
    start(m1, m3)
    revision = cluster.client.revision(m1)
    ctl(m1, "put", "key", "overwritten")
    eventually("m3 applies the write", lambda: value(m3) == "overwritten")
    if is_fenced:
        m2.start()
        wait_for_file(m3, "repair")
        crash(m1, m2)
        recover(m3, "may have applied the other members' writes")
        assert not list(m3.disk.data.glob("member/damaged")), "the dry run has made a copy"
        text = recover(m3, "continues alone", "--yes")
    else:
        crash(m1, m3)
        text = recover(m3, "Start the server", "--yes", "--keep-copy")
        m3.start()
    assert cluster.client.revision(m3) > revision + 1
    (kept,) = m3.disk.data.glob("member/damaged/*")
    assert f"member/damaged/{kept.name}" in text
    source = f"--from={kept}", f"--at={revision}", f"--endpoints={m3.client_url}"
    m3.run("etcdutl", "put-back", "key", *source, "--overwrite", "--write")
    assert value(m3) == "own"


def test_keeps_the_fence_across_a_restart(cluster: Cluster, ours: Path) -> None:
    """After the restart, only one other member is left, so no majority could repeat the verdict."""
    m1, m2, m3 = restore_three(cluster, ours, "old", "wrong")
    start(m1, m2, m3)
    m3.wait_for_line(VERDICT)
    for host in (m1, m2):
        host.service.send(signal.SIGSTOP)
    wait_for_file(m3, "repair")
    crash(m1, m2, m3)
    start(m3, m1)
    wait_for_metric(m3, DIFFERS, 1)
    assert "condition:differs" in try_ctl(m3, "endpoint", "status").stdout
    assert not value(m3), "the restart has lifted the fence"


def archived_value(cluster: Cluster, archive: Path) -> str:
    """Restores the archive on the spare host of restore_three()."""
    spare = cluster.hosts[3]
    member = f"--name={spare.name}", f"--initial-cluster={initial_cluster('http', [4])}"
    spare.run("etcdutl", "archive", "restore", archive, "--data-dir", spare.data_dir, *member)
    spare.start()
    cluster.client.revision(spare)
    return value(spare)


def test_replaces_the_archive_of_a_wrong_writer(cluster: Cluster, ours: Path) -> None:
    """The wrong member leads and writes the archive until the third one makes a majority."""
    m1, m2, m3 = restore_three(cluster, ours, "old", "wrong")
    archive = cluster.work / "archive"
    m3.start_with(f"--archive-to={archive}")
    m2.start()
    cluster.client.revision(m3)
    cluster.make_leader(m3)
    eventually("there is a base", lambda: list(archive.rglob("base.json")))
    m1.start_with(f"--archive-to={archive}")
    expect_only_m3_to_differ(cluster)
    eventually("there is a second base", lambda: len(list(archive.rglob("base.json"))) >= 2)
    assert archived_value(cluster, archive) == "right", "the archive has kept the wrong state"


@pytest.mark.parametrize("was_there", [True, False], ids=["witness", "latecomer"])
def test_replaces_the_archive_after_a_dispute(
    cluster: Cluster, ours: Path, was_there: bool
) -> None:
    """The wrong member writes the archive, and goes down before a majority can fence it."""
    m1, m2, m3 = restore_three(cluster, ours, "old", "wrong")
    archive = cluster.work / "archive"
    # The first leader stores the base, so m2 must not win the first election.
    m2.configure(ELECTION_TIMEOUT="5000", INITIAL_ELECTION_TICK_ADVANCE="false")
    m3.start_with(f"--archive-to={archive}")
    m2.start_with(f"--archive-to={archive}")
    cluster.client.revision(m3)
    cluster.make_leader(m3)
    eventually("m3 stores a base", lambda: m3.count_lines("stored a copy of the db"))
    wait_for_metric(m2, "etcdpp_digest_disputed", 1)
    cluster.client.write(m3)
    wait_for_metric(m2, "etcdpp_archive_shared", 1)  # It has heard of the writer.
    m3.stop()
    writer = m2 if was_there else m1
    m1.start_with(f"--archive-to={archive}")
    cluster.make_leader(writer)
    eventually("there is a new base", lambda: writer.count_lines("stored a copy of the db"))
    assert archived_value(cluster, archive) == "right", "the archive has kept the wrong state"


def test_replaces_the_archive_after_a_dispute_and_a_restart(cluster: Cluster, ours: Path) -> None:
    """No running process has seen the dispute."""
    m1, m2, m3 = restore_three(cluster, ours, "old", "wrong")
    archive = cluster.work / "archive"
    m2.configure(ELECTION_TIMEOUT="5000", INITIAL_ELECTION_TICK_ADVANCE="false")
    for host in (m2, m3):
        host.configure(ARCHIVE_TO=str(archive))
        host.start()
    cluster.client.revision(m3)
    cluster.make_leader(m3)
    eventually("m3 stores a base", lambda: m3.count_lines("stored a copy of the db"))
    wait_for_metric(m2, "etcdpp_digest_disputed", 1)
    wait_for_metric(m2, "etcdpp_archive_shared", 1)
    m2.stop()
    m3.stop()
    m1.start()
    m2.start()
    eventually("there is a new base", lambda: m2.count_lines("stored a copy of the db"))
    assert archived_value(cluster, archive) == "right", "the archive has kept the wrong state"


def test_fences_a_member_with_another_old_revision(cluster: Cluster, ours: Path) -> None:
    """The digest does not cover old revisions."""
    for host in restore_three(cluster, ours, "other", "right"):
        host.start_with("--corrupt-check-time=500ms")
    expect_only_m3_to_differ(cluster)


def test_agrees_on_the_dbs_of_go_members(cluster: Cluster, ours: Path, theirs: Path) -> None:
    """Go's etcd writes each member's db up to another index, with another minimum TTL."""
    m1, m2, m3 = hosts = [cluster.new_host(theirs) for _ in range(3)]
    for host in hosts:
        host.configure(ELECTION_TIMEOUT=f"{host.number}500")
    for host in cluster.bootstrap_on(hosts):
        cluster.client.write(m1)
        lease = ctl(m1, "lease", "grant", "600").split()[1]
        ctl(m1, "put", f"leased-{host.name}", "value", "--lease", lease)
        ctl(m1, "put", "deleted", "value")
        ctl(m1, "del", "deleted")
        ctl(m1, "compact", str(cluster.client.revision(m1)))
        ctl(m1, "user", "add", f"{host.name}:secret")
        ctl(m1, "role", "add", host.name)
        ctl(m1, "role", "grant-permission", host.name, "read", "a", "b")
        ctl(m1, "user", "grant-role", host.name, host.name)
        ctl(m1, "lease", "grant", "1")
        host.stop()
        host.program = ours
        host.start()
        cluster.client.revision(host)
    agreed = "etcdpp_digest_agreed_time_seconds"
    eventually("digests agree", lambda: all(metrics_of(host).get(agreed) for host in (m2, m3)))
    for host in hosts:
        assert not host.count_lines(VERDICT) and not host.count_lines("members differ")
