"""A cluster of the last release of etcd++ is upgraded under load, and goes back."""

from __future__ import annotations

import json
from contextlib import closing
from pathlib import Path

import pytest
from e2e.repair.steps import ctl, wait_for_archive, wait_for_writes
from e2e.sites.pair import start_pair
from harness.callers import GoCaller
from harness.cluster import GO_ETCD, Cluster
from harness.host import Host
from harness.witness import Directory

LAST_RELEASE = GO_ETCD.parents[1] / "last-release/etcd"

pytestmark = [
    pytest.mark.slow,
    pytest.mark.cluster(tls=True, restarts=False),
    pytest.mark.usefixtures("theirs"),
    pytest.mark.skipif(
        not LAST_RELEASE.exists(), reason="needs the programs from tests/robustness/drill/build-last-release"
    ),
]


def test_upgrades_and_goes_back_under_load(cluster: Cluster, ours: Path) -> None:
    client, archive = cluster.client, f"{cluster.work}/archive"
    hosts = cluster.bootstrap(*[LAST_RELEASE] * 3, ARCHIVE_TO=archive, SNAPSHOT_COUNT="100")
    for host in hosts:
        client.keep_writing(host, 0.02)
    with closing(GoCaller(cluster, [host.client_url for host in hosts], "-1")) as caller:
        caller.wait_for_calls()
        for program in (ours, LAST_RELEASE):
            for host in hosts:
                host.stop()
                wait_for_writes(cluster, 50)
                host.program = program
                host.start()
                client.expect(host)
                cluster.make_leader(host)  # Each release leads members of the other release.
                wait_for_writes(cluster, 100)
            wait_for_archive(cluster, client.write(hosts[0]))
        assert not caller.stream_faults()
        print(f"{len(caller.failures())} of {len(caller.calls())} calls of Go's client failed")
    expect_equal_data(cluster)


def test_upgrades_a_pair_and_goes_back_under_load(cluster: Cluster, ours: Path) -> None:
    pair = start_pair(cluster, LAST_RELEASE, Directory(cluster.work / "witness"))
    client, hosts = cluster.client, [pair.leader, pair.follower]
    for host in hosts:
        client.keep_writing(host, 0.02)

    def expect_alone(survivor: Host) -> None:
        pair.wait_for(survivor, "alone")
        wait_for_writes(cluster, 50)
        client.expect(survivor)

    def bring_back(host: Host, program: Path) -> None:
        host.program = program
        host.start()
        pair.wait_until_paired()
        client.expect(host)

    with closing(GoCaller(cluster, [host.client_url for host in hosts], "-1")) as caller:
        caller.wait_for_calls()
        for program in (ours, LAST_RELEASE):
            hosts[0].stop()
            expect_alone(hosts[1])
            bring_back(hosts[0], program)
            for lost, survivor in (hosts[::-1], hosts):  # Each release takes over from the other.
                cluster.make_leader(lost)
                lost.crash()
                expect_alone(survivor)
                bring_back(lost, lost.program)
            hosts[1].stop()
            expect_alone(hosts[0])
            bring_back(hosts[1], program)
        assert not caller.stream_faults()
        print(f"{len(caller.failures())} of {len(caller.calls())} calls of Go's client failed")
    hosts[1].crash()
    expect_alone(hosts[0])
    for program in (ours, LAST_RELEASE):  # Each release holds with the claim in the same note.
        hosts[0].stop()
        hosts[0].program = program
        hosts[0].start()
        expect_alone(hosts[0])
    bring_back(hosts[1], LAST_RELEASE)
    expect_equal_data(cluster)


def expect_equal_data(cluster: Cluster) -> None:
    client, hosts = cluster.client, cluster.hosts
    client.close()
    revision = client.revision(hosts[0])
    for host in hosts:
        client.expect(host)
    answers = json.loads(
        ctl(hosts[0], "endpoint", "hashkv", "--cluster", f"--rev={revision}", "--write-out=json")
    )
    assert len(answers) == len(hosts)
    assert len({answer["HashKV"]["hash"] for answer in answers}) == 1
