"""Two members with --witness: failover, and the accidents of docs/operate/two-machines.md."""

from __future__ import annotations

import shutil
import signal
import time
from contextlib import ExitStack, closing
from pathlib import Path

import pytest
from harness.callers import GoCaller
from harness.cluster import Cluster
from harness.system import eventually, within
from harness.witness import BUCKET_URL, Directory, use_witness, witness_of

from e2e.failover.clients import start_api_server
from e2e.failover.troubles import Stage
from e2e.links.cuts import KINDS, Fault, cut_and_probe
from e2e.repair.steps import (
    crash,
    ctl,
    lose_data,
    peer_urls,
    recover,
    restore,
    start,
    wait_for_survey,
    wait_for_writes,
)
from e2e.sites.faulty_s3 import FAULTS, faulty_s3
from e2e.sites.pair import HOLDS, SLOW, Pair, start_two

pytestmark = pytest.mark.cluster(restarts=False)

ABSENT = "the other member is absent or behind"
RECOVERY_ID = "f" * 16


def test_continues_without_either_member_in_turn(any_pair: Pair) -> None:
    """A paused member stands for a machine that has lost power: it refuses no connection."""
    pair, client = any_pair, any_pair.cluster.client
    one, other = pair.leader, pair.follower
    for host in (one, other):
        client.keep_writing(host, 0.02)
    assert "m1 and m2 are paired" in ctl(one, "doctor")
    for lost, survivor, how in ((one, other, signal.SIGSTOP), (other, one, signal.SIGKILL)):
        wait_for_writes(pair.cluster, 20)
        lost.service.send(how)
        pair.wait_for(survivor, "alone", ABSENT)
        client.expect(survivor)
        survivor.refuses(f"{survivor.name} has been alone since 20", "etcdctl", "doctor")
        lost.crash()
        lost.start()
        pair.wait_until_paired()
    client.close()
    pair.cluster.wait_for_voters(2)
    eventually("one ticket is left", lambda: len(pair.storage.tickets()) == 1)


@pytest.mark.sample
def test_refuses_to_lead_with_stale_data(any_pair: Pair) -> None:
    pair = any_pair
    pair.leave_leader_alone()
    pair.leader.crash()
    pair.follower.start()
    pair.wait_for(pair.follower, "unprotected", HOLDS)
    pair.expect_no_writes(pair.follower)
    pair.follower.crash()
    pair.leader.start()  # The holder needs only the storage.
    pair.cluster.client.expect(pair.leader)


@SLOW
def test_waits_for_the_storage_before_a_failover(any_pair: Pair) -> None:
    pair = any_pair
    pair.storage.stop()
    pair.cluster.client.write(pair.follower)
    pair.leader.crash()
    pair.expect_no_writes(pair.follower)
    pair.wait_for(pair.follower, "unprotected", "the storage fails")
    pair.storage.resume()
    pair.cluster.client.expect(pair.follower)
    pair.storage.stop()
    pair.cluster.client.write(pair.follower)  # A running holder needs no storage.
    pair.follower.crash()
    pair.follower.start()
    pair.expect_no_writes(pair.follower)
    pair.storage.resume()
    pair.cluster.client.expect(pair.follower)


@SLOW
def test_pairs_again_after_the_storage_is_emptied(any_pair: Pair) -> None:
    pair, network = any_pair, any_pair.cluster.network
    pair.storage.empty()
    pair.cut()
    pair.wait_for(pair.leader, "unprotected", ABSENT)
    for host in (pair.leader, pair.follower):
        pair.expect_no_writes(host)
    network.heal()
    pair.wait_until_paired()
    pair.leader.crash()
    pair.cluster.client.expect(pair.follower)


@SLOW
def test_restarts_in_turn_without_a_wait(pair: Pair, theirs: Path) -> None:
    """Each member is stopped as soon as the other one serves."""
    hosts, client = [pair.leader, pair.follower], pair.cluster.client
    with closing(GoCaller(pair.cluster, [host.client_url for host in hosts], "-1")) as caller:
        caller.wait_for_calls()
        for host, other in (hosts, hosts[::-1]) * 2:
            host.stop()
            client.write(other)
            host.start()
            client.expect(host)
        assert not caller.stream_faults()


