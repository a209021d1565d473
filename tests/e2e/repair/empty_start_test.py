"""An empty member reads its archive before it begins a cluster."""

from __future__ import annotations

from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.host import Host, initial_cluster
from harness.system import eventually

from e2e.repair.steps import ctl, lose_data, peer_urls, start, wait_for_archive

pytestmark = pytest.mark.cluster(restarts=False)

HAS_DATA = "the archive has its cluster's data"
IS_DONE = "the requested restore has been done before"


@pytest.fixture(autouse=True)
def archive(cluster: Cluster) -> Path:
    cluster.settings["ARCHIVE_TO"] = str(cluster.work / "archive")
    return cluster.work / "archive"


def write(cluster: Cluster, host: Host) -> int:
    key = cluster.client.write(host)
    wait_for_archive(cluster, key)
    return key


def lose_and_start(host: Host, *flags: str) -> None:
    lose_data(host)
    host.start_with(*flags)


def expect_a_wait(host: Host, *texts: str) -> None:
    for text in texts:
        host.wait_for_line(text)
    assert host.service.is_running() and not host.disk.segments()


@pytest.mark.parametrize("joins", [False, True])
@pytest.mark.parametrize("count", [1, 3])
def test_does_not_bootstrap_beside_its_archive(
    cluster: Cluster, ours: Path, count: int, joins: bool
) -> None:
    hosts = cluster.bootstrap(*[ours] * count, **{"JOIN": peer_urls(count)} if joins else {})
    write(cluster, hosts[0])
    lose_data(*hosts)
    start(*hosts)
    for host in hosts:
        expect_a_wait(host, HAS_DATA, "etcdutl archive restore", "--initial-cluster-token")
    for host in hosts:
        host.stop()
    cluster.bootstrap_on(hosts, INITIAL_CLUSTER_TOKEN="afresh")
    assert not cluster.client.read(hosts[0])


def test_does_not_bootstrap_beside_a_restore_of_its_cluster(
    cluster: Cluster, ours: Path, archive: Path
) -> None:
    [host] = cluster.bootstrap(ours, JOIN=peer_urls(1))
    write(cluster, host)
    [original] = archive.iterdir()
    lose_and_start(host, "--restore-from=archive")
    write(cluster, host)
    original.rename(cluster.work / "removed")
    lose_and_start(host)
    expect_a_wait(host, HAS_DATA)
    host.stop()
    host.start_with("--require-empty-archive", "--initial-cluster-token=other")
    host.exits_with("the archive has the data of an earlier cluster")


@pytest.mark.parametrize("flags", [(), ("--join",), ("--join", "--require-empty-archive")], ids=len)
def test_joins_founders_that_have_archived_already(
    cluster: Cluster, ours: Path, flags: tuple[str, ...]
) -> None:
    m1, m2, m3 = hosts = [cluster.new_host(ours) for _ in range(3)]
    for host in hosts:
        host.configure(INITIAL_CLUSTER=initial_cluster("http", (1, 2, 3)))
    start(m1, m2)
    write(cluster, m1)
    m3.start_with(*(flag.replace("--join", f"--join={peer_urls(3)}") for flag in flags))
    cluster.wait_for_voters(3)


@pytest.mark.parametrize("flag", ["--repair=safe", "--repair=lossy", "--require-empty-archive"])
def test_waits_while_the_storage_is_down(
    cluster: Cluster, ours: Path, archive: Path, flag: str
) -> None:
    archive.symlink_to(archive)
    host = cluster.new_host(ours)
    host.configure(INITIAL_CLUSTER=initial_cluster("http", [1]), JOIN=peer_urls(1))
    host.start_with(flag)
    expect_a_wait(host, "cannot read the archive")
    archive.unlink()
    write(cluster, host)


@pytest.mark.parametrize("source", ["revision", "snapshot"])
def test_does_not_repeat_a_restore_that_has_later_writes(
    cluster: Cluster, ours: Path, archive: Path, source: str
) -> None:
    [host] = cluster.bootstrap(ours, JOIN=peer_urls(1))
    client, first = cluster.client, write(cluster, host)
    ctl(host, "snapshot", "save", "saved.db")
    request = ["--restore-from=saved.db"]
    if source == "revision":
        request = ["--restore-from=archive", f"--restore-to={client.revision(host)}"]
    write(cluster, host)

    def restore(*flags: str) -> set[int]:
        lose_and_start(host, *flags)
        client.revision(host)  # This waits until the member serves.
        return set(client.read(host))

    assert restore(*request) == {first}
    eventually("it archives", lambda: len({*archive.glob("*/*/base/*/base.json")}) == 2)
    assert restore(*request) == {first}, "no write has followed the first restore"
    later = write(cluster, host)
    lose_and_start(host, *request)
    expect_a_wait(host, IS_DONE, "to get the newest state", "To repeat the request")
    for _ in range(2):
        assert restore("--restore-from=archive") >= {first, later}
        later = write(cluster, host)
    assert restore(*request, "--initial-cluster-token=again") == {first}
