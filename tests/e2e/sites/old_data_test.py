"""A pair does not serve old data from a disk image, from an empty disk, or beside a restore."""

from __future__ import annotations

import json
import os
import shutil
import time
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.disk import Disk
from harness.host import Host
from harness.system import Outcome, eventually
from harness.witness import KEYS, Directory, note_of, use_witness

from e2e.repair.steps import (
    consent,
    crash,
    ctl,
    recover,
    recover_refuses,
    start,
    wait_for_archive,
    wait_for_file,
)
from e2e.sites.pair import HOLDS, SLOW, Pair, start_pair, start_two

pytestmark = pytest.mark.cluster(restarts=False)

FENCED = "member is fenced"
REFUSES = "refusing the other member"
TAKEN = "The witness's ticket is taken"
STOP_IT = "stop that member"
HIDE = 'mount -t tmpfs empty "$0" && exec "$@"'
AGES = pytest.mark.parametrize("age", ["this pairing", "an earlier pairing"])


def take_image(pair: Pair, age: str = "this pairing") -> Disk:
    """An image of the leader's disk. The members are paired afterwards."""
    with pair.follower.service.frozen(), pair.leader.service.frozen():
        image = pair.cluster.copy_disk(pair.leader.disk)
    if age == "an earlier pairing":
        pair.follower.crash()
        pair.follower.start()
    pair.wait_until_paired()
    return image


def roll_back_holder(pair: Pair, age: str = "this pairing") -> Disk:
    """Both members are down afterwards. Returns the holder's newer disk."""
    image = take_image(pair, age)
    key = pair.leave_leader_alone()
    if "ARCHIVE_TO" in pair.cluster.settings:
        wait_for_archive(pair.cluster, key)
    pair.leader.crash()
    newer = pair.cluster.copy_disk(pair.leader.disk)
    pair.leader.disk.copy_from(image)
    return newer


def wait_for_counter(pair: Pair) -> None:
    """Waits until the holder has advanced its counter in the ticket, too."""
    before = note_of(pair.leader)["counter"]
    eventually("the counter advances", lambda: note_of(pair.leader)["counter"] > before)
    time.sleep(1)


def roll_back_alone(pair: Pair, how: str = "restarts") -> Disk:
    """The image is from the holder's time alone. Both are down afterwards. Returns the newer disk."""
    pair.leave_leader_alone()
    with pair.leader.service.frozen():
        image = pair.cluster.copy_disk(pair.leader.disk)
    if how == "restarts":
        pair.leader.crash()
        pair.leader.start()
    else:
        wait_for_counter(pair)
    return win_and_roll_back(pair, image)


def win_and_roll_back(pair: Pair, image: Disk) -> Disk:
    """The follower must be out of reach. Returns the holder's newer disk."""
    pair.cluster.client.write(pair.leader)
    pair.leader.crash()
    newer = pair.cluster.copy_disk(pair.leader.disk)
    pair.leader.disk.copy_from(image)
    return newer


def resume_with(pair: Pair, newer: Disk) -> None:
    pair.leader.crash()
    pair.leader.disk.copy_from(newer)
    pair.leader.start()
    pair.cluster.client.expect(pair.follower)
    pair.wait_until_paired()


def restore_alone(pair: Pair, host: Host, *flags: str) -> Outcome:
    """Restores the scene's snapshot as a cluster of one member."""
    own = f"--settings-from={host.settings_file}", f"--initial-cluster={host.name}={host.peer_url}"
    bump = "--bump-revision=1000", "--mark-compacted"
    snapshot = pair.cluster.work / "snapshot"
    return host.attempt("etcdutl", "snapshot", "restore", snapshot, *own, *bump, *flags)


def undo_restore(host: Host) -> None:
    member, (kept,) = host.disk.data / "member", host.disk.data.glob("before-*")
    assert not (member / "witness").exists()
    shutil.rmtree(member)
    kept.rename(member)


def save_snapshot(pair: Pair) -> None:
    ctl(pair.leader, "snapshot", "save", pair.cluster.work / "snapshot")


