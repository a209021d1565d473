"""Restores in place, with --settings-from: the members, the replaced data, and life afterwards."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.host import Host
from harness.shell import Shell
from harness.system import eventually


def on(host: Host, line: str) -> str:
    return f"etcdutl {line} --settings-from {host.settings_file}"


def bootstrap(cluster: Cluster, ours: Path, count: int = 1, **settings: str) -> list[Host]:
    cluster.settings["ARCHIVE_TO"] = str(cluster.work / "archive")
    hosts = cluster.bootstrap(*[ours] * count, **settings)
    put(hosts[0], "first")
    return hosts


def put(host: Host, key: str) -> None:
    """Returns when the archive has the key."""
    Shell(host).retry(f"etcdctl put {key} value")
    Shell(host).retry(on(host, f"archive get {key} --at newest"))


def printed_command(refusal: str) -> str:
    return refusal.rstrip().splitlines()[-1]


def restore_all(hosts: list[Host], line: str) -> None:
    for host in hosts:
        host.stop()
    [said] = {re.findall("New cluster .*", Shell(host)(on(host, line)))[0] for host in hosts}
    assert said.endswith(",".join(f"{host.name}={host.peer_url}" for host in hosts))
    for host in hosts:
        host.start()
    for host in hosts:
        Shell(host).retry("etcdctl member list -w json --hex", said.split()[2])


@pytest.mark.sample
def test_restores_the_present_members_to_an_earlier_time(cluster: Cluster, ours: Path) -> None:
    m1, m2, m3 = bootstrap(cluster, ours, 3)
    snapshot = cluster.work / "old.db"
    Shell(m1)(f"etcdctl snapshot save {snapshot}")
    m3.stop()
    Shell(m1).retry("etcdctl member remove m3")
    m4 = cluster.new_host(ours)
    m4.configure(JOIN=f"{m1.peer_url},{m2.peer_url}", INITIAL_CLUSTER_STATE="existing")
    m4.start()
    Shell(m1).retry("etcdctl member list", f"{m4.client_url}, false")
    put(m4, "second")
    m1.crash()
    m1.disk.wipe()
    restore_all([m1, m2, m4], "archive restore --to 2")
    assert Shell(m4)("etcdctl get '' --prefix --keys-only").split() == ["first"]

    for host in (m1, m2, m4):
        host.stop()
    line = f"snapshot restore {snapshot} --bump-revision 3000000000 --mark-compacted"
    members = ",".join(f"{host.name}={host.peer_url}" for host in (m1, m2, m4))
    for host in (m1, m4):
        Shell(host).refuses(on(host, line), f"--initial-cluster {members} ")
    restore_all([m1, m2, m4], f"{line} --initial-cluster {members}")
    put(m4, "third")


def test_needs_no_choice_after_restores_in_a_row(cluster: Cluster, ours: Path) -> None:
    [host] = bootstrap(cluster, ours)
    sh = Shell(host)
    for turn in range(3):
        put(host, f"mistake{turn}")
        restore_all([host], "archive restore --to 2")
    put(host, "last")
    host.stop()
    host.disk.wipe()
    host.start_with("--restore-from=archive", f"--join={host.peer_url}")
    sh.retry("etcdctl get '' --prefix --keys-only", "first\n\nlast")
    assert "mistake" not in sh("etcdctl get '' --prefix --keys-only")
    put(host, "archived")
    assert "needs a choice" not in sh(on(host, "archive check"))


@pytest.mark.parametrize("founder_archive", ["archive", "elsewhere"])
def test_needs_no_choice_if_a_later_member_begins_a_history(
    cluster: Cluster, ours: Path, founder_archive: str
) -> None:
    """That member writes the restored cluster's first chain, or is restored from other URLs."""
    [founder] = bootstrap(cluster, ours)
    put(founder, "mistake")
    line = f"archive restore {cluster.work}/archive --to 2"
    founder.configure(ARCHIVE_TO=str(cluster.work / founder_archive))
    restore_all([founder], line)
    joiner = cluster.new_host(ours)
    joiner.configure(JOIN=founder.peer_url, INITIAL_CLUSTER_STATE="existing")
    joiner.start()
    Shell(founder).retry("etcdctl member list", f"{joiner.client_url}, false")
    cluster.make_leader(joiner)
    put(joiner, "second")
    joiner.stop()
    founder.stop()
    restore_all([joiner], f"{line} --initial-cluster {joiner.name}={joiner.peer_url}")
    put(joiner, "third")


