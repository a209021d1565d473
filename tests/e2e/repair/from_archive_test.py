"""Tests that a single member repairs itself from its archive or its WAL.

RUNS=100 repeats the loss of the db under load that often.
"""

from __future__ import annotations

import os
import random
import shutil
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.host import Host
from harness.system import run

from e2e.repair.steps import (
    FINISHED,
    RESTARTING,
    ctl,
    expect_authentication,
    is_compacted,
    lift_the_daily_limit,
    lose_data,
    restore,
    rot,
    try_ctl,
    wait_for_archive,
    wait_for_flush,
    wait_for_writes,
)

pytestmark = pytest.mark.cluster(restarts=False)

RUNS = int(os.environ.get("RUNS", "2"))
WRITE_PAUSE_S = 0.02


@pytest.fixture
def host(cluster: Cluster, ours: Path) -> Host:
    cluster.settings.update(ARCHIVE_TO=f"{cluster.work}/archive", SNAPSHOT_COUNT="7")
    return cluster.new_host(ours)


def start_without_the_archive(host: Host, other: str | None = None) -> None:
    """Later starts have the archive again."""
    archive = host.settings()["ARCHIVE_TO"]
    host.configure(ARCHIVE_TO=other)
    host.start()
    host.configure(ARCHIVE_TO=archive)


def restore_a_snapshot(cluster: Cluster, host: Host) -> int:
    """The WAL of a restored member cannot rebuild the db. Returns the snapshot's only key."""
    start_without_the_archive(host)
    key = cluster.client.write(host)
    ctl(host, "snapshot", "save", "snapshot")
    restore(cluster, host, host.root / "snapshot", 1)
    return key


def write_a_lonely_key(cluster: Cluster, host: Host) -> int:
    """Later writes do not touch the page of this key."""
    key = cluster.client.write(host)
    for _ in range(6):
        ctl(host, "put", "0", "0" * 20000)
    wait_for_flush(cluster, host)
    return key


@pytest.mark.cluster(auto_tls=True, restarts=False)
@pytest.mark.time_limit(600 + 30 * RUNS)
def test_loses_nothing_with_a_sound_wal_tls_users_and_encryption(
    cluster: Cluster, host: Host
) -> None:
    """After a kill under load, the archive ends before the WAL, and often before its snapshot."""
    client = cluster.client

    def ids() -> tuple[str, str]:
        header = client.call(host, "maintenance/status")["header"]
        return header["cluster_id"], header["member_id"]

    first = restore_a_snapshot(cluster, host)
    key_file = host.variables["ETCD_ARCHIVE_KEY_FILE"] = f"{host.root}/key"
    host.run("age-keygen", "-o", key_file)
    host.configure(ARCHIVE_KEY_FILE=key_file)
    host.start()
    wait_for_archive(cluster, first)
    client.enable_users(host)
    ids_before = ids()
    client.keep_writing(host, WRITE_PAUSE_S)
    for turn in range(1, RUNS + 1):
        client.write(host)
        compacted = client.revision(host)
        client.call(host, "kv/compaction", {"revision": compacted}, done="has been compacted")
        wait_for_writes(cluster, random.randrange(10, 30))
        host.crash()
        if turn % 2:
            host.disk.db.unlink()
        else:
            os.truncate(host.disk.db, 9000)
        lift_the_daily_limit(host)
        host.start()
        client.expect(host)
        assert host.count_lines("rebuilt the database from the archive") == turn
        assert is_compacted(cluster, host, compacted - 1)
    assert ids() == ids_before
    expect_authentication(host)


def test_rejects_the_archive_of_a_twin(cluster: Cluster, host: Host) -> None:
    restore_a_snapshot(cluster, host)
    original = cluster.copy_disk(host.disk)
    host.start()
    wait_for_archive(cluster, cluster.client.write(host))
    host.crash()
    host.mount(original)
    start_without_the_archive(host, other=f"{cluster.work}/other")
    cluster.client.write_many(host, 20)
    host.crash()
    host.disk.db.unlink()
    host.start()
    host.exits_with("names no writer of the archive")


def test_needs_repair_lossy_for_a_lost_wal(cluster: Cluster, host: Host) -> None:
    client = cluster.client
    host.start_with("--repair=lossy")
    wait_for_archive(cluster, client.write(host))
    host.crash()
    shutil.rmtree(host.disk.wal)
    host.start_with()
    host.wait_for_exit()
    host.start_with("--repair=lossy")
    client.expect(host)
    assert client.revision(host) == 2_000_000_000
    assert (host.disk.data / "before-repair/snap/db").exists()
    wait_for_archive(cluster, client.write(host))
    lose_data(host)
    host.start()
    client.expect(host)


def test_keeps_a_sound_db_that_is_newer_than_the_archive(cluster: Cluster, host: Host) -> None:
    host.start()
    wait_for_archive(cluster, cluster.client.write(host))
    host.crash()
    start_without_the_archive(host)
    cluster.client.write(host)
    wait_for_flush(cluster, host)
    host.crash()
    wal = host.disk.wal.rename(host.disk.root / "wal")
    host.start_with("--repair=lossy")
    host.exits_with("sound and newer than the archive")
    wal.rename(host.disk.wal)
    host.start()
    cluster.client.expect(host)


@pytest.mark.parametrize("source", ["WAL", "archive"])
@pytest.mark.sample
def test_rebuilds_the_db_while_it_runs(cluster: Cluster, host: Host, source: str) -> None:
    if source == "WAL":
        host.configure(ARCHIVE_TO=None)
    else:
        restore_a_snapshot(cluster, host)
    host.start()
    key = write_a_lonely_key(cluster, host)
    cluster.client.keep_writing(host, WRITE_PAUSE_S)
    wait_for_writes(cluster, 20)
    if source == "archive":
        wait_for_archive(cluster, key)
    rot(cluster, key, host.disk.db)
    try_ctl(host, "get", str(key))  # The scrub may have met the damage already.
    host.wait_for_line(f'"source":"{source}"')
    cluster.client.expect(host)


def test_keeps_serving_without_a_source(cluster: Cluster, host: Host) -> None:
    first = restore_a_snapshot(cluster, host)
    host.configure(SNAPSHOT_COUNT=None)
    host.start()
    key = write_a_lonely_key(cluster, host)
    wait_for_archive(cluster, first)
    run("mount", "-t", "tmpfs", "-o", "ro", "none", cluster.work / "archive")
    rot(cluster, key, host.disk.db)
    assert try_ctl(host, "get", str(key)).status != 0, "the damaged value is served"
    host.wait_for_line("repair is waiting")
    ctl(host, "put", "later", "value")
    assert not host.count_lines(RESTARTING)
    run("umount", "--lazy", cluster.work / "archive")
    host.wait_for_line(FINISHED)


def test_rejects_the_archive_of_a_running_cluster(cluster: Cluster, host: Host, ours: Path) -> None:
    stranger, namesake = cluster.new_host(ours), cluster.new_host(ours)
    host.start()
    wait_for_archive(cluster, cluster.client.write(host))
    stranger.start_with("--repair=lossy")
    stranger.exits_with("not to this member alone")
    cluster.client.keep_writing(host, WRITE_PAUSE_S)
    namesake.configure(NAME=host.name)
    namesake.start_with("--repair=lossy")
    namesake.exits_with("still growing")
