"""One member is killed under load, again and again, and must keep exactly what was written."""

from __future__ import annotations

import random
import time
from pathlib import Path

import pytest
from harness import members
from harness.cluster import BBOLT, Cluster
from harness.ledger import Ledger
from harness.system import eventually

pytestmark = pytest.mark.cluster(restarts=False)

KEY = {"key": "eA=="}


@pytest.fixture
def ledger(cluster: Cluster, ours: Path) -> Ledger:
    cluster.settings.update(HEARTBEAT_INTERVAL="20", ELECTION_TIMEOUT="200", SNAPSHOT_COUNT="1000")
    host = cluster.new_host(ours)
    host.sandbox = []  # Loading the filter takes as long as a start.
    return Ledger(cluster.client, host)


def check_write_and_kill(ledger: Ledger) -> None:
    host = ledger.host
    if random.random() < 0.1:  # The member is killed while it recovers, too.
        host.start()
        eventually("it starts", lambda: host.log.stat().st_size > host.log_offset, pause_s=0.002)
        time.sleep(random.uniform(0, 0.1))
        host.crash()
    host.start()
    eventually("it serves", lambda: ledger.client.call_once(host, "kv/range", KEY), pause_s=0.02)
    ledger.check()
    with ledger.writing_until_a_crash():
        time.sleep(random.uniform(0.03, 0.4))


@pytest.mark.time_limit(1200)
@pytest.mark.parametrize("kills", [10, pytest.param(300, marks=pytest.mark.slow)])
def test_keeps_each_revision(cluster: Cluster, ledger: Ledger, theirs: Path, kills: int) -> None:
    host = ledger.host
    for count in range(1, kills + 1):
        check_write_and_kill(ledger)
        if count % 10 == 0:
            host.run(BBOLT, "check", host.disk.db)
    states = []
    for program in (host.program, theirs):
        host.program = program
        host.start()
        ledger.check()
        header = cluster.client.call(host, "kv/range", KEY)["header"]
        states.append((header["cluster_id"], header["member_id"], cluster.client.state(host)))
        members.stop(host)
        host.run(BBOLT, "check", host.disk.db)
    assert states[0] == states[1]


def test_notices_a_planted_rollback(cluster: Cluster, ledger: Ledger) -> None:
    check_write_and_kill(ledger)
    earlier = cluster.copy_disk(ledger.host.disk)
    check_write_and_kill(ledger)
    ledger.host.disk.copy_from(earlier)
    with pytest.raises(AssertionError, match="the revision went back"):
        check_write_and_kill(ledger)