@AGES
def test_fences_a_rolled_back_holder_until_its_newer_disk_returns(pair: Pair, age: str) -> None:
    newer = roll_back_holder(pair, age)
    pair.follower.start()
    pair.wait_for(pair.follower, "unprotected", HOLDS)
    pair.storage.stop()  # The other member's word is enough.
    pair.leader.start()
    pair.leader.wait_for_line(FENCED)
    pair.storage.resume()
    resume_with(pair, newer)


@pytest.mark.parametrize("how", ["restarts", pytest.param("keeps running", marks=SLOW)])
def test_fences_an_image_from_the_holders_time_alone(any_pair: Pair, how: str) -> None:
    pair = any_pair
    newer = roll_back_alone(pair, how)
    assert "was rolled back" in recover(pair.leader, "may be lost")
    start(pair.leader, pair.follower)
    pair.leader.wait_for_line(FENCED)
    pair.expect_no_writes(pair.follower)
    resume_with(pair, newer)


@SLOW
def test_refuses_an_image_from_the_time_alone_that_cannot_read_the_storage(pair: Pair) -> None:
    newer, wrapper = roll_back_alone(pair), pair.leader.wrapper
    pair.leader.wrapper = ["unshare", "--mount", "sh", "-c", HIDE, pair.storage.location]
    start(pair.leader, pair.follower)
    pair.follower.wait_for_line(REFUSES)
    pair.expect_no_writes(pair.follower)
    pair.leader.wrapper = wrapper
    resume_with(pair, newer)


@SLOW
def test_holds_if_it_cannot_write_the_counter(pair: Pair) -> None:
    holder, wrapper = pair.leader, pair.leader.wrapper
    pair.leave_leader_alone()
    read_only = 'mount --bind -o ro "$0" "$0" && exec "$@"'
    holder.crash()
    holder.wrapper = ["unshare", "--mount", "sh", "-c", read_only, pair.storage.location]
    holder.start()
    holder.wait_for_line("failed to advance the counter")
    pair.cluster.client.write(holder)
    holder.crash()
    holder.wrapper = wrapper
    holder.start()
    pair.cluster.client.expect(holder)


def test_holds_after_an_older_release_has_dropped_the_counter(pair: Pair) -> None:
    holder = pair.leader
    pair.leave_leader_alone()
    for _ in range(2):
        holder.crash()
        note = note_of(holder)
        del note["counter"]
        (holder.disk.data / "member/witness").write_text(json.dumps(note))
        holder.start()
        pair.cluster.client.write(holder)


@SLOW
@AGES
@pytest.mark.parametrize("repair", ["safe", "never"])
def test_keeps_the_fence_beside_equal_data(pair: Pair, age: str, repair: str) -> None:
    roll_back_holder(pair, age)
    pair.leader.configure(REPAIR=repair)
    start(pair.leader, pair.follower)
    wait_for_file(pair.leader, "repair")
    pair.expect_no_writes(pair.follower)
    crash(pair.leader, pair.follower)
    pair.storage.empty()
    start(pair.leader, pair.follower)
    pair.wait_for(pair.leader, "unprotected", "rolled back")
    for host in (pair.leader, pair.follower):
        pair.expect_no_writes(host)


@SLOW
def test_fences_a_rolled_back_holder_when_the_storage_returns(pair: Pair) -> None:
    roll_back_holder(pair)
    pair.storage.stop()
    start(pair.leader, pair.follower)
    pair.cluster.client.write(pair.follower)
    pair.storage.resume()
    pair.leader.wait_for_line(FENCED)


@SLOW
@pytest.mark.parametrize("survivor", ["leader", "follower"])
def test_recovers_the_lost_writes_from_the_archive(
    cluster: Cluster, ours: Path, survivor: str
) -> None:
    cluster.settings["ARCHIVE_TO"] = str(cluster.work / "archive")
    pair = start_pair(cluster, ours, Directory(cluster.work / "witness"))
    roll_back_holder(pair)
    start(pair.leader, pair.follower)
    wait_for_file(pair.leader, "repair")
    kept, other = (pair.leader, pair.follower)[:: 1 if survivor == "leader" else -1]
    other.stop()
    recover(kept, "continue with the archive's database", "--yes")
    cluster.client.expect(kept)
    consent(other)
    other.start()
    pair.wait_until_paired()
    cluster.client.expect(other)


