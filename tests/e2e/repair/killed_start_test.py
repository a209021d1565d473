"""Each kind of start is killed at each of its renames, links, removals and syncs in turn."""

from __future__ import annotations

import itertools
from collections.abc import Callable
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.disk import mount_tmpfs
from harness.host import Host
from harness.system import eventually

from e2e.repair.steps import lift_the_daily_limit, peer_urls, wait_for_archive, wait_for_flush

pytestmark = [pytest.mark.cluster(restarts=False), pytest.mark.slow]

CALLS = ("rename", "link", "unlink", "fsync", "fdatasync")
READY = "ready to serve client requests"


@pytest.fixture(params=[False, True], ids=["one-disk", "two-disks"])
def host(request: pytest.FixtureRequest, cluster: Cluster, ours: Path) -> Host:
    mount_tmpfs(cluster.work)
    cluster.settings.update(HEARTBEAT_INTERVAL="30", ELECTION_TIMEOUT="300")
    return cluster.new_host(ours, cluster.new_disk(has_wal_dir=request.param, size_mib=400))


def is_killed_at(host: Host, call: str, count: int) -> bool:
    """The main thread does the start, and strace follows no other."""
    calls = f"/^{call}(at2?)?$"
    inject = f"inject={calls}:signal=KILL:when={count}"
    host.wrapper = ["strace", "-D", "-qq", "-o", "/dev/null", "-e", f"trace={calls}", "-e", inject]
    host.log.write_text("")
    host.start()
    host.wrapper = []
    service = host.service
    eventually("it ends or serves", lambda: not service.is_running() or host.count_lines(READY))
    assert service.process and service.process.poll() in (None, -9), host.last_warnings()
    return not service.is_running()


def survives_each_kill(
    cluster: Cluster,
    host: Host,
    prepare: Callable[[], object],
    voters: int = 1,
    calls: tuple[str, ...] = CALLS,
) -> None:
    """`prepare` gives the stopped host the files with which that kind of start begins."""
    kills = 0
    for call in calls:
        for count in itertools.count(1):
            host.crash()
            prepare()
            was_killed = is_killed_at(host, call, count)
            print(f"{call} {count}: {'killed' if was_killed else 'not reached'}")
            host.start()
            cluster.client.expect(host)
            cluster.wait_for_voters(voters)
            if not was_killed:
                break
            kills += 1
    assert kills > 0


def run_and_stop(cluster: Cluster, host: Host, *flags: str) -> Callable[[], None]:
    """Writes some keys. Returns what puts the disk back to that state."""
    host.start_with(*flags)
    key = cluster.client.write_many(host, 5)[-1]
    host.run("etcdctl", "snapshot", "save", "saved.db")
    if flags:
        wait_for_archive(cluster, key)
    wait_for_flush(cluster, host)
    host.crash()
    image = cluster.copy_disk(host.disk)
    return lambda: host.disk.copy_from(image)


def lose_wal(host: Host) -> None:
    for segment in host.disk.segments():
        segment.unlink()


def test_bootstrap(cluster: Cluster, host: Host) -> None:
    survives_each_kill(cluster, host, host.disk.wipe)


def test_restart(cluster: Cluster, host: Host) -> None:
    survives_each_kill(cluster, host, run_and_stop(cluster, host))


def test_forced_new_cluster(cluster: Cluster, host: Host, ours: Path) -> None:
    _, other = cluster.bootstrap_on([host, cluster.new_host(ours)])
    put_back = run_and_stop(cluster, host)
    other.crash()
    host.flags = ["--force-new-cluster"]
    survives_each_kill(cluster, host, put_back)


def test_restore_from_a_snapshot(cluster: Cluster, host: Host) -> None:
    run_and_stop(cluster, host)
    host.configure(INITIAL_CLUSTER=f"{host.name}={host.peer_url}")
    host.flags = [f"--restore-from={host.root}/saved.db", f"--join={host.peer_url}"]
    survives_each_kill(cluster, host, host.disk.wipe)


def test_new_db_from_the_wal(cluster: Cluster, host: Host) -> None:
    host.configure(SNAPSHOT_COUNT="2")
    put_back = run_and_stop(cluster, host)

    def lose_the_db() -> None:
        put_back()
        host.disk.db.unlink()

    survives_each_kill(cluster, host, lose_the_db)


@pytest.mark.parametrize("call", CALLS)
def test_lossy_repair(cluster: Cluster, host: Host, call: str) -> None:
    """Each start waits three seconds for the archive, so the calls run side by side."""
    put_back = run_and_stop(cluster, host, f"--archive-to={cluster.work}/archive", "--repair=lossy")
    host.run("cp", "-a", cluster.work / "archive", cluster.work / "saved")

    def prepare() -> None:
        put_back()
        lose_wal(host)
        host.disk.db.unlink()
        host.run("sh", "-c", "cd .. && rm -r archive && cp -a saved archive")

    survives_each_kill(cluster, host, prepare, calls=(call,))


@pytest.mark.parametrize("lost", ["db", "wal", "disk"])
def test_repair_beside_a_quorum(cluster: Cluster, host: Host, ours: Path, lost: str) -> None:
    hosts = [host, cluster.new_host(ours), cluster.new_host(ours)]
    cluster.bootstrap_on(hosts, JOIN=peer_urls(3), SNAPSHOT_COUNT="2")
    cluster.client.write_many(host, 10)
    wait_for_flush(cluster, host)

    def prepare() -> None:
        lift_the_daily_limit(host)
        host.run("sh", "-c", "rm -rf disk/data/member/damaged disk/log/wal/damaged")
        {"db": host.disk.db.unlink, "wal": lambda: lose_wal(host), "disk": host.disk.wipe}[lost]()

    survives_each_kill(cluster, host, prepare, voters=3)
