"""The memory and disk space that the archive's tools take beside a member."""

from __future__ import annotations

import base64
import random
import re
import shutil
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from e2e.repair.steps import wait_for_archive
from harness.client import encoded
from harness.cluster import Cluster
from harness.shell import Shell
from harness.system import eventually


@pytest.mark.parametrize("kind", ["compressible", "random"])
def test_reads_a_large_delta_in_little_memory(cluster: Cluster, ours: Path, kind: str) -> None:
    archive, draw = cluster.work / "archive", random.Random(1)
    [host] = cluster.bootstrap(ours, ARCHIVE_TO=str(archive))
    sh, limited = Shell(host), f"prlimit --data={32 << 20} etcdutl archive"

    def restart_with(target: Path) -> None:
        host.stop()
        host.configure(ARCHIVE_TO=str(target))
        host.start()

    def follow() -> None:
        wait_for_archive(cluster, cluster.client.write(host))
        with sh.background(f"{limited} follow {archive} --copy copy") as follower:
            follower.wait_for("follows the archive")

    follow()
    # After an outage of the storage, a single delta has all changes.
    restart_with(host.settings_file / "not-a-directory")
    for _ in range(80):
        value = draw.randbytes(2**19) if kind == "random" else b"v" * 2**19
        put = {"key": encoded("0"), "value": base64.b64encode(value).decode()}
        cluster.client.call(host, "kv/put", put)
    restart_with(archive)
    follow()
    assert len(list(archive.glob("*/*/base/*"))) == 1
    sh(f"{limited} check {archive}")
    sh(f"{limited} restore {archive} --to 70 --data-dir restored --name default")


@pytest.mark.slow
def test_writes_a_large_delta_in_little_memory(cluster: Cluster, ours: Path) -> None:
    archive = cluster.work / "archive"
    [host] = cluster.bootstrap(ours, ARCHIVE_TO=str(archive), SNAPSHOT_COUNT="10")
    wait_for_archive(cluster, cluster.client.write(host))
    host.stop()
    away = archive.rename(cluster.work / "away")
    archive.touch()
    host.start()
    for _ in range(120):
        cluster.client.call(host, "kv/put", {"key": encoded("0"), "value": encoded("v" * 2**19)})
    # The restart frees the memory of the puts.
    host.stop()
    host.start()
    assert host.service.process
    status, private_kib = Path(f"/proc/{host.service.process.pid}/status"), []
    key = cluster.client.write(host)
    archive.unlink()
    away.rename(archive)
    with ThreadPoolExecutor() as pool:
        caught_up = pool.submit(wait_for_archive, cluster, key)
        while not caught_up.done():
            private_kib.append(int(re.findall(r"RssAnon:\s+(\d+)", status.read_text())[0]))
            time.sleep(0.002)
        caught_up.result()
    assert len(list(archive.glob("*/*/base/*"))) == 1
    assert max(private_kib) - private_kib[0] < 32 << 10


def test_pauses_a_standing_copy_before_the_disk_alarm(cluster: Cluster, ours: Path) -> None:
    archive = cluster.work / "archive"
    host = cluster.new_host(ours, cluster.new_disk(size_mib=128))
    cluster.bootstrap_on([host], ARCHIVE_TO=str(archive))
    sh, volume = Shell(host), host.disk.data
    wait_for_archive(cluster, cluster.client.write(host))
    host.wait_for_line("keeping the WAL short")

    def leave_28_mib() -> None:
        sh(f"fallocate -l {shutil.disk_usage(volume).free - (28 << 20)} {volume}/other")

    leave_28_mib()
    copy = f"{archive} --copy {volume}/copy"
    with sh.background(f"etcdutl archive follow {copy} --interval 100ms") as follower:
        follower.wait_for("the standing copy is paused")
        (volume / "other").unlink()
        follower.wait_for("follows the archive until")
        leave_28_mib()
        wait_for_archive(cluster, cluster.client.write(host))
        eventually("the copy pauses again", lambda: follower.output().count("is paused") == 2)
        sh(f"etcdutl archive restore {copy} --data-dir {volume}/new --wal-dir wal --name default")
    assert not host.count_lines("the disk is full")
