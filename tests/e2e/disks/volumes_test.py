"""Volumes on which the reported free space is not what a member can write."""

from __future__ import annotations

import shutil
import time
from pathlib import Path

import pytest
from harness.client import encoded
from harness.cluster import Cluster
from harness.disk import LoopDisk
from harness.host import Host
from harness.metrics import metrics_of
from harness.shell import Shell
from harness.system import NoAnswer, as_user, eventually, run

pytestmark = pytest.mark.cluster(restarts=False)

MIB = 2**20
NOBODY = 65534
NO_SPACE = "database space exceeded"
FREE_BYTES = 'etcdpp_volume_free_bytes{volume="data"}'


def fill_with_keys(cluster: Cluster, host: Host) -> int:
    """Each Txn puts six keys below each of ten prefixes. Returns the bytes of all values."""
    value = encoded("v" * 16_000)
    for count in range(1000):
        keys = [encoded(f"0/{n // 6}/{count}/{n}") for n in range(60)]
        puts = [{"request_put": {"key": key, "value": value}} for key in keys]
        try:
            cluster.client.call_once(host, "kv/txn", {"success": puts})
        except NoAnswer as error:
            assert NO_SPACE in str(error)
            return count * 60 * 16_000
    raise AssertionError("the disk does not fill")


def delete_in_portions(cluster: Cluster, host: Host, prefixes: range) -> None:
    for prefix in prefixes:
        host.run("etcdctl", "del", "--prefix", f"0/{prefix}/", "--command-timeout=30s")
        revision = str(cluster.client.revision(host))
        host.run("etcdctl", "compaction", "--physical", revision, "--command-timeout=30s")


def limit_btrfs(disk: LoopDisk, mib: int) -> None:
    run("btrfs", "quota", "enable", disk.root)
    run("btrfs", "quota", "rescan", "-w", disk.root)
    run("btrfs", "qgroup", "limit", f"{mib}M", disk.root)


@pytest.mark.usefixtures("btrfs")
@pytest.mark.parametrize("has_quota", [False, True])
def test_recovers_from_a_full_btrfs_by_deletions(
    cluster: Cluster, ours: Path, has_quota: bool
) -> None:
    """The remaining keys lie between the deleted ones, so pages must move to give space back."""
    disk = LoopDisk(cluster.work / "loop", "mkfs.btrfs", "4G" if has_quota else "400M")
    if has_quota:
        limit_btrfs(disk, 300)
    (m1,) = cluster.bootstrap_on([cluster.new_host(ours, disk)])
    assert fill_with_keys(cluster, m1) > 150 * MIB, "the alarm came too early"
    eventually("the metric shows the limit", lambda: metrics_of(m1)[FREE_BYTES] < 100 * MIB)
    delete_in_portions(cluster, m1, range(7))
    cluster.client.write(m1)
    assert m1.service.is_running()


@pytest.mark.usefixtures("btrfs")
def test_follows_a_quota_over_a_restart_and_when_it_is_raised(cluster: Cluster, ours: Path) -> None:
    disk = LoopDisk(cluster.work / "loop", "mkfs.btrfs", "4G")
    limit_btrfs(disk, 200)
    (m1,) = cluster.bootstrap_on([cluster.new_host(ours, disk)])
    keys = fill_with_keys(cluster, m1) // 16_000
    m1.crash()
    m1.start()
    everything = {"key": "AA==", "range_end": "AA==", "count_only": True}
    assert int(cluster.client.call(m1, "kv/range", everything)["count"]) >= keys
    limit_btrfs(disk, 1000)
    cluster.client.write(m1)
    assert m1.service.is_running()


@pytest.mark.parametrize("user", [0, NOBODY])
@pytest.mark.usefixtures("loop_devices")
def test_uses_the_blocks_of_root_only_if_it_gets_them(
    cluster: Cluster, ours: Path, user: int
) -> None:
    loop_disk = LoopDisk(cluster.work / "loop", "mkfs.ext4 -m 30")
    host = cluster.new_host(Path(shutil.copy(ours, cluster.work)), loop_disk)
    shutil.chown(loop_disk.data, user, user)
    host.wrapper = as_user(user)
    cluster.bootstrap_on([host])
    for number in range(3):  # The member frees space meanwhile.
        size = shutil.disk_usage(loop_disk.root).free + 4096
        Shell(host)(f"fallocate -l {size} {loop_disk.root}/other{number}")
        time.sleep(1)
    if user == 0:
        cluster.client.write_many(host, 10)
        assert not host.count_lines("the disk is full")
        eventually("the metric has them", lambda: metrics_of(host)[FREE_BYTES] > 200 * MIB)
    else:
        host.wait_for_line("raising the alarm NOSPACE")