@SLOW
@pytest.mark.parametrize("cut", KINDS)
def test_serves_on_one_side_of_each_cut(pair: Pair, cut: str) -> None:
    hosts, client = [pair.leader, pair.follower], pair.cluster.client
    for host in hosts:
        client.keep_writing(host, 0.2)
    outcomes = cut_and_probe(pair.cluster, Fault(1, (cut, "nothing")), serving=1)
    assert not any(outcome.has_silent_watch for outcome in outcomes), outcomes
    assert [witness_of(host)[0] for host in hosts].count("alone") <= 1
    pair.cluster.network.heal()
    pair.wait_until_paired()
    client.close()
    for host in hosts:
        client.expect(host)


@SLOW
def test_keeps_an_api_server_writing(any_pair: Pair) -> None:
    pair, program = any_pair, shutil.which("kube-apiserver")
    if not program:
        pytest.skip("needs kube-apiserver")
    with ExitStack() as stack:
        stage = Stage(pair.cluster, pair.leader, [pair.follower])
        caller = stack.enter_context(closing(start_api_server(stack, stage, Path(program))))

        def wait_for_calls() -> None:
            since_s = time.time()
            eventually("more calls", lambda: len(caller.calls(since_s)) >= 40)

        for lost, survivor in ((pair.leader, pair.follower), (pair.follower, pair.leader)):
            wait_for_calls()
            lost.crash()
            pair.wait_for(survivor, "alone")
            alone_s = time.time()
            wait_for_calls()
            assert not caller.failures(alone_s)
            lost.start()
            pair.wait_until_paired()
        caller.stop_calling()
        caller.wait_until_idle()
    stored = ctl(
        pair.follower, "get", "--prefix", "--keys-only", "/registry/configmaps/default/map"
    )
    assert len(stored.split()) >= sum(not put.error for put in caller.of_kind("put"))


@pytest.mark.parametrize("fault", FAULTS)
def test_refuses_a_faulty_storage(cluster: Cluster, ours: Path, fault: str) -> None:
    with faulty_s3(fault):
        hosts = start_two(cluster, ours, BUCKET_URL, BUCKET_URL)
        refused = ("unprotected", "the storage has failed its test")
        eventually("both refuse", lambda: all(witness_of(h) == refused for h in hosts))
        assert any(host.count_lines(FAULTS[fault]) for host in hosts)
        hosts[0].refuses("the storage has failed its", "etcdctl", "doctor")
        cluster.client.write(hosts[1])


@SLOW
def test_does_not_pair_across_two_storages(cluster: Cluster, ours: Path) -> None:
    storages = [Directory(cluster.work / name) for name in ("one", "other")]
    pair = Pair(cluster, storages[0], *start_two(cluster, ours, *(s.location for s in storages)))
    for host in (pair.leader, pair.follower):
        pair.wait_for(host, "unprotected", "do not share one storage")
    pair.follower.crash()
    pair.expect_no_writes(pair.leader)


@SLOW
def test_shares_a_storage_with_a_cluster_of_equal_ids(pair: Pair) -> None:
    """The second cluster begins on the same hosts with empty disks."""
    key, cluster = pair.leave_leader_alone(), pair.cluster
    pair.leader.crash()
    first_disk = cluster.copy_disk(pair.leader.disk)
    lose_data(pair.leader, pair.follower)
    start(pair.leader, pair.follower)
    pair.wait_until_paired()
    crash(pair.leader, pair.follower)
    pair.leader.disk.copy_from(first_disk)
    pair.leader.start()
    cluster.client.expect(pair.leader, [key])


def test_recovers_one_member_after_both_have_stopped(any_pair: Pair) -> None:
    pair, survivor = any_pair, any_pair.follower
    crash(pair.leader, survivor)
    survivor.start()
    eventually("it has asked its partner", (survivor.disk.data / "member/survivors").exists)
    pair.expect_no_writes(survivor)
    recover(survivor, "older copy: no member has won")
    recover(survivor, "This member continues alone", "--yes")
    pair.cluster.client.expect(survivor)
    survivor.stop()
    assert "an earlier recovery has taken" in recover(pair.leader, "may be lost")


