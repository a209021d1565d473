"""An accident begins a second history under the same ids.

A member must keep its sound data, and the operator can choose either history.
"""

from __future__ import annotations

import re
import shutil
import time
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.host import Host, initial_cluster
from harness.metrics import DIFFERS, wait_for_metric
from harness.network import PEER_PORT, address
from harness.system import eventually, within

from e2e.repair.steps import (
    consent,
    crash,
    ctl,
    expect_an_unconfirmed_removal,
    lose_data,
    offsets_of,
    peer_urls,
    recover,
    recover_refuses,
    restore,
    rot,
    start,
    try_ctl,
    wait_for_file,
    wait_for_flush,
    wait_for_voter_count,
)

pytestmark = pytest.mark.cluster(restarts=False)

# With these settings, 300 writes leave m3 in need of a snapshot, and without a shared digest.
SHORT_LOG = {"SNAPSHOT_COUNT": "5", "SNAPSHOT_CATCHUP_ENTRIES": "2"}
FENCED = "member is fenced"
LIFTED = "restarting without the fence"
NO_QUORUM = "are not a quorum without member"


@pytest.fixture
def hosts(cluster: Cluster, ours: Path) -> list[Host]:
    """Three hosts that are not started."""
    return [cluster.new_host(ours) for _ in range(3)]


def bootstrap(cluster: Cluster, **settings: str) -> list[int]:
    """Returns the one key that all three members have."""
    hosts = cluster.bootstrap_on(cluster.hosts[:3], **settings)
    keys = cluster.client.write_many(hosts[0], 1)
    for host in hosts:
        cluster.client.expect(host, keys)
    return keys


def write_and_stop_all(cluster: Cluster, **settings: str) -> list[int]:
    keys = bootstrap(cluster, **settings) + cluster.client.write_many(cluster.hosts[0], 10)
    for host in cluster.hosts:
        wait_for_flush(cluster, host)
    crash(*cluster.hosts)
    return keys


def zero_the_note(host: Host) -> None:
    (host.disk.data / "member/repair").write_bytes(bytes(300))


def latest_term(host: Host) -> int:
    return int(re.findall(r"became \w+ at term (\d+)", host.log.read_text())[-1])


def raise_the_term(cluster: Cluster, term: int) -> None:
    """Lets m1 and m2 take turns as the leader until they have reached the term."""
    m1, m2, _ = cluster.hosts
    cluster.client.revision(m1)
    while latest_term(m1) < term:
        cluster.make_leader(m2)
        cluster.make_leader(m1)


def start_an_empty_majority(cluster: Cluster, writes: int) -> list[int]:
    """m3 cannot win an election afterwards, however many elections its own history has had."""
    m1, m2, m3 = cluster.hosts
    lose_data(m1, m2)
    start(m1, m2)
    raise_the_term(cluster, latest_term(m3))
    return cluster.client.write_many(m1, writes)


def outvote_the_last_copy(cluster: Cluster) -> tuple[list[int], list[int]]:
    """Returns the keys of the old and of the new history."""
    m1, _, m3 = cluster.hosts
    old = write_and_stop_all(cluster, **SHORT_LOG)
    new = start_an_empty_majority(cluster, 300)
    m3.start()
    m3.wait_for_line("contradicts this member's data")
    ctl(m1, "put", "0", "the majority takes writes")
    kept = [key for key in old + new if offsets_of(cluster, key, m3.disk.db)]
    assert kept == old, "the snapshot has replaced the db"
    return old, new


def test_lets_the_operator_choose_the_majority(cluster: Cluster, hosts: list[Host]) -> None:
    m1, _, m3 = hosts
    old, new = outvote_the_last_copy(cluster)
    text = m3.run("etcdutl", "rejoin", m3.data_dir)
    assert "Nothing was changed" in text
    assert sorted(map(int, re.findall(r"^only here +\d+ +(\d+)$", text, re.MULTILINE))) == old
    assert m1.attempt("etcdutl", "rejoin", m1.data_dir, "--yes").status != 0, "m1 serves"
    consent(m3)
    wait_for_voter_count(cluster, m1, 3)
    eventually("m3 has the new history", lambda: set(new) <= cluster.client.read(m3).keys())
    kept = m3.disk.data.glob("member/damaged/*/snap/db")
    assert any(offsets_of(cluster, old[-1], db) for db in kept), "the old db is not kept"
    assert "keeps its earlier data" in try_ctl(m3, "doctor").stdout