@pytest.mark.parametrize("change", ["put late value", "role add late"])
def test_refuses_to_call_an_older_state_the_newest(
    cluster: Cluster, ours: Path, change: str
) -> None:
    [host] = bootstrap(cluster, ours)
    sh = Shell(host)
    host.stop()
    host.configure(ARCHIVE_TO=None)
    host.start()
    sh.retry(f"etcdctl {change}")
    host.crash()  # Only the WAL has the change.
    line = on(host, f"archive restore {cluster.work}/archive")
    sh.refuses(f"{line} --to 2100-01-01T00:00:00Z", "ends before that")
    refusal = sh.refuses(line, "but this member's data")
    assert not list(host.disk.data.glob("before-*"))
    sh(f"{line} --to 2")
    sh.refuses(line, "but this member's data")
    sh.exits(0, printed_command(refusal), "Warning: this is not the state")


def write_and_set_back(cluster: Cluster, host: Host) -> None:
    host.stop()
    earlier = cluster.copy_disk(host.disk)
    host.start()
    for key in "abc":
        put(host, key)
    host.stop()
    host.disk.copy_from(earlier)


@pytest.mark.parametrize("end", [Host.stop, Host.crash], ids=["in-the-db", "in-the-wal"])
@pytest.mark.parametrize("change", [None, "put a other", "put a value; etcdctl del a"])
def test_notices_writes_on_a_disk_that_was_set_back(
    cluster: Cluster, ours: Path, change: str | None, end: Callable[[Host], None]
) -> None:
    [host] = bootstrap(cluster, ours)
    sh = Shell(host)
    write_and_set_back(cluster, host)
    host.configure(ARCHIVE_TO=None)
    host.start()
    cluster.client.revision(host)
    sh(f"etcdctl {change or 'put a value'}")  # Without a change, it repeats the archived write.
    end(host)
    line = on(host, f"archive restore {cluster.work}/archive")
    if change is None:
        assert "Warning" not in sh.exits(0, line, "Restored revision 5").text
        return
    refusal = sh.refuses(line, "but this member's data has another write at revision")
    assert not list(host.disk.data.glob("before-*"))
    sh.exits(0, printed_command(refusal), "Warning: this is not the state")


def test_replaces_an_archived_history_without_a_refusal(cluster: Cluster, ours: Path) -> None:
    [host] = bootstrap(cluster, ours)
    sh = Shell(host)
    write_and_set_back(cluster, host)
    host.start()
    cluster.client.revision(host)
    sh("etcdctl put other value")
    sh.retry(on(host, "archive log"), "other")
    host.stop()
    choices = sh.refuses(on(host, "archive restore"), "choose one")
    older, _ = re.findall(r"--history \w+", choices)
    sh.exits(0, on(host, f"archive restore {older}"), "Restored revision 5")


@pytest.mark.sample
def test_refuses_to_lower_the_revision(cluster: Cluster, ours: Path) -> None:
    [host] = bootstrap(cluster, ours)
    sh = Shell(host)
    sh("etcdctl snapshot save old.db")
    host.configure(ARCHIVE_TO=None)
    restore_all([host], "snapshot restore old.db --bump-revision 7000000000 --mark-compacted")
    for line in (
        "snapshot restore old.db",
        "snapshot restore old.db --bump-revision 3000000000 --mark-compacted",
        f"archive restore {cluster.work}/archive --to 2",
    ):
        before = cluster.client.revision(host)
        host.stop()
        sh(printed_command(sh.refuses(on(host, line), f"is at revision {before},")))
        host.start()
        assert cluster.client.revision(host) > before


def test_recovers_a_restored_cluster_that_has_no_archive(cluster: Cluster, ours: Path) -> None:
    hosts = cluster.bootstrap(ours, ours, ours)
    Shell(hosts[0])("etcdctl snapshot save old.db")
    restore_all(hosts, f"snapshot restore {hosts[0].root}/old.db")
    for host in reversed(hosts):
        host.stop()
    hosts[0].run("etcdutl", "recover", hosts[0].data_dir)


def test_asks_the_archive_for_the_revision_of_a_lost_disk(cluster: Cluster, ours: Path) -> None:
    [host] = bootstrap(cluster, ours)
    Shell(host)("etcdctl snapshot save old.db")
    put(host, "second")
    host.stop()
    host.disk.wipe()
    Shell(host).refuses(on(host, "snapshot restore old.db"), "is at revision 3,")


