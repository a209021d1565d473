"""How old the database file may be. `./dev bench --only wear` has the bytes that it costs."""

from __future__ import annotations

from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.shell import Shell

pytestmark = pytest.mark.cluster(restarts=False)


@pytest.mark.sample
def test_copied_database_has_all_but_the_last_writes(cluster: Cluster, ours: Path) -> None:
    [host] = cluster.bootstrap(ours)
    sh = Shell(host)
    sh("for n in $(seq 20); do etcdctl put key-$n value; sleep 0.15; done")
    host.crash()
    sh(f"cp {host.disk.db} copy.db")
    assert int(sh("etcdutl snapshot status copy.db -w json | jq .totalKey")) >= 10