def test_keeps_the_fence_if_a_rejoin_is_canceled(cluster: Cluster, hosts: list[Host]) -> None:
    """The majority compacts all differences away, so only the fence protects the last copy."""
    m1, _, m3 = hosts
    old, _ = outvote_the_last_copy(cluster)
    wait_for_file(m3, "repair")
    cancel = "etcdutl", "rejoin", m3.data_dir, "--cancel"
    m3.refuses("the server runs", *cancel)
    m3.stop()
    ctl(m1, "del", "--prefix", "")
    ctl(m1, "compaction", "--physical", str(cluster.client.revision(m1)))
    consent(m3)
    m3.refuses("either --yes or --cancel", *cancel, "--yes")
    assert "This member is fenced" in m3.run(*cancel)
    m3.refuses("no rejoin is pending", *cancel)
    fences = m3.count_lines(FENCED)
    m3.start()
    eventually("m3 starts fenced", lambda: m3.count_lines(FENCED) > fences)
    assert all(offsets_of(cluster, key, m3.disk.db) for key in old)
    consent(m3)
    m3.wait_for_line("repair has finished")


def test_keeps_the_fence_of_a_damaged_note(cluster: Cluster, hosts: list[Host]) -> None:
    m3 = hosts[2]
    outvote_the_last_copy(cluster)
    wait_for_file(m3, "repair")
    m3.stop()
    with (m3.disk.data / "member/repair").open("a") as note:
        note.write("\n")
    m3.start()
    m3.wait_for_line("is damaged, and may have held a fence")
    consent(m3)
    m3.wait_for_line("repair has finished")


def test_keeps_the_last_copy_behind_a_zeroed_note(cluster: Cluster, hosts: list[Host]) -> None:
    m1, _, m3 = hosts
    old, _ = outvote_the_last_copy(cluster)
    wait_for_file(m3, "repair")
    m3.stop()
    ctl(m1, "del", "--prefix", "")
    ctl(m1, "compaction", "--physical", str(cluster.client.revision(m1)))
    zero_the_note(m3)
    m3.start()
    m3.wait_for_line("may have held a fence")
    time.sleep(10)  # The member looks for a majority twice.
    assert not m3.count_lines(LIFTED)
    assert all(offsets_of(cluster, key, m3.disk.db) for key in old)


def test_lifts_the_fence_of_a_sound_member_with_a_zeroed_note(
    cluster: Cluster, hosts: list[Host]
) -> None:
    """The others have no digest any more for the entry at which m3 has stopped."""
    m1, _, m3 = hosts
    bootstrap(cluster)
    m3.stop()
    zero_the_note(m3)
    cluster.client.write_many(m1, 300)
    m3.start()
    m3.wait_for_line(LIFTED)
    cluster.wait_for_voters(3)


def test_lets_the_operator_choose_the_fenced_member(cluster: Cluster, hosts: list[Host]) -> None:
    m1, m2, m3 = hosts
    old, _ = outvote_the_last_copy(cluster)
    recover_refuses(m3, "stop the other members")
    crash(m1, m2)
    recover(m3, "continues alone", "--yes")
    cluster.client.expect(m3, old)
    for host in (m1, m2):
        consent(host)
        host.start()
    wait_for_voter_count(cluster, m3, 3)
    cluster.client.expect(m1, old)


def test_rebuilds_a_damaged_last_copy_from_its_own_wal(cluster: Cluster, hosts: list[Host]) -> None:
    m3 = hosts[2]
    key, db = write_and_stop_all(cluster)[6], m3.disk.db
    rot(cluster, key, db)
    start_an_empty_majority(cluster, 20)
    m3.start()
    m3.wait_for_line(FENCED)
    eventually("m3 has the value", lambda: db.exists() and offsets_of(cluster, key, db))