def test_restores_a_snapshot_after_the_loss_of_disk_and_archive(
    cluster: Cluster, ours: Path
) -> None:
    [host] = cluster.bootstrap(ours)
    sh = Shell(host)
    sh("etcdctl put first value; etcdctl snapshot save old.db")
    host.stop()
    host.disk.wipe()
    host.configure(ARCHIVE_TO=str(cluster.work / "lost"))
    sh.exits(0, on(host, "snapshot restore old.db"), "Warning: the archive cannot be compared")
    host.start()
    sh.retry("etcdctl get first", "value")


def test_restores_the_state_before_a_damaged_log_file(cluster: Cluster, ours: Path) -> None:
    [host] = bootstrap(cluster, ours)
    sh = Shell(host)
    for key in ("second", "third"):
        put(host, key)
    host.stop()
    for file in cluster.work.glob(f"archive/*/*/log/*-*-{4:016}-*"):  # They end at revision 4.
        file.write_bytes(b"damaged")
    sh.refuses(on(host, "archive restore"), "Warning: the old data cannot be compared")
    assert not list(host.disk.data.glob("before-*"))
    host.disk.wipe()  # Now only the damaged file could name the last members.
    restore_all([host], "archive restore --to 3")
    assert sh("etcdctl get '' --prefix --keys-only").split() == ["first", "second"]


def test_names_one_state_for_the_other_hosts(cluster: Cluster, ours: Path) -> None:
    """A relative time differs on each host, and only this host's data shows an idle cluster."""
    [host] = bootstrap(cluster, ours)
    sh = Shell(host)
    line = f"archive restore --initial-cluster m1={host.peer_url},m2=http://127.0.0.1:1"
    ago = f"etcdutl {line} {cluster.work}/archive --name m1 --data-dir new --to '1s ago'"
    cluster.client.keep_writing(host, 0.1)
    sh.retry(f"{ago} --accept-less >advice")
    assert re.search(r"On the other hosts use --to \d{4}-\S+Z --accept-less", sh("cat advice"))
    cluster.client.close()
    put(host, "last")
    host.stop()
    sh.exits(0, on(host, f"{line} --to $(date -Ins)"), "On the other hosts use --to newest")


def test_does_not_take_a_drill_for_the_newest_state(cluster: Cluster, ours: Path) -> None:
    [host] = bootstrap(cluster, ours)
    put(host, "second")
    host.stop()
    for target in ("newest", "2"):
        spare = cluster.new_host(ours)
        restore_all([spare], f"archive restore --to {target}")
        Shell(spare).retry("etcdctl put drill value")
        spare.wait_for_line("stored a copy")
        spare.stop()
        Shell(host).refuses(on(host, "archive restore"), "choose one")


@pytest.mark.parametrize("damaged", ["nothing", "database", "WAL"])
def test_takes_an_unrelated_cluster_only_by_its_id(
    cluster: Cluster, ours: Path, damaged: str
) -> None:
    [production] = bootstrap(cluster, ours)
    staging = cluster.new_host(ours)
    staging.start()
    Shell(staging).retry("etcdctl put a 1 && etcdctl put a 2")
    Shell(staging).retry(on(staging, "archive get a --at 3"))
    production.stop()
    if damaged == "database":
        production.disk.db.write_bytes(b"damaged" * 9999)
    elif damaged == "WAL":
        with next(production.disk.wal.glob("*.wal")).open("r+b") as segment:
            segment.seek(segment.read(65536).index(b"peerURLs"))
            segment.write(b"X")
    line = f"archive restore --to 3 --initial-cluster {production.name}={production.peer_url}"
    refusal = Shell(production).refuses(on(production, line), "is unrelated to this member's data")
    [other] = re.findall(r"belongs to cluster (\w+)", refusal)
    assert f"\n  --cluster {other} " in refusal
    assert ("the old WAL cannot be used" in refusal) == (damaged == "WAL")
    restore_all([production], f"{line} --cluster {other}")


def test_warns_of_an_archive_that_lacks_the_members_cluster(cluster: Cluster, ours: Path) -> None:
    [production] = bootstrap(cluster, ours)
    staging, other = cluster.new_host(ours), cluster.work / "other"
    staging.configure(ARCHIVE_TO=str(other))
    staging.start()
    put(staging, "debug")
    production.stop()
    members = f"--initial-cluster {production.name}={production.peer_url}"
    sh, line = Shell(production), on(production, f"archive restore --to 2 {members}")
    assert "Warning" not in sh.exits(0, line).text
    sh.exits(0, f"{line} {other}", "which has no history in this archive")


