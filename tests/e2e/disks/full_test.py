"""Disks that fill, with history or with the files of another program."""

from __future__ import annotations

import json
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

import pytest
from harness import members
from harness.client import Json, encoded, request
from harness.cluster import Cluster
from harness.host import Host
from harness.metrics import monitor_page
from harness.system import NoAnswer, eventually

pytestmark = pytest.mark.cluster(restarts=False)

NO_SPACE = "database space exceeded"
FULL_DISKS = {"memberID": str(0xD15C), "alarm": "NOSPACE"}
HISTORY = "0"  # The client's own keys begin at 1.


@pytest.fixture(autouse=True, params=["tmpfs", pytest.param("btrfs", marks=pytest.mark.slow)])
def disk_kind(request: pytest.FixtureRequest, cluster: Cluster) -> None:
    cluster.disk_kind = request.param
    if request.param == "btrfs":
        request.getfixturevalue("btrfs")


def call(host: Host, path: str, body: Json) -> Json:
    status, text = request(members.connect(host, timeout_s=20), f"/v3/{path}", body)
    if status != 200:
        raise NoAnswer(text)
    answer: Json = json.loads(text)
    return answer


def put(host: Host, key: str = HISTORY, size: int = 500_000) -> None:
    call(host, "kv/put", {"key": encoded(key), "value": encoded("v" * size)})


def put_until_refused(host: Host, keys: int = 1, size: int = 500_000) -> int:
    for count in range(5000):
        try:
            put(host, str(-(count % keys)), size)
        except NoAnswer as error:
            assert NO_SPACE in str(error)
            return count
    raise AssertionError("the disk does not fill")


def alarms(cluster: Cluster, host: Host) -> list[Json]:
    return list(cluster.client.call(host, "maintenance/alarm").get("alarms", []))


def compact(cluster: Cluster, host: Host) -> None:
    call(host, "kv/compaction", {"revision": cluster.client.revision(host), "physical": True})


def start(cluster: Cluster, program: Path, *sizes_mib: int, **settings: str) -> list[Host]:
    hosts = [cluster.new_host(program, cluster.new_disk(size_mib=size)) for size in sizes_mib]
    return cluster.bootstrap_on(hosts, **settings)


def fill_until_the_alarm(cluster: Cluster, host: Host) -> None:
    def is_refused() -> bool:
        host.disk.fill()  # The other program also takes what the member frees.
        return alarms(cluster, host) == [FULL_DISKS]

    eventually("the alarm is up", is_refused)


def expect_no_exit(cluster: Cluster) -> None:
    for host in cluster.hosts:
        assert host.service.is_running(), host.last_warnings()


@pytest.mark.parametrize(
    ("sizes_mib", "writers"),
    [((100,), 1), ((300,), 1), ((150,), 32), ((150, 150, 150), 8), ((400, 120, 120), 4)],
    ids=str,
)
def test_raises_the_alarm_until_history_is_compacted(
    cluster: Cluster, ours: Path, sizes_mib: tuple[int, ...], writers: int
) -> None:
    m1, *_ = hosts = start(cluster, ours, *sizes_mib)
    cluster.make_leader(m1)
    cluster.client.write(m1)
    with ThreadPoolExecutor(writers) as pool:
        count = sum(pool.map(lambda n: put_until_refused(hosts[n % len(hosts)]), range(writers)))
    usable = 0.45 if cluster.disk_kind == "btrfs" else 0.6  # It keeps pages that were replaced.
    assert count * 500_000 > usable * min(sizes_mib) * 2**20, "the alarm came too early"
    time.sleep(2)
    assert alarms(cluster, m1) == [FULL_DISKS]
    for _ in range(100):  # Refused puts take no space.
        with pytest.raises(NoAnswer, match=NO_SPACE):
            put(m1)
    for host in hosts:
        cluster.client.expect(host)
    compact(cluster, m1)
    cluster.client.write(m1)
    cluster.wait_for_voters(len(hosts))
    expect_no_exit(cluster)