def contradict_a_committed_entry(cluster: Cluster) -> None:
    """The second history has its second election at an index that m3 has committed. m2 leads."""
    m1, m2, m3 = cluster.hosts
    start_an_empty_majority(cluster, 1)
    crash(m1, m2)
    start(m1, m2)
    cluster.client.write_many(m1, 300)
    cluster.make_leader(m2)
    m3.start()
    wait_for_metric(m3, DIFFERS, 1)


def test_fences_a_member_whose_leader_has_another_term(cluster: Cluster, hosts: list[Host]) -> None:
    write_and_stop_all(cluster)
    contradict_a_committed_entry(cluster)
    hosts[2].wait_for_line("another entry at the committed index")


@pytest.mark.parametrize("has_led", [False, True])
def test_keeps_its_id_beside_a_member_that_differs(
    cluster: Cluster, hosts: list[Host], has_led: bool
) -> None:
    """m3 is not fenced, but cannot append entries. So m1 and m2 have a quorum only together.

    m3 answers heartbeats, so a leader that stays can still confirm its list of members.
    A new leader cannot, since it has to commit an entry first.
    """
    m1, m2, m3 = hosts
    leaving, staying = (m2, m1) if has_led else (m1, m2)
    write_and_stop_all(cluster)
    m3.configure(REPAIR="never")
    contradict_a_committed_entry(cluster)
    old_id = cluster.member_id(leaving)
    leaving.crash()
    consent(leaving)
    leaving.start()
    leaving.wait_for_line("the cluster has no quorum" if has_led else NO_QUORUM)
    assert m3.log.read_text().count("member differs, but is not fenced") == 1
    leaving.stop()
    leaving.run("etcdutl", "rejoin", leaving.data_dir, "--cancel")
    leaving.start()
    cluster.client.write(staying)
    assert cluster.member_id(leaving) == old_id


def test_rejoins_after_a_restart_of_the_member_that_differs(
    cluster: Cluster, hosts: list[Host]
) -> None:
    """The original disks return, so the data of m3 is the cluster's again."""
    m1, m2, m3 = hosts
    old = write_and_stop_all(cluster, REPAIR="never")
    own_disks = {host: cluster.copy_disk(host.disk) for host in (m1, m2)}
    contradict_a_committed_entry(cluster)
    crash(m1, m2)
    for host, disk in own_disks.items():
        host.mount(disk)
    m2.start()
    cluster.client.expect(m2, old)
    consent(m1)
    m1.start()
    m1.wait_for_line(NO_QUORUM)
    m3.stop()
    m3.start()
    m1.wait_for_line("repair has finished")
    cluster.client.expect(m1, old)


def test_serves_or_fences_if_the_last_copy_leads(cluster: Cluster, hosts: list[Host]) -> None:
    """m3 wins an election with a later term, though the others have committed a longer log."""
    m1, m2, m3 = hosts
    bootstrap(cluster)
    raise_the_term(cluster, 10)
    cluster.client.expect(m3)
    lose_data(m1, m2)
    m3.crash()
    start(m1, m2)
    cluster.client.write_many(m1, 50)
    m2.crash()
    wins = m3.count_lines("became leader")
    m3.start()
    eventually("m3 leads", lambda: m3.count_lines("became leader") > wins)
    m2.start()

    def is_settled(host: Host) -> bool:
        return cluster.client.try_write(host) or host.count_lines(FENCED) > 0

    assert within(20, lambda: any(is_settled(host) for host in hosts))


def test_lifts_the_fence_when_an_own_disk_returns(cluster: Cluster, hosts: list[Host]) -> None:
    m1, m2, m3 = hosts
    old = write_and_stop_all(cluster, **SHORT_LOG)
    own_disk = cluster.copy_disk(m1.disk)
    start_an_empty_majority(cluster, 300)
    m3.start()
    m3.wait_for_line(FENCED)
    crash(m1, m2)
    m1.mount(own_disk)
    m1.start()
    cluster.client.expect(m3, old)