@SLOW
def test_stops_a_holder_that_a_recovery_has_overruled(any_pair: Pair) -> None:
    pair = any_pair
    pair.leave_leader_alone()
    pair.cut()
    assert "the other member has won" in recover(pair.follower, "may be lost", "--yes")
    pair.follower.start()
    pair.wait_for(pair.leader, "unprotected")
    pair.expect_no_writes(pair.leader)


@SLOW
def test_stops_the_holder_later_if_recover_cannot_ask_the_witness(pair: Pair) -> None:
    pair.leave_leader_alone()
    pair.cut()
    pair.storage.stop()
    said = recover(pair.follower, "may be lost", "--yes")
    assert "the witness cannot be asked" in said and "cannot stop the other member" in said
    pair.follower.start()
    pair.cluster.client.write(pair.follower)
    pair.storage.resume()
    pair.wait_for(pair.leader, "unprotected", HOLDS)
    pair.expect_no_writes(pair.leader)


@SLOW
def test_takes_the_holders_ticket_also_after_a_new_pairing(pair: Pair, ours: Path) -> None:
    cluster, survivor, third = pair.cluster, pair.follower, pair.cluster.new_host(ours)
    pair.leave_leader_alone()
    pair.leader.crash()
    pair.cut()
    (ticket,) = pair.storage.tickets()
    obstacle = ticket.with_suffix(f".{RECOVERY_ID}")
    obstacle.mkdir()  # The rename fails for this ticket alone.
    pair.storage.stop()
    recover(survivor, "may be lost", "--yes")
    pair.storage.resume()
    use_witness(third, pair.storage.location)
    third.configure(JOIN=survivor.peer_url, INITIAL_CLUSTER_STATE="existing")
    start(survivor, third)
    Pair(cluster, pair.storage, survivor, third).wait_until_paired()
    obstacle.rmdir()
    eventually("the survivor takes the ticket", lambda: not ticket.exists())
    pair.leader.start()
    pair.expect_no_writes(pair.leader)


@SLOW
def test_takes_an_open_ticket_before_it_removes_the_ticket(pair: Pair) -> None:
    """The removed member wins after the survivor has found the ticket open."""
    winner = f"{int(pair.cluster.member_id(pair.leader)):x}"
    crash(pair.leader, pair.follower)
    (ticket,) = pair.storage.tickets()
    taken = ticket.with_suffix(f".{RECOVERY_ID}")
    taken.mkdir()  # It holds up the survivor's swap.
    pair.storage.stop()
    recover(pair.follower, "may be lost", "--yes")
    pair.storage.resume()
    pair.follower.start()
    pair.cluster.client.write(pair.follower)
    assert not within(3, lambda: not ticket.exists())
    ticket.rename(ticket.with_suffix(f".{winner}"))
    taken.rmdir()
    eventually("the survivor takes the ticket", taken.exists)


@SLOW
def test_warns_that_a_recovered_replica_cannot_stop_the_holder(pair: Pair, ours: Path) -> None:
    replica = pair.cluster.new_host(ours)
    replica.configure(REPLICA="true", JOIN=peer_urls(2), INITIAL_CLUSTER_STATE="existing")
    replica.start()
    pair.cluster.client.expect(replica)
    pair.leave_leader_alone()
    pair.cluster.client.expect(replica)
    pair.leader.crash()
    pair.follower.start()
    pair.wait_for(pair.follower, "unprotected", HOLDS)
    wait_for_survey(replica)
    assert "cannot stop the other member" in recover(replica, "may be lost")


def test_forces_a_new_cluster_only_with_the_ticket(pair: Pair) -> None:
    key = pair.leave_leader_alone()
    pair.leader.stop()
    pair.follower.start_with("--force-new-cluster")
    pair.follower.exits_with("refusing --force-new-cluster: the other member has won")
    pair.leader.configure(WITNESS=None)  # As on a copy of the data directory.
    pair.leader.start_with("--force-new-cluster")
    pair.leader.exits_with("has paired under another value of --witness")
    pair.leader.configure(WITNESS=pair.storage.location)
    pair.leader.start_with("--force-new-cluster")
    pair.cluster.client.expect(pair.leader, [key])
    eventually("the note is gone", lambda: not (pair.leader.disk.data / "member/witness").exists())


