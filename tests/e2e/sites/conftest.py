"""The fixtures that start a pair."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.witness import VERSITYGW, Bucket, Directory

from e2e.sites.pair import SLOW, Pair, start_pair


@pytest.fixture
def pair(cluster: Cluster, ours: Path) -> Pair:
    return start_pair(cluster, ours, Directory(cluster.work / "witness"))


@pytest.fixture(params=["directory", pytest.param("bucket", marks=SLOW)])
def any_pair(cluster: Cluster, ours: Path, request: pytest.FixtureRequest) -> Iterator[Pair]:
    if request.param == "directory":
        yield request.getfixturevalue("pair")
        return
    if not VERSITYGW.exists():
        pytest.skip("needs the S3 server from tests/compat/s3/build.sh")
    with closing(Bucket(cluster.work / "s3")) as bucket:
        yield start_pair(cluster, ours, bucket)