@SLOW
@AGES
def test_forms_no_quorum_with_a_clone_from_before_the_win(pair: Pair, age: str) -> None:
    """The clone starts while the ticket is still open."""
    clone = pair.cluster.new_host(pair.leader.program, take_image(pair, age))
    use_witness(clone, pair.storage.location)
    clone.start()
    pair.follower.wait_for_line("it may be a clone")
    pair.leave_leader_alone()
    pair.cut()
    pair.follower.start()
    clone.wait_for_line(FENCED)
    pair.expect_no_writes(pair.follower)
    pair.cluster.network.heal()
    pair.wait_until_paired()
    pair.cluster.client.expect(pair.follower)


@pytest.mark.parametrize("has_holder", [False, pytest.param(True, marks=SLOW)])
def test_starts_two_sound_members_without_the_storage(any_pair: Pair, has_holder: bool) -> None:
    pair = any_pair
    if has_holder:
        pair.leave_leader_alone()
    crash(pair.leader, pair.follower)
    pair.storage.stop()
    start(pair.leader, pair.follower)
    pair.cluster.client.expect(pair.follower)


@SLOW
@pytest.mark.parametrize("loser", ["restarts", "is cut off"])
def test_refuses_a_holders_image_from_the_time_of_three_voters(
    cluster: Cluster, ours: Path, loser: str
) -> None:
    storage = Directory(cluster.work / "witness")
    leader, follower, third = start_two(cluster, ours, *[storage.location] * 3)
    with leader.service.frozen():
        image = cluster.copy_disk(leader.disk)
    listed = ctl(leader, "member", "list").splitlines()
    third_id = next(line.split(",")[0] for line in listed if third.peer_url in line)
    eventually("a voter leaves", lambda: leader.attempt("etcdctl", "member", "remove", third_id).status == 0)
    third.crash()
    pair = Pair(cluster, storage, leader, follower)
    pair.wait_until_paired()
    cluster.make_leader(leader)
    with follower.service.frozen():
        pair.cut()
        newer = win_and_roll_back(pair, image)
    if loser == "restarts":
        follower.crash()
        follower.start()
    else:
        pair.wait_for(follower, "unprotected", HOLDS)
    leader.start()
    cluster.network.heal()
    pair.expect_no_writes(follower)
    follower.wait_for_line(REFUSES)
    resume_with(pair, newer)


@SLOW
@AGES
def test_refuses_an_image_that_cannot_read_the_storage_after_a_pause(pair: Pair, age: str) -> None:
    """The loser resumes beside the image, and has seen neither the win nor the restart."""
    image, wrapper = take_image(pair, age), pair.leader.wrapper
    with pair.follower.service.frozen():
        newer = win_and_roll_back(pair, image)
        pair.leader.wrapper = ["unshare", "--mount", "sh", "-c", HIDE, pair.storage.location]
        pair.leader.start()
        pair.wait_for(pair.leader, "unprotected")
    pair.expect_no_writes(pair.follower)
    pair.follower.wait_for_line(REFUSES)
    pair.leader.wait_for_line(FENCED)
    pair.leader.wrapper = wrapper
    resume_with(pair, newer)


@SLOW
def test_admits_a_sound_holder_after_a_partition_without_the_storage(pair: Pair) -> None:
    with pair.follower.service.frozen():
        pair.cut()
        pair.cluster.client.write(pair.leader)
        pair.storage.stop()
    pair.expect_no_writes(pair.follower)
    pair.cluster.network.heal()
    pair.cluster.client.expect(pair.follower)
    assert pair.follower.count_lines(REFUSES) == pair.follower.count_lines("skipping the check") == 0


@SLOW
def test_names_the_rollback_as_the_cause_of_the_fence(pair: Pair) -> None:
    holder, cause = pair.leader, "data directory was rolled back"
    roll_back_holder(pair)
    start(holder, pair.follower)
    holder.wait_for_line("NOT_SERVING")
    assert holder.count_lines("the majority") == 0
    holder.refuses(cause, "etcdctl", "get", "key")
    report = holder.attempt("etcdctl", "doctor").text
    assert f"m1 is fenced: its {cause}" in report and "(m1) do not vote" in report, report
    assert "reach each other" not in report and "the majority" not in report, report
    for host in (holder, pair.follower):
        table = host.attempt("etcdutl", "recover", host.data_dir).text
        assert " rolled back " in table and "differs" not in table, table
    holder.stop()
    recover_refuses(holder, cause)