@SLOW
def test_does_not_hold_after_a_forced_start_has_failed(pair: Pair) -> None:
    crash(pair.leader, pair.follower)
    pair.follower.start_with("--force-new-cluster", f"--wal-dir={pair.follower.root}/wrong")
    pair.follower.wait_for_exit()
    pair.follower.start_with()
    pair.expect_no_writes(pair.follower)
    pair.leader.start()
    pair.wait_until_paired()


@SLOW
def test_reports_a_holder_that_was_rolled_back(pair: Pair) -> None:
    with pair.leader.service.frozen():
        image = pair.cluster.copy_disk(pair.leader.disk)
    pair.leave_leader_alone()
    pair.leader.crash()
    pair.leader.disk.copy_from(image)
    assert "was rolled back" in recover(pair.leader, "may be lost")
    pair.leader.start()
    pair.wait_for(pair.leader, "unprotected", "rolled back")
    pair.expect_no_writes(pair.leader)


@SLOW
def test_waits_with_a_disk_from_an_earlier_time_alone(pair: Pair) -> None:
    pair.leave_leader_alone()
    with pair.leader.service.frozen():
        image = pair.cluster.copy_disk(pair.leader.disk)
    pair.follower.start()
    pair.wait_until_paired()
    crash(pair.leader, pair.follower)
    pair.leader.disk.copy_from(image)
    pair.leader.start()
    pair.expect_no_writes(pair.leader)


@SLOW
def test_keeps_a_clone_of_a_paired_member_from_claiming(pair: Pair) -> None:
    cluster, original = pair.cluster, pair.follower
    with original.service.frozen():
        clone = cluster.new_host(original.program, cluster.copy_disk(original.disk))
    use_witness(clone, pair.storage.location)
    for number in (1, 2):
        cluster.network.block(source=clone.number, target=number)
    clone.start()
    pair.wait_for(clone, "unprotected", ABSENT)
    pair.expect_no_writes(clone)
    assert [ticket.suffix for ticket in pair.storage.tickets()] == [".open"]


@pytest.mark.parametrize("has_witness", [True, pytest.param(False, marks=SLOW)])
def test_takes_no_acknowledgement_from_a_clone(pair: Pair, has_witness: bool) -> None:
    """The clone still reaches the leader when the original is cut off."""
    cluster, original = pair.cluster, pair.follower
    with original.service.frozen():
        clone = cluster.new_host(original.program, cluster.copy_disk(original.disk))
    if has_witness:
        use_witness(clone, pair.storage.location)
    clone.start()
    clone.wait_for_line("started stream reader")
    within(2, lambda: clone.count_lines("published local member"))  # It must not get that far.
    with original.service.frozen():  # The leader wins, unless it takes the clone for the original.
        pair.cut()
        cluster.client.write(pair.leader)
    pair.expect_no_writes(original)
    assert pair.leader.count_lines("it may be a clone") == 1


@SLOW
def test_replaces_a_wiped_member_but_not_a_wiped_holder(pair: Pair) -> None:
    for host in (pair.leader, pair.follower):
        host.configure(JOIN=peer_urls(2), INITIAL_CLUSTER_STATE="existing")
    lose_data(pair.follower)
    pair.follower.start()
    pair.cluster.wait_for_voters(2)
    pair.wait_until_paired()
    pair.leave_leader_alone()
    lose_data(pair.leader)
    start(pair.leader, pair.follower)
    pair.leader.wait_for_line("the cluster has no quorum")
    pair.expect_no_writes(pair.follower)