def test_compacts_scattered_records_on_a_full_disk(cluster: Cluster, ours: Path) -> None:
    """Each deleted record lies between two that stay, and these are copied."""
    (m1,) = start(cluster, ours, 200)
    with pytest.raises(NoAnswer, match=NO_SPACE):
        for count in range(5000):
            put(m1, HISTORY if count % 2 else f"-{count}", 100_000)
    compact(cluster, m1)
    cluster.client.write(m1)
    assert not m1.count_lines("waits for disk space")


def test_keeps_the_alarm_over_a_restart_and_go_opens_the_short_wal(
    cluster: Cluster, ours: Path, theirs: Path
) -> None:
    (m1,) = start(cluster, ours, 150)
    cluster.client.write(m1)
    put_until_refused(m1)
    m1.crash()
    m1.start()
    cluster.client.expect(m1)
    time.sleep(2)
    assert alarms(cluster, m1) == [FULL_DISKS]
    m1.crash()
    assert len(m1.disk.segments()) <= 2
    m1.disk.enlarge(m1.disk.data, 500)
    m1.program = theirs
    m1.start()
    cluster.client.expect(m1)
    assert not list(m1.disk.db.parent.glob("tmp.*"))
    m1.run("etcdctl", "alarm", "disarm")
    cluster.client.write(m1)


@pytest.mark.parametrize(("size_mib", "has_wal_dir"), [(70, False), (140, False), (70, True)])
def test_takes_all_writes_on_a_small_but_sufficient_disk(
    cluster: Cluster, ours: Path, size_mib: int, has_wal_dir: bool
) -> None:
    disk = cluster.new_disk(has_wal_dir=has_wal_dir, size_mib=size_mib)
    (m1,) = cluster.bootstrap_on([cluster.new_host(ours, disk)])
    for _ in range(8):
        for _ in range(50):
            put(m1)
        compact(cluster, m1)
    assert not m1.count_lines("the disk is full")


# A member cannot serve while its separate WAL volume is a full btrfs: each write needs free space
# on btrfs, and the WAL volume has no reserve file.
@pytest.mark.parametrize(
    ("disk_kind", "has_wal_dir"),
    [("tmpfs", False), ("tmpfs", True), pytest.param("btrfs", False, marks=pytest.mark.slow)],
    indirect=["disk_kind"],
)
@pytest.mark.parametrize("restarts", [False, True])
def test_serves_on_a_disk_that_another_program_fills(
    cluster: Cluster, ours: Path, has_wal_dir: bool, restarts: bool
) -> None:
    client = cluster.client
    disk = cluster.new_disk(has_wal_dir=has_wal_dir, size_mib=400)
    (m1,) = cluster.bootstrap_on([cluster.new_host(ours, disk)])
    client.write_many(m1, 10)
    put(m1)
    if restarts:
        m1.crash()
        disk.fill()
        m1.start()
    fill_until_the_alarm(cluster, m1)
    disk.fill()
    client.expect(m1)
    assert call(m1, "kv/deleterange", {"key": encoded(HISTORY)})["deleted"] == "1"
    compact(cluster, m1)
    disk.free()
    client.write(m1)
    expect_no_exit(cluster)


def test_loses_no_write_while_the_disk_of_the_wal_is_full(cluster: Cluster, ours: Path) -> None:
    disk = cluster.new_disk(has_wal_dir=True, size_mib=400)
    (m1,) = cluster.bootstrap_on([cluster.new_host(ours, disk)])
    cluster.client.write_many(m1, 10)
    for _ in range(3):
        disk.fill()
        m1.attempt("etcdctl", "put", HISTORY, "v", "--command-timeout=1s")
    disk.free()
    cluster.client.write_many(m1, 10)
    expect_no_exit(cluster)
    m1.crash()
    m1.start()
    cluster.client.expect(m1)


