"""Damages members, and expects them to repair themselves.

The members have TLS on both ports, and a client writes all the while. No supervisor restarts
them, so that a scene sees each exit. ROUNDS=100 repeats the damage that often.
"""

from __future__ import annotations

import os
import random
import re
import shutil
import signal
from pathlib import Path

import pytest
from harness.client import VALUE
from harness.cluster import Cluster
from harness.host import Host, initial_cluster
from harness.metrics import metrics_of, monitor_page
from harness.system import eventually

from e2e.repair.steps import FINISHED, consent, lift_the_daily_limit, lose_data, peer_urls

ROUNDS = int(os.environ.get("ROUNDS", "4"))
WRITE_PAUSE_S = 0.1

pytestmark = [
    pytest.mark.cluster(tls=True, restarts=False),
    pytest.mark.time_limit(600 + 30 * ROUNDS),
]


def join_flag(count: int) -> str:
    return "--join=" + peer_urls(count, "https")


JOIN_THREE = join_flag(3)


@pytest.fixture
def chance() -> random.Random:
    return random.Random(1)


def add(cluster: Cluster, program: Path, *flags: str, founders: int = 3) -> Host:
    host = cluster.new_host(program)
    host.configure(
        INITIAL_CLUSTER=initial_cluster("https", range(1, founders + 1)),
        HEARTBEAT_INTERVAL="50",
        ELECTION_TIMEOUT="500",
        SNAPSHOT_COUNT="50",
        SNAPSHOT_CATCHUP_ENTRIES="20",
    )
    host.start_with(*flags)
    return host


def fill(cluster: Cluster, voters: int) -> None:
    cluster.wait_for_voters(voters)
    cluster.client.write_many(cluster.hosts[0], 120)
    cluster.client.enable_users(cluster.hosts[0])
    cluster.wait_for_voters(voters)
    for host in cluster.hosts:
        cluster.client.keep_writing(host, WRITE_PAUSE_S)


def flip(path: Path, offsets: list[int], chance: random.Random) -> None:
    with path.open("r+b") as file:
        for offset in offsets:
            byte = os.pread(file.fileno(), 1, offset)[0]
            os.pwrite(file.fileno(), bytes([byte ^ 1 << chance.randrange(8)]), offset)


def flip_a_value(host: Host, chance: random.Random) -> None:
    """Free pages hold old copies of a record, so all copies are hit."""
    data = host.disk.db.read_bytes()
    value = chance.choice([found.group() for found in VALUE.finditer(data)])
    flip(host.disk.db, [found.start() + 50 for found in re.finditer(value, data)], chance)


