"""The pytest plugin of the harness: the programs under test, and a cluster for each scene."""

from __future__ import annotations

import os
import signal
import subprocess
import tempfile
import threading
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from harness.cluster import GO_ETCD, Cluster
from harness.disk import LoopDisk, mount_tmpfs

TIME_LIMIT_S = 600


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
def older() -> Callable[[str], Path]:
    """Finds the server of an older release by its version."""

    def find(version: str) -> Path:
        program = GO_ETCD.with_name(f"etcd-{version}")
        if not program.exists():
            pytest.skip(f"needs etcd {version} from tests/compat/build-older.sh")
        return program

    return find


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


@pytest.fixture
def loop_devices(cluster: Cluster) -> None:
    """Prepares the cluster's directory for images."""
    if subprocess.run(["losetup", "--find"], check=False, capture_output=True).returncode != 0:
        pytest.skip("needs a loop device")
    mount_tmpfs(cluster.work)


@pytest.fixture
def btrfs(loop_devices: None) -> None:
    subprocess.run("modprobe btrfs", shell=True, check=False, capture_output=True)
    if "btrfs" not in Path("/proc/filesystems").read_text():
        pytest.skip("needs a kernel with btrfs")


@pytest.fixture
def loop_disk(cluster: Cluster, loop_devices: None) -> LoopDisk:
    return LoopDisk(cluster.work / "loop")


def limit_time(item: pytest.Item) -> Iterator[None]:
    """Fails a scene that hangs. The traceback shows where it waits."""
    if threading.current_thread() is not threading.main_thread():
        yield  # With -vv, xdist may use another thread, which cannot handle signals.
        return
    marker = item.get_closest_marker("time_limit")
    limit_s = marker.args[0] if marker else TIME_LIMIT_S
    signal.signal(signal.SIGALRM, lambda *_: pytest.fail(f"exceeded its time limit of {limit_s} s"))
    signal.setitimer(signal.ITIMER_REAL, limit_s)
    yield
    signal.setitimer(signal.ITIMER_REAL, 0)


pytest_runtest_setup = pytest.hookimpl(hookwrapper=True)(limit_time)
pytest_runtest_call = pytest_runtest_teardown = pytest_runtest_setup


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "cluster: the keyword arguments of the fixture's Cluster")
    config.addinivalue_line("markers", "slow: `./dev test release` runs it, but CI does not")
    config.addinivalue_line("markers", "sample: `./dev test` runs it, without Go and without root")
    config.addinivalue_line("markers", f"time_limit(seconds): replaces the {TIME_LIMIT_S} s")
    os.environ["PATH"] = f"{Path(config.getoption('--bin')).resolve()}:{os.environ['PATH']}"