@pytest.mark.parametrize("is_of_go", [False, True])
def test_owns_the_space_of_sparse_files(
    cluster: Cluster, ours: Path, theirs: Path, is_of_go: bool
) -> None:
    """A copy has holes for the zeros of the WAL and the database."""
    (m1,) = start(cluster, theirs if is_of_go else ours, 400)
    cluster.client.write_many(m1, 10)
    call(m1, "kv/put", {"key": encoded(HISTORY), "value": encoded("\0" * 500_000)})
    compact(cluster, m1)  # The database has the value afterwards.
    m1.crash()
    image = cluster.new_disk()
    image.copy_from(m1.disk)
    m1.disk.copy_from(image)
    m1.program = ours
    m1.start()
    cluster.client.expect(m1)

    def has_holes(file: Path) -> bool:
        return file.stat().st_blocks * 512 < file.stat().st_size

    assert has_holes(image.db) and has_holes(image.segments()[-1])
    assert not has_holes(m1.disk.db) and not has_holes(m1.disk.segments()[-1])
    m1.disk.fill()
    with suppress(NoAnswer):  # The alarm may come first.
        put(m1)
    fill_until_the_alarm(cluster, m1)
    cluster.client.expect(m1)
    expect_no_exit(cluster)


def test_keeps_all_segments_if_told_so(cluster: Cluster, ours: Path) -> None:
    disk = cluster.new_disk(has_wal_dir=True, size_mib=100)
    disk.enlarge(disk.data, 400)
    (m1,) = cluster.bootstrap_on([cluster.new_host(ours, disk)], MAX_WALS="0")
    put_until_refused(m1)
    assert disk.segments()[0].name.startswith("0" * 16)
    disk.enlarge(disk.volumes[1], 400)
    cluster.client.write(m1)


def test_refuses_changes_of_members_that_need_a_full_one(cluster: Cluster, ours: Path) -> None:
    m1, m2, m3 = start(cluster, ours, 400, 400, 80)
    cluster.make_leader(m1)
    ids = [f"{int(cluster.member_id(host)):x}" for host in (m2, m3)]
    time.sleep(6)  # A connection counts after five seconds.
    for _ in range(200):
        put(m1)
    m3.wait_for_line("the disk is full")
    m1.refuses("unhealthy", "etcdctl", "member", "add", "m4", "--peer-urls=http://10.0.4.2:2380")
    m1.refuses("unhealthy", "etcdctl", "member", "remove", ids[0])
    m1.run("etcdctl", "member", "remove", ids[1])
    cluster.client.write(m1)


def test_raises_the_alarm_if_one_disk_is_full_and_one_member_is_down(
    cluster: Cluster, ours: Path
) -> None:
    m1, m2, _ = start(cluster, ours, 400, 400, 80)
    cluster.make_leader(m1)
    m2.crash()
    put_until_refused(m1)
    compact(cluster, m1)
    cluster.client.write(m1)


def test_pauses_between_snapshots_that_do_not_fit(cluster: Cluster, ours: Path) -> None:
    m1, _, m3 = start(
        cluster, ours, 400, 400, 80, SNAPSHOT_CATCHUP_ENTRIES="10", SNAPSHOT_COUNT="20"
    )
    cluster.make_leader(m1)
    for _ in range(240):
        put(m1)
    m3.wait_for_line("failed to save incoming database snapshot")
    before = m3.count_lines("receiving database snapshot")
    time.sleep(5)
    assert m3.count_lines("receiving database snapshot") - before <= 3


def test_spends_the_reserve_on_a_snapshot(cluster: Cluster, ours: Path) -> None:
    """The member's reserve has space for entries, but the leader has dropped them."""
    m1, _, m3 = start(
        cluster, ours, 400, 400, 400, SNAPSHOT_CATCHUP_ENTRIES="10", SNAPSHOT_COUNT="20"
    )
    cluster.make_leader(m1)
    for other in (1, 2):
        cluster.network.block_between(other, 3)
    cluster.client.write_many(m1, 100)
    m1.wait_for_line("saved snapshot to disk")
    for _ in range(10):  # The other program also takes what the member frees.
        m3.disk.fill()
        time.sleep(0.3)
    m3.wait_for_line("the disk is full")
    cluster.network.heal()
    cluster.wait_for_voters(3)
    assert m3.count_lines("received and saved database snapshot")
    expect_no_exit(cluster)