def test_resumes_the_interrupted_rejoin_of_a_forced_member(
    cluster: Cluster, hosts: list[Host], ours: Path
) -> None:
    """Its files name no other member. Without a place for a learner, its rejoin stops half way."""
    m1, m2, m3 = hosts
    bootstrap(cluster)
    learner = cluster.add_member(m2, cluster.new_host(ours), is_learner=True)
    crash(m1, m2, m3)
    m1.start_with("--force-new-cluster")
    cluster.client.write(m1)
    m1.crash()
    start(m2, m3)
    later = cluster.client.write_many(m2, 3)
    consent(m1)
    m1.start_with()
    m1.wait_for_line("as many learners as")
    m1.crash()
    shutil.rmtree(m1.disk.db.parent)
    shutil.rmtree(m1.disk.wal)
    cluster.remove_member(m2, learner)
    m1.configure(INITIAL_CLUSTER=initial_cluster("http", [1]))
    m1.start()
    wait_for_voter_count(cluster, m2, 3)
    cluster.client.expect(m1, later)


def test_rejoins_a_forced_member_whose_settings_name_no_peer(
    cluster: Cluster, hosts: list[Host]
) -> None:
    m1, m2, m3 = hosts
    bootstrap(cluster)
    crash(m1, m2, m3)
    m1.configure(INITIAL_CLUSTER=initial_cluster("http", [1]))
    m1.start_with("--force-new-cluster")
    cluster.client.write(m1)
    m1.crash()
    start(m2, m3)
    later = cluster.client.write_many(m2, 3)
    consent(m1)
    m1.start_with()
    cluster.client.expect(m1, later)


def test_rejoins_from_another_cluster_id_with_one_known_peer(
    cluster: Cluster, hosts: list[Host]
) -> None:
    """Only the list of m1 names m2, without which m3 finds no quorum to remove its old id."""
    m1, m2, m3 = hosts
    keys = bootstrap(cluster)
    crash(m1, m2, m3)
    m3.disk.wipe()
    m3.configure(INITIAL_CLUSTER=initial_cluster("http", [1, 3]), INITIAL_CLUSTER_STATE="new")
    m3.start()
    eventually("m3 has its own cluster id", lambda: m3.count_lines("starting etcd server") > 1)
    m3.stop()
    start(m1, m2)
    consent(m3)
    m3.start()
    cluster.client.expect(m3, keys + cluster.client.write_many(m2, 1))


def test_exits_if_restored_beside_the_old_members(cluster: Cluster, hosts: list[Host]) -> None:
    m1, _, m3 = hosts
    bootstrap(cluster, JOIN=peer_urls(3))
    cluster.make_leader(m1)
    cluster.client.write_many(m1, 5)
    ctl(m1, "snapshot", "save", "snapshot")
    cluster.client.write_many(m3, 300)  # The others forget the digest by which they would fence m3.
    restore(cluster, m3, m1.root / "snapshot", 3)
    m3.start()
    m3.exits_with("is out of range")
    shutil.rmtree(m3.disk.wal)
    m3.start()
    m3.exits_with("has just been restored")
    assert not (m3.disk.data / "member/damaged").exists(), "m3 has set its files aside"


def test_keeps_the_majority_beside_a_forced_member(cluster: Cluster, hosts: list[Host]) -> None:
    """With these settings a member expects to be removed, but not by a minority."""
    m1, m2, m3 = hosts
    bootstrap(cluster, JOIN=peer_urls(3), REMOVE_ABSENT_AFTER="10m")
    m1.crash()
    later = cluster.client.write_many(m2, 5)
    crash(m2, m3)
    m1.start_with("--force-new-cluster")
    cluster.client.write_many(m1, 20)
    ctl(m1, "compact", str(cluster.client.revision(m1)))
    start(m2, m3)
    expect_an_unconfirmed_removal(m2)
    expect_an_unconfirmed_removal(m3)
    m1.crash()
    start(m2, m3)
    cluster.client.expect(m2, later)


def test_keeps_a_db_of_another_history_without_its_wal(cluster: Cluster, hosts: list[Host]) -> None:
    m1, _, m3 = hosts
    write_and_stop_all(cluster, JOIN=peer_urls(3))
    old_disk = cluster.copy_disk(m3.disk)
    shutil.rmtree(old_disk.wal)
    lose_data(*hosts)
    bootstrap(cluster)
    cluster.client.write_many(m1, 20)
    m3.crash()
    m3.mount(old_disk)
    m3.start()
    m3.exits_with("lacks writes that the database has")