@SLOW
def test_marks_the_ticket_when_it_recovers_a_rolled_back_holder(pair: Pair) -> None:
    """The mark stops the original, if the recovered member is a clone."""
    roll_back_holder(pair)
    recover(pair.leader, "rolled back", "--yes")
    pair.leader.start()
    pair.cluster.client.write(pair.leader)
    assert any("ffffffffffffffff" in ticket.name for ticket in pair.storage.tickets())


@SLOW
@AGES
@pytest.mark.parametrize("taker", ["loser's recovery", "loser's restore", "holder's restore"])
def test_fences_a_rolled_back_holder_whose_ticket_was_taken(any_pair: Pair, age: str, taker: str) -> None:
    pair, holder, loser = any_pair, any_pair.leader, any_pair.follower
    save_snapshot(pair)
    image = take_image(pair, age)
    pair.leave_leader_alone()
    holder.crash()
    newer = pair.cluster.copy_disk(holder.disk)
    if taker == "loser's recovery":
        recover(loser, "has continued alone", "--yes")
        (loser.disk.data / "member/recovery-order").unlink()
    else:
        restored = holder if taker == "holder's restore" else loser
        assert TAKEN in restore_alone(pair, restored).text
        undo_restore(restored)
    holder.disk.copy_from(image)
    start(holder, loser)
    holder.wait_for_line(FENCED)
    resume_with(pair, newer)


@SLOW
def test_admits_a_holder_whose_note_was_deleted(pair: Pair) -> None:
    pair.leave_leader_alone()
    pair.leader.stop()
    (pair.leader.disk.data / "member/witness").unlink()
    start(pair.leader, pair.follower)
    pair.wait_until_paired()
    pair.cluster.client.expect(pair.follower)


@SLOW
def test_admits_a_partner_that_it_cannot_ask(pair: Pair) -> None:
    """The partner has a new address and no witness, so only its raft messages arrive."""
    crash(pair.leader, pair.follower)
    moved = pair.cluster.new_host(pair.leader.program, pair.cluster.copy_disk(pair.leader.disk))
    start(moved, pair.follower)
    pair.cluster.client.expect(pair.follower)


def test_does_not_bootstrap_a_holder_whose_disk_is_missing(pair: Pair) -> None:
    pair.leave_leader_alone()
    pair.leader.crash()
    disk = pair.cluster.copy_disk(pair.leader.disk)
    pair.leader.disk.wipe()
    reason = "the other initial member does not answer"
    waits = pair.leader.count_lines(reason)
    pair.leader.start()
    eventually("m1 waits", lambda: pair.leader.count_lines(reason) > waits)
    pair.follower.start()
    pair.leader.exits_with("has already been bootstrapped")
    resume_with(pair, disk)


@SLOW
def test_bootstraps_beside_a_founder_of_go(cluster: Cluster, ours: Path, theirs: Path) -> None:
    hosts = [cluster.new_host(ours), cluster.new_host(theirs)]
    use_witness(hosts[0], Directory(cluster.work / "witness").location)
    cluster.bootstrap_on(hosts)
    cluster.client.write(hosts[0])


@SLOW
@pytest.mark.parametrize("sign", ["answers", "holds"])
def test_restores_the_other_member_only_after_the_holder_has_stopped(any_pair: Pair, sign: str) -> None:
    pair, host = any_pair, any_pair.follower
    save_snapshot(pair)
    pair.leave_leader_alone()
    with host.settings_file.open("a") as settings:  # Only the settings have the credentials.
        settings.writelines(f"{name}={host.variables.pop(name)}\n" for name in KEYS)
    if sign == "holds":
        pair.cut()
    refusal = restore_alone(pair, host)
    assert refusal.status != 0 and f"m1 of the pair is running (it {sign}" in refusal.text
    assert STOP_IT in refusal.text and not list(host.disk.data.glob("before-*"))
    pair.leader.stop()
    assert TAKEN in restore_alone(pair, host).text
    pair.leader.start()
    pair.wait_for(pair.leader, "unprotected", HOLDS)
    pair.expect_no_writes(pair.leader)


