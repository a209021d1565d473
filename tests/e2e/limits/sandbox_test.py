"""Members under a unit that was written for Go's etcd, and refuses more calls than ours."""

from __future__ import annotations

import re
import shutil
import time
from pathlib import Path

import pytest
from harness import sandbox
from harness.cluster import Cluster
from harness.disk import LoopDisk
from harness.page_cache import page_out
from harness.shell import Shell
from harness.system import as_user

pytestmark = pytest.mark.cluster(restarts=False)

NOBODY = 65534
OPTIONAL = ["fadvise64", "getrusage", "memfd_create", "mincore", "setpriority", "sync_file_range"]
REFUSED = "the sandbox refuses an optional system call"
IMPORT = """seq -f '{"key":"k%g","value":"'$(printf %04000d 0)'"}' 1000 | etcdctl import"""


@pytest.mark.parametrize("refused", [[], ["mincore"], OPTIONAL], ids=len)
def test_works_without_the_optional_calls_and_names_each_once(
    cluster: Cluster, ours: Path, loop_disk: LoopDisk, refused: list[str]
) -> None:
    host = cluster.new_host(ours, loop_disk)
    host.sandbox = sandbox.command(*refused)
    cluster.bootstrap_on([host], ARCHIVE_TO=str(cluster.work / "archive"), INDEX_FILE="always")
    sh = Shell(host)
    sh(f"{IMPORT}; etcdctl user add hashed:password; etcdctl snapshot save flushed.db")
    assert host.service.process
    page_out(host.service.process.pid, host.disk.db)
    sh("etcdctl get k1; sleep 0.3; etcdctl get --prefix k; etcdctl del --prefix k1 --prev-kv")
    sh(f"etcdctl compaction --physical {cluster.client.revision(host)}; etcdctl defrag")
    cluster.client.write(host)
    assert re.findall(f'{REFUSED}.*?"call":"(.*?)"', host.log.read_text()) == refused


def test_asks_nothing_about_pages_for_warm_reads_and_events(cluster: Cluster, ours: Path) -> None:
    """Only the event loops count. The test retries, since any major fault makes them ask."""
    host = cluster.new_host(ours)
    calls = "mincore,getrusage"
    host.wrapper = f"strace -D -f -Y -qq --seccomp-bpf -e trace={calls} -o calls".split()
    cluster.bootstrap_on([host])
    sh = Shell(host)
    sh(f"{IMPORT}; etcdctl snapshot save flushed.db")

    def calls_of_loops() -> int:
        return (host.root / "calls").read_text().count("<io-")

    for _ in range(4):
        before = calls_of_loops()
        with sh.background("etcdctl watch --prefix k --prev-kv --rev 2"):
            sh("for n in $(seq 20); do etcdctl get k$n; etcdctl put k$n new --prev-kv; done")
            sh("etcdctl get --prefix k")
        if calls_of_loops() == before:
            assert "getrusage" in (host.root / "calls").read_text()
            return
        time.sleep(11)
    raise AssertionError("the loops keep asking")


def test_names_the_remedy_for_a_read_only_directory(cluster: Cluster, ours: Path) -> None:
    host = cluster.new_host(ours)
    protect = 'mount -o bind,ro disk disk && exec "$0" "$@"'
    host.wrapper = ["unshare", "--mount", "sh", "-c", protect]
    host.start()
    host.exits_with("ReadWritePaths=")


def test_names_the_cause_if_it_may_not_enter_its_directory(cluster: Cluster, ours: Path) -> None:
    cluster.work.chmod(0o755)
    host = cluster.new_host(Path(shutil.copy(ours, cluster.work)))
    host.data_dir.mkdir(exist_ok=True)
    host.data_dir.chmod(0o700)
    host.wrapper = as_user(NOBODY)
    host.start()
    host.exits_with("permission denied")