def test_notices_disks_that_are_mounted_late(cluster: Cluster, hosts: list[Host]) -> None:
    _, m2, m3 = hosts
    bootstrap(cluster, JOIN=peer_urls(3))
    crash(m2, m3)
    disks = {host: host.disk for host in (m2, m3)}
    for host in disks:
        host.mount(cluster.new_disk())
        host.start()
        host.wait_for_line("waiting to join a cluster")
    for host, disk in disks.items():
        (disk.data / "member").rename(host.disk.data / "member")
    cluster.client.write(m2)


def test_notices_its_removal_as_an_interrupted_joiner(
    cluster: Cluster, hosts: list[Host], ours: Path
) -> None:
    """Without a leader, the joiner gets no entry before it stops."""
    m1, m2, m3 = hosts
    bootstrap(cluster)
    m4 = cluster.new_host(ours)
    learner = cluster.add_member(m1, m4, is_learner=True)
    losses = m1.count_lines("lost leader")
    crash(m2, m3)
    eventually("m1 has no leader", lambda: m1.count_lines("lost leader") > losses)
    m4.configure(INITIAL_CLUSTER=initial_cluster("http", (1, 2, 3, 4)))
    m4.start_with("--initial-cluster-state=existing")
    m4.wait_for_line("bootstrap successfully")
    m4.crash()
    start(m2, m3)
    cluster.remove_member(m1, learner)
    m4.configure(INITIAL_CLUSTER=initial_cluster("http", (1, 2, 3)))
    m4.start_with(f"--join={peer_urls(3)}")
    wait_for_voter_count(cluster, m1, 4)


def test_keeps_a_running_member_beside_its_copy(
    cluster: Cluster, hosts: list[Host], ours: Path
) -> None:
    """The name of m3 leads to m3 on each host but that of its copy."""
    m1, _, m3 = hosts
    copy, url = cluster.new_host(ours), f"http://third:{PEER_PORT}"
    members = f"{initial_cluster('http', (1, 2))},m3={url}"
    for host in cluster.hosts:
        third = copy if host is copy else m3
        (host.root / "hosts").write_text(f"{address(third.number)} third\n")
        bind = 'mount --bind hosts /etc/hosts && exec "$0" "$@"'
        host.wrapper = ["unshare", "--mount", "sh", "-c", bind]
        host.configure(INITIAL_CLUSTER=members, JOIN=peer_urls(3))
    for host in (m3, copy):
        host.configure(NAME=m3.name, INITIAL_ADVERTISE_PEER_URLS=url)
    start(*hosts)
    wait_for_voter_count(cluster, m1, 3)
    cluster.client.write(m3)  # Until m3 has published itself, a copy may take its place.
    copy.start()
    copy.wait_for_line("is connected to member")
    ctl(m3, "put", "again", "value")


def test_lists_the_writes_that_only_this_member_has(cluster: Cluster, hosts: list[Host]) -> None:
    """m1 and m2 are set back to old copies of their disks."""
    m1, m2, m3 = cluster.bootstrap_on(hosts)
    for key in ("common", "deleted later", "disputed"):
        ctl(m1, "put", key, "old")
    crash(m1, m2)
    copies = [cluster.copy_disk(host.disk) for host in (m1, m2)]
    start(m1, m2)
    cluster.client.revision(m3)
    for key in ("disputed", "only\nhere"):
        ctl(m3, "put", key, "of m3")
    crash(*hosts)
    assert "NOT compared" in m3.run("etcdutl", "rejoin", m3.data_dir)
    for host, copy in zip((m1, m2), copies, strict=True):
        host.disk.copy_from(copy)
        host.start()
    cluster.client.revision(m1)
    ctl(m1, "del", "deleted later")
    ctl(m1, "put", "theirs", "new")
    lines = m3.run("etcdutl", "rejoin", m3.data_dir).splitlines()
    assert lines[:2] == ["differs    5  disputed", "only here  6  only\\nhere"]
    assert lines[3] == "Keys only on this member: 1, with another value: 1, only in the cluster: 1."
    ctl(m1, "del", "theirs")
    ctl(m1, "compaction", "--physical", "7")
    listing = m3.run("etcdutl", "rejoin", m3.data_dir, f"--endpoints={m1.client_url}")
    assert "only here  3  deleted later" in listing and "revisions of 3 listed keys" in listing
