"""Tests `etcdutl recover`."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.host import Host, initial_cluster
from harness.shell import Shell
from harness.system import Outcome, as_user, eventually

from e2e.repair.steps import (
    RESTARTING,
    consent,
    crash,
    ctl,
    expect_an_unconfirmed_removal,
    expect_authentication,
    is_compacted,
    lose_data,
    peer_urls,
    recover,
    recover_refuses,
    rot,
    start,
    try_ctl,
    wait_for_archive,
    wait_for_file,
    wait_for_flush,
    wait_for_survey,
    wait_for_voter_count,
    wait_for_writes,
)

pytestmark = pytest.mark.cluster(restarts=False)

NOBODY = 65534
REMOVED = "permanently removed from the cluster"
REPAIR_NOTE = Path(__file__).parents[3] / "src/policy/repair/testdata/note-1"


def bootstrap_on(cluster: Cluster, hosts: list[Host], **settings: str) -> list[Host]:
    """All members have key 1 afterwards. Later starts get no initial cluster."""
    cluster.bootstrap_on(hosts, **settings)
    cluster.client.write(hosts[0])
    for host in hosts:
        cluster.client.expect(host)
        host.configure(INITIAL_CLUSTER=None)
    return hosts


def bootstrap(cluster: Cluster, program: Path, count: int, **settings: str) -> list[Host]:
    return bootstrap_on(cluster, [cluster.new_host(program) for _ in range(count)], **settings)


def try_to_recover(host: Host, flag: str = "--yes") -> Outcome:
    return host.attempt("etcdutl", "recover", host.data_dir, flag)


def expect_no_loss(cluster: Cluster, host: Host) -> None:
    cluster.client.write(host)
    cluster.client.expect(host)


@pytest.mark.cluster(auto_tls=True, restarts=False)
def test_loses_nothing_with_one_of_two_tls_and_users(cluster: Cluster, ours: Path) -> None:
    """Root runs the command on the data directory of another user."""
    cluster.work.chmod(0o755)
    program = Path(shutil.copy(ours, cluster.work))  # That user may not reach the original.
    leader, follower = hosts = [cluster.new_host(program) for _ in range(2)]
    for host in hosts:
        host.wrapper = as_user(NOBODY)
        os.chown(host.disk.data, NOBODY, NOBODY)
    bootstrap_on(cluster, hosts)
    cluster.client.enable_users(leader)
    cluster.make_leader(leader)
    cluster.client.keep_writing(leader, 0.02)
    wait_for_writes(cluster, 10)
    crash(follower, leader)
    follower.start()
    wait_for_survey(follower)
    verdict = "Nothing acknowledged is lost unless m1 has continued alone"
    recover(follower, verdict, "--yes", "--keep-copy")
    (copy,) = follower.disk.data.glob("member/damaged/*/db")
    assert {path.stat().st_uid for path in (copy, *copy.parents[:2])} == {NOBODY}
    expect_no_loss(cluster, follower)
    expect_authentication(follower)
    leader.start()
    leader.wait_for_line(REMOVED)


def test_bumps_the_revision_of_a_stopped_survivor_and_grows(
    cluster: Cluster, ours: Path, request: pytest.FixtureRequest
) -> None:
    client = cluster.client
    hosts = [cluster.new_host(ours, cluster.new_disk(has_wal_dir=True)) for _ in range(3)]
    m1, m2, m3 = bootstrap_on(cluster, hosts)
    m1.refuses("cannot read a member's data", "etcdutl", "recover", m1.root / "missing")
    m1.crash()
    recover_refuses(m1, "give --wal-dir", "--yes")
    recover_refuses(m1, "a quorum is alive", "--yes", *m1.wal_flag())
    crash(m2, m3)
    note = Path(shutil.copy(REPAIR_NOTE, m1.disk.data / "member/repair"))
    recover_refuses(m1, "waits for a repair", "--yes", *m1.wal_flag())
    note.unlink()
    recover(m1, "may be lost", *m1.wal_flag())
    assert not (m1.disk.data / "member/recovery-order").exists(), "an order without --yes"
    recover(m1, "Start the server", "--yes", *m1.wal_flag())
    m1.start()
    expect_no_loss(cluster, m1)
    bumped = client.revision(m1)
    assert 10**12 < bumped < 10**14
    assert is_compacted(cluster, m1, 2)

    m4 = cluster.new_host(ours)
    cluster.add_member(m1, m4, is_learner=True)
    m4.configure(INITIAL_CLUSTER=initial_cluster("http", (1, 4)), INITIAL_CLUSTER_STATE="existing")
    m4.start()
    answer = client.call(m4, "kv/range", {"key": "eA==", "serializable": True})
    assert int(answer["header"]["revision"]) == bumped, "a new member lacks the bump"
    crash(m1, m4)
    recover_refuses(m1, "a quorum is alive", "--yes", *m1.wal_flag())

    m1.program = request.getfixturevalue("theirs")  # Without Go's etcd, only this part is skipped.
    m1.start()
    client.expect(m1)
    ctl(m1, "put", "under-go", "value")
    assert client.revision(m1) == bumped + 1


@pytest.mark.sample
def test_raises_the_revision_in_a_second_recovery(cluster: Cluster, ours: Path) -> None:
    m1, m2 = bootstrap(cluster, ours, 2)
    m2.crash()
    recover(m1, "continues alone", "--yes")
    cluster.client.write(m1)
    before = cluster.client.revision(m1)
    m1.crash()
    recover(m2, "unless m1 has continued alone", "--yes")
    m2.start()
    assert cluster.client.revision(m2) > before


@pytest.mark.slow
def test_keeps_the_request_if_the_server_does_not_finish(cluster: Cluster, ours: Path) -> None:
    m1, m2 = bootstrap(cluster, ours, 2)
    m2.crash()
    with Shell(m1).background(f"etcdutl recover {m1.data_dir} --yes") as command:
        command.wait_for("The recovery is requested")
        m1.service.send(signal.SIGSTOP)
        assert command.process.wait(timeout=150) == 1
        assert "The request stays in" in command.output()
    m1.service.send(signal.SIGCONT)
    expect_no_loss(cluster, m1)


def test_registers_the_url_of_a_survivor_on_a_new_host(cluster: Cluster, ours: Path) -> None:
    m1, m2 = bootstrap(cluster, ours, 2)
    crash(m1, m2)
    moved = cluster.new_host(ours, cluster.copy_disk(m1.disk))
    recover(moved, "Start the server", "--yes")
    moved.start()
    lose_data(m2)
    m2.start_with(f"--join={moved.peer_url}")
    cluster.client.expect(m2)


def test_keeps_its_registered_url_if_the_advertised_one_is_outdated(
    cluster: Cluster, ours: Path
) -> None:
    m1, m2 = bootstrap(cluster, ours, 2)
    crash(m1, m2)
    m1.configure(INITIAL_ADVERTISE_PEER_URLS="http://127.0.0.1:1")
    recover(m1, "Start the server", "--yes")
    m1.start()
    expect_no_loss(cluster, m1)
    assert m1.peer_url in ctl(m1, "member", "list")


@pytest.mark.parametrize("is_running", [False, True])
def test_recovers_on_a_full_disk(cluster: Cluster, ours: Path, is_running: bool) -> None:
    hosts = [cluster.new_host(ours, cluster.new_disk(size_mib=300)) for _ in range(2)]
    m1, m2 = bootstrap_on(cluster, hosts)
    if not is_running:
        m1.stop()
    m1.disk.fill()
    m2.crash()
    if not is_running:
        recover_refuses(m1, "set --keep-copy=false", "--yes", "--keep-copy")
        assert not (m1.disk.data / "member/recovery-order").exists()
    recover(m1, "continues alone", "--yes")
    if not is_running:
        m1.start()
    cluster.client.expect(m1)


@pytest.mark.parametrize("free_mib", [16, 24, 32, 64])
def test_keeps_a_copy_only_if_it_can_run_beside_it(
    cluster: Cluster, ours: Path, free_mib: int
) -> None:
    hosts = [cluster.new_host(ours, cluster.new_disk(size_mib=300)) for _ in range(2)]
    m1, m2 = bootstrap_on(cluster, hosts)
    crash(m1, m2)
    m1.disk.fill()
    ballast = m1.disk.data / "ballast"
    os.truncate(ballast, ballast.stat().st_size - free_mib * 2**20)
    recover(m1, "Start the server", "--yes")
    assert any(m1.disk.data.glob("member/damaged/*/db")) == (free_mib >= 24)
    m1.start()
    cluster.client.expect(m1)
    if free_mib >= 24:
        time.sleep(3)  # The member measures its disk meanwhile.
        ctl(m1, "put", "0", "beside the copy")


def test_recovers_a_removed_member(cluster: Cluster, ours: Path) -> None:
    """m3 is removed in its absence, and m2 while it runs. Then m1 is lost."""
    m1, m2, m3 = bootstrap(cluster, ours, 3, JOIN=peer_urls(3), SHRINK_ON_STOP="true")
    id_of_m3 = cluster.member_id(m3)
    m3.crash()
    cluster.remove_member(m1, id_of_m3)
    cluster.client.write(m2)
    cluster.make_leader(m1)
    cluster.remove_member(m1, cluster.member_id(m2))
    m2.wait_for_exit()
    # This learner takes the place that m2 would need for its return.
    cluster.add_member(m1, cluster.new_host(ours), is_learner=True)
    m2.start()
    m2.wait_for_line("repair is waiting")
    m1.crash()
    recover(m2, "may be lost: the cluster has removed this member", "--yes")
    expect_no_loss(cluster, m2)
    consent(m3)
    m3.start()
    wait_for_voter_count(cluster, m2, 2)


@pytest.mark.parametrize("others", ["ours", "theirs"])
def test_leaves_a_living_quorum_alone(
    cluster: Cluster, ours: Path, others: str, request: pytest.FixtureRequest
) -> None:
    program = request.getfixturevalue(others)  # Go's members show no state.
    m1, m2, m3 = bootstrap(cluster, ours, 3)
    recover_refuses(m1, "reports no lost quorum", "--yes", "--timeout=3s")
    crash(m1, m2, m3)
    recover(m1, "Start the server", "--yes")
    m2.program = m3.program = program
    start(m2, m3)  # They were not lost after all.
    cluster.client.expect(m2)
    recover_refuses(m1, "a quorum is alive")
    m1.start()
    m1.wait_for_line("dropped the recovery order")
    expect_no_loss(cluster, m1)
    assert len(cluster.members(m1)) == 3


@pytest.mark.parametrize("others", ["ours", "theirs"])
def test_refuses_beside_another_cluster_on_the_urls_of_its_peers(
    cluster: Cluster, ours: Path, others: str, request: pytest.FixtureRequest
) -> None:
    m1, m2, m3 = bootstrap(cluster, ours, 3)
    lose_data(m2, m3)
    m2.program = request.getfixturevalue(others)
    cluster.bootstrap_on([m2])
    wait_for_survey(m1)
    recover_refuses(m1, "belongs to another cluster", "--yes")
    m1.crash()
    recover_refuses(m1, "belongs to another cluster", "--yes")
    m2.crash()
    recover(m1, "connection refused", "--yes")
    m2.start()
    cluster.client.revision(m2)
    m1.start()
    m1.wait_for_line("dropped the recovery order")


def test_says_how_to_withdraw_a_consent(cluster: Cluster, ours: Path) -> None:
    m1, m2 = bootstrap(cluster, ours, 2)
    crash(m1, m2)
    consent(m1)
    recover_refuses(m1, f"etcdutl rejoin {m1.data_dir} --cancel", "--yes")
    m1.run("etcdutl", "rejoin", m1.data_dir, "--cancel")
    recover(m1, "Start the server", "--yes")
    m1.start()
    expect_no_loss(cluster, m1)


def test_recovers_beside_a_damaged_survivor(cluster: Cluster, ours: Path) -> None:
    m1, m2, *lost = bootstrap(cluster, ours, 5)
    key = cluster.client.write(m1)
    cluster.client.expect(m2)
    wait_for_flush(cluster, m1)
    crash(*lost)
    rot(cluster, key, m1.disk.db)
    read = try_ctl(m1, "get", str(key), "--consistency=s")
    assert read.status != 0, "the damaged value is served"
    recover(m2, "continues alone", "--yes")
    assert not m1.count_lines(RESTARTING)


def test_lets_only_one_of_two_survivors_continue(cluster: Cluster, ours: Path) -> None:
    m1, m2, m3, m4, m5 = bootstrap(cluster, ours, 5)
    m1.crash()
    cluster.client.write(m2)
    cluster.client.expect(m3)
    crash(m3, m4, m5)

    def is_refused() -> bool:  # Until its election timeout, m2 still has a leader.
        outcome = try_to_recover(m1)
        return outcome.status != 0 and "newer log" in outcome.text

    eventually("recover names the newer log", is_refused)
    m2.crash()
    start(m2, m3)
    wait_for_survey(m2)
    wait_for_survey(m3)
    with ThreadPoolExecutor() as pool:
        outcomes = list(pool.map(try_to_recover, (m2, m3)))
    assert sum(outcome.status == 0 for outcome in outcomes) == 1, outcomes
    winner, loser = (m2, m3) if outcomes[0].status == 0 else (m3, m2)
    cluster.client.expect(winner)
    loser.wait_for_line(REMOVED)


def test_takes_back_members_with_join(cluster: Cluster, ours: Path) -> None:
    """m2 has lost its disk, and m3 was only down."""
    m1, m2, m3 = bootstrap(cluster, ours, 3, JOIN=peer_urls(3), REMOVE_ABSENT_AFTER="10m")
    crash(m2, m3)
    lose_data(m2)
    m2.start()
    assert "empty, no log" in recover(m1, "continues alone", "--yes")
    wait_for_voter_count(cluster, m1, 2)
    m3.start()
    expect_an_unconfirmed_removal(m3)
    consent(m3)
    m3.start_with("--repair=never")
    cluster.wait_for_voters(3)


@pytest.fixture
def archive_flag(cluster: Cluster) -> str:
    """The hosts of the scene get this archive."""
    cluster.settings["ARCHIVE_TO"] = f"{cluster.work}/archive"
    return f"--archive-to={cluster.work}/archive"


def wait_for_all_writers(host: Host) -> None:
    writers = host.disk.data / "member/archive.json"
    wait_for_file(host, writers.name)
    eventually("all three writers are known", lambda: writers.read_text().count('"live"') == 3)


def fall_behind_the_archive(cluster: Cluster, program: Path, *, flush: bool = False) -> list[Host]:
    """m1 stops, and the others archive one more key.

    With `flush`, m1 first writes key 2, which reaches both its db and the archive's log.
    """
    m1, m2, _ = hosts = bootstrap(cluster, program, 3)
    wait_for_all_writers(m1)
    wait_for_archive(cluster, 1)
    if flush:
        wait_for_archive(cluster, cluster.client.write(m1))
        wait_for_flush(cluster, m1)
    m1.crash()
    wait_for_archive(cluster, cluster.client.write(m2))
    return hosts


def test_takes_later_writes_from_the_archive(
    cluster: Cluster, ours: Path, archive_flag: str
) -> None:
    def cluster_id(host: Host) -> object:
        return cluster.client.call(host, "maintenance/status")["header"]["cluster_id"]

    m1, m2, m3 = fall_behind_the_archive(cluster, ours)
    before = cluster_id(m2)
    crash(m2, m3)
    recover_refuses(m1, "--archive-to, or add --ignore-archive", "--yes")
    recover_refuses(m1, "cannot be read", "--yes", f"--archive-to={cluster.work}/elsewhere")
    recover(m1, "may be lost", "--ignore-archive")
    m1.start()
    wait_for_survey(m1)
    recover(m1, "put     2", "--yes")
    wait_for_archive(cluster, cluster.client.write(m1))
    cluster.client.expect(m1)
    assert cluster_id(m1) == before


@pytest.mark.slow
@pytest.mark.usefixtures("archive_flag")
def test_takes_later_writes_that_were_archived_without_the_key(
    cluster: Cluster, ours: Path
) -> None:
    key = str(cluster.work / "key")
    subprocess.run(["age-keygen", "-o", key], check=True)
    m1, m2, m3 = hosts = [cluster.new_host(ours) for _ in range(3)]
    for host in (m1, m2):
        host.configure(ARCHIVE_KEY_FILE=key)
    bootstrap_on(cluster, hosts)
    newest = f"etcdutl archive get key --at newest --settings-from {m3.settings_file}"
    wait_for_all_writers(m1)
    m1.stop()
    for value in ("first", "encrypted"):  # The first value may reach only a base, and no log file.
        Shell(m2).retry(f"etcdctl put key {value}")
        Shell(m2).retry(f"{newest} --key-file={key}", value)
    m2.stop()
    m2.configure(ARCHIVE_TO=None, ARCHIVE_KEY_FILE=None)  # So m3 archives, without a key.
    for description in cluster.work.glob("archive/*/*/base/*/base.json.age"):
        description.unlink()  # No encrypted full copy is left that would stop m3.
    m2.start()
    for value in ("base", "plain"):
        Shell(m3).retry(f"etcdctl put key {value}")
        Shell(m3).retry(newest, value)
    crash(m2, m3)
    settings = f"--settings-from={m1.settings_file}"
    recover_refuses(m1, "--key-file=''", settings)
    m1.variables["ETCD_ARCHIVE_KEY_FILE"] = key
    recover(m1, "Not all keys can be listed", settings, "--key-file=")
    m1.start()
    wait_for_survey(m1)
    recover(m1, "continues alone", "--yes", "--key-file=")
    Shell(m1).retry("etcdctl get key", "plain")


def test_removes_the_fetched_db_of_a_replaced_request(
    cluster: Cluster, ours: Path, archive_flag: str
) -> None:
    m1, m2, m3 = fall_behind_the_archive(cluster, ours)
    crash(m2, m3)
    (empty := cluster.work / "empty").mkdir()
    recover_refuses(m1, "cannot be read", "--yes", f"--archive-to={empty}")
    os.chown(m1.disk.data / "member", NOBODY, NOBODY)
    recover(m1, "continue with the archive's database", "--yes", archive_flag)
    fetched = m1.disk.db.with_name("recovery.db")
    assert fetched.stat().st_uid == NOBODY
    recover(m1, "continues alone", "--yes", "--ignore-archive")
    assert not fetched.exists()
    m1.start()
    cluster.client.expect(m1, [1])
    assert ctl(m1, "get", "2") == ""


def contradict_the_archive(cluster: Cluster, program: Path) -> Host:
    """The survivor has another value than the majority had, and no peer is left to fence it."""
    m1, m2, m3 = fall_behind_the_archive(cluster, program, flush=True)
    crash(m2, m3)
    rot(cluster, 2, m1.disk.db)
    m1.run("etcdutl", "defrag", f"--data-dir={m1.data_dir}", "--checksums=warn")
    return m1


def suggested_restore(refusal: Outcome) -> str:
    assert refusal.status != 0, refusal.text
    [command] = [line for line in refusal.text.splitlines() if "etcdutl archive restore" in line]
    return command


def test_suggests_commands_that_restore_a_contradicting_archive(
    cluster: Cluster, ours: Path, archive_flag: str
) -> None:
    """The first restore asks for --accept-less, and prints the whole command again."""
    m1 = contradict_the_archive(cluster, ours)
    first = suggested_restore(m1.attempt("etcdutl", "recover", m1.data_dir, "--yes", archive_flag))
    second = suggested_restore(m1.attempt("bash", "-c", first))
    m1.run("bash", "-c", second)
    m1.start()
    expect_no_loss(cluster, m1)


@pytest.mark.parametrize("is_running", [False, True])
def test_keeps_data_that_the_archive_contradicts(
    cluster: Cluster, ours: Path, archive_flag: str, is_running: bool
) -> None:
    m1 = contradict_the_archive(cluster, ours)
    if is_running:
        m1.start()
        wait_for_survey(m1)
    for flags in ([archive_flag], [archive_flag, "--yes"]):
        recover_refuses(m1, "the archive contradicts this member's data", *flags)
        assert not list(m1.disk.data.rglob("recovery*"))
    recover(m1, "continues alone", "--yes", "--ignore-archive")
    if not is_running:
        m1.start()
    cluster.client.write(m1)
    own_value = "X" + cluster.client.acknowledged[2].value[1:]
    assert ctl(m1, "get", "--print-value-only", "2").strip() == own_value
    [copy] = m1.disk.data.glob("member/damaged/*/db")
    assert own_value.encode() in copy.read_bytes()


def test_keeps_a_db_that_the_compacted_archive_cannot_be_compared_with(
    cluster: Cluster, ours: Path, archive_flag: str
) -> None:
    m1, m2, m3 = fall_behind_the_archive(cluster, ours, flush=True)
    ctl(m2, "del", "2")
    ctl(m2, "compaction", "--physical", str(cluster.client.revision(m2)))
    wait_for_archive(cluster, last := cluster.client.write(m2))
    crash(m2, m3)
    rot(cluster, 2, m1.disk.db)
    m1.run("etcdutl", "defrag", f"--data-dir={m1.data_dir}", "--checksums=warn")
    recover(m1, "not all keys could be compared", "--yes", archive_flag)
    recover(m1, "not all keys could be compared", archive_flag)  # The request must survive this.
    m1.start()
    cluster.client.expect(m1, [last])
    [kept] = m1.disk.data.glob("member/damaged/*/*")
    assert ("X" + cluster.client.acknowledged[2].value[1:]).encode() in kept.read_bytes()


@pytest.mark.usefixtures("archive_flag")
def test_replaces_a_damaged_db_with_that_of_the_archive(cluster: Cluster, ours: Path) -> None:
    m1, m2, m3 = fall_behind_the_archive(cluster, ours, flush=True)
    crash(m2, m3)
    m1.start()
    wait_for_survey(m1)
    rot(cluster, 1, m1.disk.db)
    recover(m1, "continues alone", "--yes")
    cluster.client.expect(m1)
    assert list(m1.disk.data.glob("member/damaged/*/db"))


def test_mentions_later_writes_that_only_a_base_has(
    cluster: Cluster, ours: Path, archive_flag: str
) -> None:
    m1, m2, m3 = fall_behind_the_archive(cluster, ours)
    crash(m2, m3)
    shutil.rmtree(cluster.work / "archive")
    m2.start()
    m3.start()
    wait_for_archive(cluster, 2)
    crash(m2, m3)
    text = try_to_recover(m1, archive_flag).text
    assert "only in a base" in text and "no later keys" not in text, text


def test_names_a_restore_for_later_writes_of_an_unknown_writer(
    cluster: Cluster, ours: Path, archive_flag: str
) -> None:
    m1, m2, m3 = fall_behind_the_archive(cluster, ours)
    crash(m2, m3)
    (m1.disk.data / "member/archive.json").unlink()
    outcome = m1.attempt("etcdutl", "recover", m1.data_dir, "--yes", archive_flag)
    assert "put     2" in outcome.text, outcome.text
    m1.run("bash", "-c", suggested_restore(outcome))
    m1.start()
    expect_no_loss(cluster, m1)


def test_sees_an_earlier_recovery_in_the_archive(
    cluster: Cluster, ours: Path, archive_flag: str
) -> None:
    """Each of two members is in every quorum, so only the archive shows that m2 has continued."""
    m1, m2 = bootstrap(cluster, ours, 2)
    wait_for_archive(cluster, 1)
    m1.crash()
    recover(m2, "continues alone", "--yes")
    wait_for_archive(cluster, cluster.client.write(m2))
    m2.crash()
    text = try_to_recover(m1, archive_flag).text
    assert "reaches further" in text and "Nothing acknowledged is lost" not in text


@pytest.mark.parametrize("is_running", [False, True])
def test_continues_an_archive_that_ends_with_a_deletion(
    cluster: Cluster, ours: Path, archive_flag: str, is_running: bool
) -> None:
    m1, m2, m3 = bootstrap(cluster, ours, 3)
    wait_for_all_writers(m1)
    wait_for_archive(cluster, 1)
    ctl(m1, "del", "1")
    log = "etcdutl", "archive", "log", str(cluster.work / "archive"), "1"
    eventually("the deletion is archived", lambda: "delete" in m1.attempt(*log).stdout)
    crash(m2, m3, *([] if is_running else [m1]))
    recover(m1, "continues alone", "--yes", archive_flag)
    if not is_running:
        m1.start()
    wait_for_archive(cluster, cluster.client.write(m1))
    assert not m1.count_lines("the archive has another history")


def test_exceeds_the_revisions_of_an_archive_that_it_ignores(
    cluster: Cluster, ours: Path, archive_flag: str
) -> None:
    m1, m2 = bootstrap(cluster, ours, 2)
    wait_for_archive(cluster, 1)
    m1.crash()
    recover(m2, "continues alone", "--yes", f"--bump-revision={3 * 10**15}")
    wait_for_archive(cluster, cluster.client.write(m2))
    before = cluster.client.revision(m2)
    m2.crash()
    recover(m1, "Start the server", "--yes", "--ignore-archive", archive_flag)
    m1.start()
    assert cluster.client.revision(m1) > before > 3 * 10**15


def test_continues_the_archive_after_a_start_as_root(
    cluster: Cluster, ours: Path, archive_flag: str
) -> None:
    cluster.work.chmod(0o755)
    [host] = bootstrap(cluster, Path(shutil.copy(ours, cluster.work)), 1)
    wait_for_archive(cluster, 1)
    host.stop()
    host.run("chown", "-R", str(NOBODY), host.data_dir, cluster.work / "archive")
    os.chown(host.data_dir / "member/archive.json", 0, 0)  # Each start replaces this file.
    host.wrapper = as_user(NOBODY)
    host.start()
    wait_for_archive(cluster, cluster.client.write(host))


def test_sees_a_partition_in_a_growing_archive(
    cluster: Cluster, ours: Path, archive_flag: str
) -> None:
    """The command runs in a network of its own, so only the archive shows that the others work."""
    m1, m2, _ = fall_behind_the_archive(cluster, ours)
    cluster.client.keep_writing(m2, 0.02)
    command = "etcdutl", "recover", str(m1.data_dir), "--yes", archive_flag
    m1.refuses("the archive is growing", "unshare", "--net", *command)
