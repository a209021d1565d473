"""The S3 server for the scenes of the archive."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing

import pytest
from harness.cluster import Cluster
from harness.disk import mount_tmpfs
from harness.witness import VERSITYGW, Bucket


@pytest.fixture
def bucket(cluster: Cluster) -> Iterator[Bucket]:
    """Its objects are on a file system of their own. Hosts reach it once m1 exists."""
    if not VERSITYGW.exists():
        pytest.skip("needs the S3 server from tests/compat/s3/build.sh")
    root = cluster.work / "s3"
    root.mkdir()
    mount_tmpfs(root)
    with closing(Bucket(root)) as made:
        yield made