def flip_in_the_wal(host: Host, chance: random.Random) -> None:
    segment = host.disk.segments()[-1]
    values = [found.start() for found in re.finditer(b"value-", segment.read_bytes())]
    flip(segment, [chance.choice(values[: len(values) // 2])], chance)


def wait_for_repair(host: Host, count: int) -> None:
    eventually(f"{host.name} is repaired", lambda: host.count_lines(FINISHED) == count)


def test_gets_a_new_db(cluster: Cluster, ours: Path, theirs: Path, chance: random.Random) -> None:
    hosts = [add(cluster, program) for program in (ours, ours, theirs)]
    fill(cluster, 3)
    ids = [cluster.member_id(host) for host in hosts]
    for turn in range(ROUNDS):
        victim, kind = chance.choice(hosts[:2]), turn % 4
        cluster.make_leader(chance.choice(hosts))
        repairs = victim.count_lines(FINISHED)
        lift_the_daily_limit(victim)
        if kind >= 2:
            victim.crash()
        if kind == 1:
            os.truncate(victim.disk.db, 8192)  # The next read gets SIGBUS.
        elif kind == 3:
            victim.disk.db.unlink()
        else:
            flip_a_value(victim, chance)
        if kind >= 2:
            victim.start()
        cluster.wait_for_voters(3)
        wait_for_repair(victim, repairs + 1)
        assert metrics_of(victim)['etcdpp_repairs_total{kind="new-db",outcome="finished"}'] == 1
        assert kind == 3 or list(victim.disk.data.glob("member/damaged/*/db"))
        assert len(list(victim.disk.data.glob("member/damaged/*/damage.txt"))) <= 1
        assert [cluster.member_id(host) for host in hosts] == ids
    victim.stop()
    victim.program = theirs
    victim.start()
    cluster.wait_for_voters(3)


def test_becomes_a_new_member(
    cluster: Cluster, ours: Path, theirs: Path, chance: random.Random
) -> None:
    hosts = [add(cluster, program) for program in (ours, ours, theirs)]
    fill(cluster, 3)
    victim = hosts[0]
    victim.flags.append(JOIN_THREE)
    for turn in range(ROUNDS):
        cluster.make_leader(hosts[1 + (turn + turn // 4) % 2])
        old_id, repairs = cluster.member_id(victim), victim.count_lines(FINISHED)
        victim.crash()
        lift_the_daily_limit(victim)
        if turn % 4 == 0:
            flip_in_the_wal(victim, chance)
        elif turn % 4 == 1:
            shutil.rmtree(victim.disk.data)
        elif turn % 4 == 2:
            shutil.rmtree(victim.disk.wal)
        else:
            roll_back(cluster, victim)
        victim.start()
        wait_for_repair(victim, repairs + 1)
        cluster.wait_for_voters(3)
        assert cluster.member_id(victim) != old_id
        for _ in range(4):  # The next damage needs entries in this WAL.
            cluster.client.write(victim)


def roll_back(cluster: Cluster, host: Host) -> None:
    """The member gets an older copy of its disk, which only the leader can notice.

    Those files are sound, so it gives them up only with the operator's consent.
    """
    image = cluster.copy_disk(host.disk)
    host.start()
    cluster.wait_for_voters(3)
    host.crash()
    host.disk.copy_from(image)
    host.start()
    host.exits_with("is out of range")
    consent(host)


def test_needs_consent_among_go_members(
    cluster: Cluster, ours: Path, theirs: Path, chance: random.Random
) -> None:
    victim, *_ = [add(cluster, program) for program in (ours, theirs, theirs)]
    fill(cluster, 3)
    old_id = cluster.member_id(victim)
    lose_data(victim)
    victim.start()
    victim.exits_with("has already been bootstrapped")
    victim.start_with(JOIN_THREE)
    cluster.wait_for_voters(3)
    assert cluster.member_id(victim) != old_id

    # This WAL begins with a leader's snapshot, so it cannot rebuild the db.
    old_id = cluster.member_id(victim)
    victim.crash()
    victim.disk.db.unlink()
    victim.start_with("--repair=never", JOIN_THREE)
    victim.exits_with("failed to find database snapshot file")
    victim.start_with()
    victim.exits_with("with --join")
    victim.start_with(JOIN_THREE)
    cluster.wait_for_voters(3)
    assert cluster.member_id(victim) != old_id

    victim.crash()
    flip_in_the_wal(victim, chance)
    victim.start_with()
    victim.exits_with("with --join")


@pytest.mark.sample
def test_waits_for_a_quorum(cluster: Cluster, ours: Path, chance: random.Random) -> None:
    victim, absent, _ = [add(cluster, ours, JOIN_THREE) for _ in range(3)]
    fill(cluster, 3)
    absent.crash()
    victim.crash()
    flip_in_the_wal(victim, chance)
    victim.start()
    victim.wait_for_line("the cluster has no quorum")
    assert victim.disk.segments(), "it has dropped its files"
    assert monitor_page(victim, "/livez")[0] == 200
    assert monitor_page(victim, "/readyz")[0] == 503
    assert metrics_of(victim)['etcdpp_condition{condition="repairing"}'] == 1
    absent.start()
    cluster.wait_for_voters(3)


def test_rebuilds_alone_three_times(cluster: Cluster, ours: Path, chance: random.Random) -> None:
    host = add(cluster, ours, founders=1)
    fill(cluster, 1)
    outdated = host.disk.db.read_bytes()
    cluster.client.write_many(host, 120)
    flip_a_value(host, chance)
    cluster.wait_for_voters(1)
    wait_for_repair(host, 1)
    for content in (outdated, b""):
        host.crash()
        host.disk.db.write_bytes(content)
        host.start()
        cluster.wait_for_voters(1)
    wait_for_repair(host, 3)
    host.crash()
    host.disk.db.unlink()
    host.start()
    host.exits_with("three times in 24 hours")


def test_scales_without_etcdctl(cluster: Cluster, ours: Path) -> None:
    def scale_to(count: int) -> None:
        flags = join_flag(count), "--remove-absent-after=6s"
        for host in cluster.hosts[count:]:
            host.stop()
        for host in cluster.hosts[:count]:
            host.start()
        while len(cluster.hosts) < count:
            host = add(cluster, ours, *flags, founders=1)
            if count > 1:
                cluster.client.keep_writing(host, WRITE_PAUSE_S)
        cluster.wait_for_voters(count)

    scale_to(1)
    fill(cluster, 1)
    for count in (3, 5, 3, 5):
        scale_to(count)
    first, last = cluster.hosts[0], cluster.hosts[-1]
    cluster.make_leader(first)
    cluster.remove_member(first, cluster.member_id(last))
    last.wait_for_line("was removed and idles")
    cluster.wait_for_voters(4)
    eventually("it is alive", lambda: monitor_page(last, "/livez")[0] == 200)
    last.stop()
    lose_data(first)
    first.start_with(*first.flags, JOIN_THREE)
    cluster.wait_for_voters(4)


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGINT], ids=lambda how: how.name)
def test_obeys_a_signal_that_arrives_together_with_its_removal(
    cluster: Cluster, ours: Path, how: signal.Signals
) -> None:
    """Without the signal, the member would idle."""
    first = add(cluster, ours, join_flag(1), founders=1)
    cluster.wait_for_voters(1)
    removed = add(cluster, ours, join_flag(1), founders=1)
    cluster.wait_for_voters(2)
    cluster.make_leader(first)
    with removed.service.main_thread_stalled():
        cluster.remove_member(first, cluster.member_id(removed))
        removed.wait_for_line("data-dir used by this member must be removed")
        removed.service.send(how)
    removed.wait_for_exit()
    assert removed.service.process and removed.service.process.returncode == -how


@pytest.mark.parametrize("others", ["ours", "theirs"])
def test_fences_a_member_that_has_missed_a_voter(
    cluster: Cluster, ours: Path, others: str, request: pytest.FixtureRequest
) -> None:
    """m3 allows one learner, so it refuses the addition of m4 as the second.

    m3 is down during that addition, because m1 would otherwise ask for its limit first.
    """
    program = request.getfixturevalue(others)
    cluster.settings["MAX_LEARNERS"] = "3"
    m1, m2, m3, m4, m5 = (cluster.new_host(one) for one in (program, program, ours, ours, ours))
    m1.configure(STRICT_RECONFIG_CHECK="false")
    m3.configure(MAX_LEARNERS=None)
    cluster.bootstrap_on([m1, m2, m3])
    cluster.make_leader(m1)
    first_learner = cluster.add_member(m1, m5, is_learner=True)
    m3.stop()
    cluster.add_member(m1, m4, is_learner=True)
    m3.start()
    cluster.remove_member(m1, first_learner)
    m3.wait_for_line("list of members differs")
    cluster.client.write(m3)
    m4.start_with(f"--join={m1.peer_url}")
    m3.wait_for_line("has missed the addition of the voter")
    m3.stop()
    m3.run("etcdutl", "rejoin", m3.data_dir, "--yes")
    m3.start_with("--max-learners=3")
    cluster.wait_for_voters(4)