@SLOW
def test_grows_to_three_only_with_both_members(pair: Pair, ours: Path) -> None:
    cluster, third = pair.cluster, pair.cluster.new_host(ours)
    pair.leave_leader_alone()
    third.configure(JOIN=peer_urls(2), INITIAL_CLUSTER_STATE="existing")
    third.start()
    third.wait_for_line("promoting the local learner")
    third_id = f"{int(cluster.member_id(third)):x}"
    pair.leader.refuses("unhealthy cluster", "etcdctl", "member", "promote", third_id)
    cluster.client.write(pair.leader)
    pair.follower.start()
    cluster.wait_for_voters(3)
    pair.wait_for(pair.leader, "idle")
    eventually("the tickets are gone", lambda: not pair.storage.tickets())
    crash(pair.follower, third)
    pair.expect_no_writes(pair.leader)


@SLOW
def test_pairs_anew_after_a_restore(pair: Pair) -> None:
    snapshot, hosts = pair.cluster.work / "snapshot", (pair.leader, pair.follower)
    ctl(pair.leader, "snapshot", "save", snapshot)
    crash(*hosts)
    for host in hosts:
        restore(pair.cluster, host, snapshot, 2)
    start(*hosts)
    pair.wait_until_paired()
    pair.leader.crash()
    pair.cluster.client.expect(pair.follower)


@SLOW
def test_has_two_holders_if_the_storage_is_rolled_back(pair: Pair) -> None:
    with pair.follower.service.frozen():
        pair.cut()
        pair.wait_for(pair.leader, "alone")
        (ticket,) = pair.storage.tickets()
        pair.leader.service.send(signal.SIGSTOP)  # It must not see the ticket change hands.
        ticket.rename(ticket.with_suffix(".open"))
    pair.wait_for(pair.follower, "alone")
    pair.storage.stop()
    pair.leader.service.send(signal.SIGCONT)
    pair.expect_two_histories(pair.leader, pair.follower)


@SLOW
def test_leaves_one_holder_if_a_fresh_clone_starts(pair: Pair) -> None:
    cluster, holder = pair.cluster, pair.leader
    pair.leave_leader_alone()
    with holder.service.frozen():
        clone = cluster.new_host(holder.program, cluster.copy_disk(holder.disk))
    use_witness(clone, pair.storage.location)
    clone.start()
    hosts = holder, clone
    eventually("one is fenced", lambda: any("rolled back" in witness_of(one)[1] for one in hosts))
    fenced, other = hosts[:: 1 if "rolled back" in witness_of(holder)[1] else -1]
    pair.expect_no_writes(fenced)
    cluster.client.write(other)


@SLOW
@pytest.mark.parametrize("how", ["restore", "Go's --force-new-cluster"])
def test_continues_beside_a_member_that_begins_anew(pair: Pair, theirs: Path, how: str) -> None:
    snapshot, host = pair.cluster.work / "snapshot", pair.leader
    ctl(host, "snapshot", "save", snapshot)
    host.stop()
    pair.cut()
    if how == "restore":
        restore(pair.cluster, host, snapshot, 1)
        host.start()
    else:
        host.program = theirs
        host.start_with("--force-new-cluster")
    pair.expect_two_histories(host, pair.follower)


@SLOW
def test_needs_both_votes_under_go_and_holds_again_afterwards(pair: Pair, theirs: Path) -> None:
    ours, client = pair.leader.program, pair.cluster.client
    pair.leave_leader_alone()
    pair.leader.stop()
    pair.leader.program = theirs
    pair.leader.start()
    pair.expect_no_writes(pair.leader)
    pair.follower.start()
    client.expect(pair.follower)
    pair.wait_for(pair.follower, "unprotected", "runs without a witness")
    client.write(pair.leader)
    crash(pair.leader, pair.follower)
    pair.leader.program = ours
    pair.leader.start()
    client.expect(pair.leader)


@pytest.mark.parametrize(
    ("flags", "text"),
    [
        (["--witness=relative"], "the absolute path of a directory"),
        (["--witness=/mnt/witness", "--pre-vote=false"], "--witness needs --pre-vote"),
        ([f"--witness={BUCKET_URL}&conditional-writes=false"], "conditional-writes=false"),
    ],
)
def test_rejects_unusable_settings(
    cluster: Cluster, ours: Path, flags: list[str], text: str
) -> None:
    host = cluster.new_host(ours)
    host.start_with(*flags)
    host.exits_with(text)
