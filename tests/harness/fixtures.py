"""The pytest plugin of the harness: the programs under test, and a cluster for each scene."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness.cluster import GO_ETCD, Cluster


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--bin", default="build/release/bin", help="directory of the programs")


@pytest.fixture
def ours(request: pytest.FixtureRequest) -> Path:
    return Path(request.config.getoption("--bin")).resolve() / "etcd"


@pytest.fixture
def theirs() -> Path:
    if not GO_ETCD.exists():
        pytest.skip("needs Go's etcd from tests/compat/build.sh")
    return GO_ETCD


@pytest.fixture
def cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """No hosts yet. `@pytest.mark.cluster(...)` gives the keyword arguments of Cluster."""
    marker = request.node.get_closest_marker("cluster")
    with tempfile.TemporaryDirectory() as work:
        made = Cluster(Path(work), **(marker.kwargs if marker else {}))
        yield made
        for host in made.hosts:  # pytest shows this only if the scene has failed.
            print(*host.last_warnings(), sep="\n")
        made.close()


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "cluster: the keyword arguments of the fixture's Cluster")
    config.addinivalue_line("markers", "slow: only `./dev test all` runs it")
    os.environ["PATH"] = f"{Path(config.getoption('--bin')).resolve()}:{os.environ['PATH']}"
