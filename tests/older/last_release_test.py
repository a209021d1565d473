"""A cluster of the last release of etcd++ is upgraded under load, and goes back."""

from __future__ import annotations

import json
from contextlib import closing
from pathlib import Path

import pytest
from harness.callers import GoCaller
from harness.cluster import GO_ETCD, Cluster
from repair.steps import ctl, wait_for_archive, wait_for_writes

LAST_RELEASE = GO_ETCD.parents[1] / "last-release/etcd"


@pytest.mark.slow
@pytest.mark.cluster(tls=True, restarts=False)
@pytest.mark.usefixtures("theirs")
def test_upgrades_and_goes_back_under_load(cluster: Cluster, ours: Path) -> None:
    if not LAST_RELEASE.exists():
        pytest.skip("needs the programs from tests/drill/build-last-release")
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
    client.close()
    revision = client.revision(hosts[0])
    for host in hosts:
        client.expect(host)
    answers = json.loads(
        ctl(hosts[0], "endpoint", "hashkv", "--cluster", f"--rev={revision}", "--write-out=json")
    )
    assert len(answers) == 3 and len({answer["HashKV"]["hash"] for answer in answers}) == 1
