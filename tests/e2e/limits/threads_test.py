"""A member on a large host that allows it few threads."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.system import as_user

pytestmark = pytest.mark.cluster(restarts=False)

USER = 47114  # It must have no other processes.


def test_names_a_remedy_that_works_under_a_limit_of_threads(cluster: Cluster, ours: Path) -> None:
    cluster.work.chmod(0o755)
    host = cluster.new_host(Path(shutil.copy(ours, cluster.work)))
    try:
        shutil.chown(host.disk.data, USER, USER)
    except OSError:
        pytest.skip("needs root")
    host.wrapper, host.cores = ["prlimit", "--nproc=32", *as_user(USER)], "64"
    host.configure(MEMORY_BUDGET="4Gi")
    host.start()
    host.exits_with("GOMAXPROCS=2")
    host.cores = "2"
    cluster.bootstrap_on([host])
