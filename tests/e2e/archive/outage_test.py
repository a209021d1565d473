"""The storage of the archive fails for a while. Clients notice nothing, and nothing is missing."""

from __future__ import annotations

import re
import threading
import time
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from harness import members
from harness.callers import FunctionCaller
from harness.cluster import Cluster
from harness.delay import delayed
from harness.disk import LoopDisk
from harness.host import Host
from harness.metrics import metrics_of
from harness.shell import Shell
from harness.system import eventually
from harness.witness import KEYS, S3_PORT, Bucket

pytestmark = pytest.mark.cluster(restarts=False)

OUTAGE_S = 15  # Longer than a member holds changes back.
# Large buffered writes leave space for small files, so small synced writes follow.
FILL = """for flags in 'bs=64k oflag=append' 'bs=1k oflag=append,sync'; do
  (dd if=/dev/zero of={0}/ballast conv=notrunc $flags 2>&1 || true) | grep 'No space left'; done"""
# The commands that begin and end each outage of a disk, and the reason in the log.
DISK_OUTAGES = {
    "frozen": ("fsfreeze -f {0}", "fsfreeze -u {0}", "the storage is too slow"),
    "full": (FILL, "rm {0}/ballast", "no space left on device"),
    "gone": ("umount --lazy {0}", "mount -o loop {0}.image {0}", "is not mounted|no such file"),
    "read-only": ("mount -o remount,ro {0}", "mount -o remount,rw {0}", "read-only file system"),
    "immutable": ("chattr -R +i {0}", "chattr -R -i {0}", "operation not permitted"),
}


@contextmanager
def between(host: Host, begin: str, end: str) -> Iterator[None]:
    """A command is retried, since it can meet a file that the server is writing."""
    Shell(host).retry(begin)
    try:
        yield
    finally:
        Shell(host).retry(end)


class HangsUp(BaseHTTPRequestHandler):
    def read_request(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))

    do_GET = do_PUT = do_DELETE = read_request


@contextmanager
def hanging_up(bucket: Bucket) -> Iterator[None]:
    """As a proxy does whose S3 server is down."""
    with bucket.killed(), ThreadingHTTPServer(("", S3_PORT), HangsUp) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        yield
        proxy.shutdown()


def archive_warnings(host: Host) -> list[str]:
    return [line for line in host.log_lines() if "archive" in line and '"level":"warn"' in line]


def endure(cluster: Cluster, outage: AbstractContextManager[None], reason: str | None) -> None:
    """The log must have one warning with the reason, or none. A put times out after two seconds."""
    client, [host] = cluster.client, cluster.hosts
    known = len(archive_warnings(host))
    writer = FunctionCaller(lambda _: client.write(host, client.call_once), pause_s=0.04)

    def wait_for_archive() -> None:
        owed = set(map(str, client.acknowledged.copy()))
        log = "etcdutl", "archive", "log", host.settings()["ARCHIVE_TO"]
        eventually("all keys are archived", lambda: owed <= set(logged(host.attempt(*log).stdout)))

    try:
        writer.wait_for_calls()
        wait_for_archive()
        with outage:
            time.sleep(OUTAGE_S)
            behind_s = metrics_of(host)["etcdpp_archive_behind_seconds"]
        wait_for_archive()
    finally:
        writer.close()
        writer.wait_until_idle()
    assert not writer.failures()
    warnings = archive_warnings(host)[known:]
    assert len(warnings) == (reason is not None), warnings
    if reason:
        assert re.search(reason, warnings[0]) and behind_s >= OUTAGE_S / 2, (warnings, behind_s)


def logged(output: str) -> list[str]:
    return re.findall(r" put +(\d+)", output)


@pytest.mark.usefixtures("loop_devices")
@pytest.mark.parametrize(
    "names", [["gone"], pytest.param([*DISK_OUTAGES], marks=pytest.mark.slow)], ids=["gone", "all"]
)
def test_outlasts_outages_of_a_disk(cluster: Cluster, ours: Path, names: list[str]) -> None:
    disk = LoopDisk(cluster.work / "loop", size="256M").root
    [host] = cluster.bootstrap(ours, ARCHIVE_TO=str(disk / "archive"))
    host.wait_for_line("stored a copy")
    for begin, end, reason in map(DISK_OUTAGES.__getitem__, names):
        endure(cluster, between(host, begin.format(disk), end.format(disk)), reason)


@pytest.mark.slow
def test_outlasts_outages_of_s3(cluster: Cluster, ours: Path, bucket: Bucket) -> None:
    host, file, root = cluster.new_host(ours), cluster.work / "credentials", cluster.work / "s3"
    access, secret = KEYS.values()
    file.write_text(f"[default]\naws_access_key_id = {access}\naws_secret_access_key = {secret}\n")
    host.wrapper = ["env", f"AWS_SHARED_CREDENTIALS_FILE={file}"]
    host.variables |= KEYS
    cluster.bootstrap_on([host], ARCHIVE_TO=bucket.location)
    host.wait_for_line("stored a copy")

    endure(cluster, delayed(2, f"iif lo ipproto tcp sport {S3_PORT}"), None)
    endure(cluster, bucket.killed(), "connection refused")
    endure(cluster, hanging_up(bucket), "unexpected EOF")
    fill = f"mount -o remount,size=32m {root}; {FILL.format(root)}"
    endure(cluster, between(host, fill, f"rm {root}/ballast"), "the storage is full")
    edits = f"sed -i s/{secret}/wrong/ {file}", f"sed -i s/wrong/{secret}/ {file}"
    endure(cluster, between(host, *edits), "the secret key does not belong")

    bucket.stop()
    cluster.client.write(host)
    time.sleep(1)
    members.stop(host, timeout_s=10)