def test_puts_back_keys_of_an_unrelated_cluster_only_by_its_id(
    cluster: Cluster, ours: Path
) -> None:
    [staging] = bootstrap(cluster, ours)
    Shell(staging)("etcdctl put first staging")
    Shell(staging).retry(on(staging, "archive get first --at 3"))
    staging.stop()
    production = cluster.new_host(ours)
    production.start()
    production.wait_for_line("stored a copy")
    sh = Shell(production)
    sh("etcdctl put first value")
    line = f"archive put-back {cluster.work}/archive first --at 3 --write --overwrite"
    for command in (on(production, line), f"etcdutl {line}"):
        refusal = sh.refuses(command, "is unrelated to the target")
    assert sh("etcdctl get first --print-value-only") == "value"
    [other] = re.findall(r"belongs to cluster (\w+)", refusal)
    sh(on(production, f"{line} --cluster {other}"))
    assert sh("etcdctl get first --print-value-only") == "staging"


@pytest.mark.parametrize("is_in_place", [False, True])
def test_puts_back_keys_from_before_a_restore(
    cluster: Cluster, ours: Path, is_in_place: bool
) -> None:
    [host] = bootstrap(cluster, ours)
    put(host, "second")
    host.stop()
    sh, line = Shell(host), f"archive restore {cluster.work}/archive --to 2"
    if is_in_place:
        sh(on(host, line))
    else:
        sh(f"etcdutl {line} --data-dir new --initial-cluster {host.name}={host.peer_url}")
        host.configure(DATA_DIR=f"{host.root}/new/{host.name}")
    host.start()
    sh.retry(on(host, "archive put-back second --at 3 --write"), "Keys put back: 1")


def test_warns_of_a_restore_that_the_server_would_not_use(cluster: Cluster, ours: Path) -> None:
    [host] = bootstrap(cluster, ours)
    sh = Shell(host)
    line = f"ETCD_DATA_DIR=used/ etcdutl archive restore {cluster.work}/archive --name default"
    sh.exits(0, f"{line} --data-dir unused", "does NOT get the restored data")
    assert "Warning" not in sh.exits(0, f"{line} --data-dir used").text


def test_reads_and_restores_the_times_of_an_idle_cluster(cluster: Cluster, ours: Path) -> None:
    [host] = bootstrap(cluster, ours)
    sh = Shell(host)
    assert sh(on(host, "archive get first --print-value-only --at $(date -Ins)")) == "value"
    time = sh("date -Ins")
    restore_all([host], f"archive restore --to {time}")


def test_removes_only_a_history_that_is_not_written(cluster: Cluster, ours: Path) -> None:
    [host] = bootstrap(cluster, ours)
    sh = Shell(host)
    restore_all([host], "archive restore")

    def histories() -> dict[bool, str]:
        spans = json.loads(sh(on(host, "archive list -w json")))
        return {span["live"]: span["history"] for span in spans}

    eventually("the new history is stored", lambda: len(histories()) == 2)
    ids = histories()
    refusal = sh.refuses(on(host, f"archive remove --write --history {ids[True]}"), "running")
    assert re.search(f"{ids[False]} .*replaced.*\n.*{ids[True]} .*live", refusal)
    sh(on(host, f"archive remove --write --history {ids[False]}"))
    assert list(histories().values()) == [ids[True]]


def test_prints_json_and_keeps_names_on_one_line(cluster: Cluster, ours: Path) -> None:
    [host] = bootstrap(cluster, ours)
    sh = Shell(host)
    host.run("etcdctl", "put", "/a\nb\u202e", "value")
    put(host, "last")
    sh("etcdctl del /a --prefix")
    assert sh(on(host, "archive log /a --to 4")).split("  put     ")[1] == r"/a\nb\u202e"
    assert json.loads(sh(on(host, "archive log /a --to 4 -w json")))["revision"] == 3
    assert json.loads(sh(on(host, "archive get last --at 4 -w json")))["value"] == "dmFsdWU="
    assert json.loads(sh(on(host, "archive check -w json")))["ok"]
    sh(f"cp -a {cluster.work}/archive copy")
    assert "last" in sh(on(host, "archive log copy"))
    assert json.loads(sh(on(host, "archive put-back /a --at 4 --write -w json")))["written"] == 1
    assert sh("etcdctl ls /").count("\n") == 0
    assert sh("etcdctl ls / -w json").isascii()
    host.stop()
    assert json.loads(sh(on(host, "archive restore --to 2 -w json")))["replacedRevision"] == 6