@pytest.mark.parametrize("state", ["paired", pytest.param("alone", marks=SLOW)])
def test_leaves_the_ticket_in_a_rehearsal_on_a_clone(pair: Pair, state: str) -> None:
    save_snapshot(pair)
    if state == "alone":
        pair.leave_leader_alone()
    with pair.leader.service.frozen():
        clone = pair.cluster.new_host(pair.leader.program, pair.cluster.copy_disk(pair.leader.disk))
    use_witness(clone, pair.storage.location)
    refusal = restore_alone(pair, clone)
    assert refusal.status != 0 and STOP_IT in refusal.text and "member/witness" in refusal.text
    (clone.disk.data / "member/witness").unlink()
    assert restore_alone(pair, clone).status == 0
    assert not any("ffffffffffffffff" in ticket.name for ticket in pair.storage.tickets())
    pair.cluster.client.write(pair.leader)


def test_takes_the_ticket_only_in_a_restore_that_replaces_the_member(pair: Pair) -> None:
    host, copy = pair.leader, pair.cluster.work / "copy"
    save_snapshot(pair)
    pair.leave_leader_alone()
    (ticket,) = pair.storage.folder.glob(note_of(host)["ticket"] + ".*")
    assert restore_alone(pair, host).status != 0  # The server runs.
    host.crash()
    assert restore_alone(pair, host, "--bump-revision=0", "--mark-compacted=false").status != 0
    shutil.copytree(host.disk.data, copy)
    assert restore_alone(pair, host, f"--data-dir={copy}").status == 0
    assert ticket.exists()
    assert TAKEN in restore_alone(pair, host).text
    assert not ticket.exists()


@SLOW
def test_keeps_an_earlier_request_if_the_ticket_cannot_be_taken(pair: Pair) -> None:
    crash(pair.leader, pair.follower)
    survivor, folder = pair.follower, pair.storage.folder
    pair.storage.stop()
    recover(survivor, "may be lost", "--yes")
    pair.storage.resume()
    [request] = survivor.disk.data.rglob("recovery-order")
    earlier = request.read_bytes()
    read_only = f"mount --bind -o ro {folder} {folder}"
    line = f"{read_only} && etcdutl recover {survivor.data_dir} --yes"
    survivor.refuses("ticket cannot be taken", "unshare", "--mount", "sh", "-c", line)
    assert request.read_bytes() == earlier


@SLOW
def test_warns_of_a_loss_if_the_storage_hangs_during_a_recovery(pair: Pair) -> None:
    crash(pair.leader, pair.follower)
    for ticket in pair.storage.tickets():
        ticket.unlink()
        os.mkfifo(ticket)  # Opening it blocks, as on a hard NFS mount whose server is gone.
    assert "the storage does not answer" in recover(pair.follower, "may be lost")


def test_finishes_a_restore_without_the_storage_and_undoes_it(pair: Pair) -> None:
    save_snapshot(pair)
    pair.leave_leader_alone()
    pair.leader.crash()
    pair.storage.stop()
    outcome = restore_alone(pair, pair.leader)
    assert outcome.status == 0 and "ticket cannot be taken" in outcome.text
    pair.storage.resume()
    assert TAKEN in restore_alone(pair, pair.follower).text
    for host in (pair.leader, pair.follower):
        undo_restore(host)
    assert "has taken the witness's ticket" in recover(pair.follower, "may be lost")
    pair.leader.start()
    pair.wait_for(pair.leader, "unprotected", HOLDS)
    pair.follower.start()
    pair.wait_until_paired()
    pair.cluster.client.expect(pair.follower)


@SLOW
def test_takes_the_ticket_in_a_restore_of_the_archive(cluster: Cluster, ours: Path) -> None:
    cluster.settings["ARCHIVE_TO"] = str(cluster.work / "archive")
    pair = start_pair(cluster, ours, Directory(cluster.work / "witness"))
    wait_for_archive(cluster, pair.leave_leader_alone())
    pair.leader.stop()
    settings = f"--settings-from={pair.follower.settings_file}"
    assert TAKEN in pair.follower.run("etcdutl", "archive", "restore", settings)
    pair.leader.start()
    pair.expect_no_writes(pair.leader)