def test_lets_a_person_end_the_alarm_after_a_short_spike(cluster: Cluster, ours: Path) -> None:
    (m1,) = start(cluster, ours, 400)
    for _ in range(10):  # The other program also takes what the member frees.
        m1.disk.fill()
        time.sleep(0.5)
    eventually("the alarm is up", lambda: alarms(cluster, m1) == [FULL_DISKS])
    m1.disk.fill()
    m1.disk.enlarge(m1.disk.data, 438)  # Above the kept space, but not by 32 MiB.
    time.sleep(2)
    assert alarms(cluster, m1) == [FULL_DISKS]
    m1.run("etcdctl", "alarm", "disarm")
    time.sleep(2)
    assert alarms(cluster, m1) == []
    cluster.client.write(m1)


@pytest.mark.parametrize("leader", [1, 3])
@pytest.mark.parametrize("is_foreign", [False, True])
def test_writes_beside_one_full_disk(
    cluster: Cluster, ours: Path, leader: int, is_foreign: bool
) -> None:
    m1, _, m3 = hosts = start(
        cluster, ours, 600, 600, 400 if is_foreign else 160, SNAPSHOT_CATCHUP_ENTRIES="10",
        SNAPSHOT_COUNT="100",
    )  # fmt: skip
    cluster.make_leader(hosts[leader - 1])
    for count in range(240 if is_foreign else 380):
        if is_foreign and count % 20 == 0:
            m3.disk.fill()
        put(m1)
    assert not any(host.count_lines("raising the alarm") for host in hosts)
    assert call(m1, "maintenance/status", {})["leader"] != cluster.member_id(m3)
    eventually("m3 says why", lambda: "disk is full" in monitor_page(m3, "/readyz")[1])
    call(m3, "kv/range", {"key": encoded(HISTORY), "serializable": True})
    m3.disk.free()
    compact(cluster, m1)  # The leader's snapshot fits on the small disk then.
    cluster.client.write_many(m1, 200)
    cluster.wait_for_voters(3)
    expect_no_exit(cluster)


def test_ends_the_alarm_once_a_majority_has_space(cluster: Cluster, ours: Path) -> None:
    m1, m2, m3 = start(cluster, ours, 100, 100, 100)
    cluster.client.call(m1, "maintenance/alarm", {"action": "ACTIVATE", "alarm": "NOSPACE"})
    for host in (m2, m3):
        host.disk.fill()
    eventually("both alarms are up", lambda: FULL_DISKS in alarms(cluster, m1))
    m3.crash()
    m2.disk.free()
    eventually("a person's alarm stays", lambda: alarms(cluster, m1) == [{"alarm": "NOSPACE"}])


@pytest.mark.parametrize("quota", ["16000000", "0"])
def test_compacts_at_once_when_space_is_short(cluster: Cluster, ours: Path, quota: str) -> None:
    (m1,) = start(
        cluster, ours, 100, QUOTA_BACKEND_BYTES=quota, AUTO_COMPACTION_MODE="revision",
        AUTO_COMPACTION_RETENTION="5",
    )  # fmt: skip
    value = {"key": encoded(HISTORY), "value": encoded("v" * 500_000)}
    for _ in range(200 if quota == "0" else 60):
        cluster.client.call(m1, "kv/put", value)
    cluster.client.read(m1, cluster.client.revision(m1) - 5)


def test_continues_the_retention_after_restarts(cluster: Cluster, ours: Path) -> None:
    (m1,) = cluster.bootstrap(ours, AUTO_COMPACTION_RETENTION="6s")
    cluster.client.write_many(m1, 2)
    begun = time.monotonic()
    while not m1.count_lines("completed auto periodic compaction\",\"revision\":3"):
        assert time.monotonic() - begun < 60
        m1.crash()
        m1.start()
        time.sleep(2.5)
    assert time.monotonic() - begun >= 6
