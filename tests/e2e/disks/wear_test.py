"""How old the database file may be. `./dev bench --only wear` has the bytes that this saves."""

from __future__ import annotations

from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.metrics import metrics_of
from harness.shell import Shell
from harness.system import eventually

COMMITS = "etcd_disk_backend_commit_duration_seconds_count"

pytestmark = pytest.mark.cluster(restarts=False)


@pytest.mark.sample
def test_commits_a_trickle_rarely_and_after_its_end(cluster: Cluster, ours: Path) -> None:
    [host] = cluster.bootstrap(ours)
    before = metrics_of(host)[COMMITS]
    Shell(host)("for n in $(seq 20); do etcdctl put key value-$n; sleep 0.15; done")
    assert metrics_of(host)[COMMITS] - before < 10
    eventually("the file has the last write", lambda: b"value-20" in host.disk.db.read_bytes())


def test_warns_of_a_restore_from_the_database_of_a_member(cluster: Cluster, ours: Path) -> None:
    [host] = cluster.bootstrap(ours)
    Shell(host)("etcdctl snapshot save saved.db")
    host.crash()
    restore = "etcdutl snapshot restore --skip-hash-check --data-dir $(mktemp -dp .) {} 2>&1"
    assert "may lack the last ten seconds" in Shell(host)(restore.format(host.disk.db))
    assert "may lack" not in Shell(host)(restore.format("saved.db"))
