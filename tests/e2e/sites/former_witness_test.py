"""A pair whose witness is moved or turned off leaves no ticket that an old disk could use."""

from __future__ import annotations

import pytest
from harness.disk import Disk
from harness.host import Host
from harness.system import within
from harness.witness import Directory

from e2e.repair.steps import crash, recover, start
from e2e.sites.pair import LONGER_THAN_A_FAILOVER_S, SLOW, Pair

pytestmark = pytest.mark.cluster(restarts=False)

GAVE_UP = "gave up the ticket of the former witness"


def stop_holder(pair: Pair) -> Disk:
    """Both members are down afterwards. Returns an image of the holder's disk."""
    pair.leave_leader_alone()
    pair.leader.stop()
    return pair.cluster.copy_disk(pair.leader.disk)


def start_with_witness(location: str | None, *hosts: Host) -> None:
    for host in hosts:
        host.configure(WITNESS=location)
    start(*hosts)


@pytest.mark.parametrize("is_moved", [True, pytest.param(False, marks=SLOW)])
def test_keeps_an_old_image_from_holding(any_pair: Pair, is_moved: bool) -> None:
    pair, image = any_pair, stop_holder(any_pair)
    location = Directory(pair.cluster.work / "new").location if is_moved else None
    start_with_witness(location, pair.leader, pair.follower)
    pair.cluster.client.write(pair.follower)
    if is_moved:
        pair.wait_until_paired()
    within(LONGER_THAN_A_FAILOVER_S, lambda: not pair.storage.tickets())
    crash(pair.leader, pair.follower)
    pair.leader.disk.copy_from(image)
    start_with_witness(pair.storage.location, pair.leader)
    pair.expect_no_writes(pair.leader)


@SLOW
def test_warns_and_retries_while_the_former_storage_is_unmounted(pair: Pair) -> None:
    stop_holder(pair)
    pair.storage.stop()
    pair.storage.folder.mkdir()  # The empty mount point.
    start_with_witness(None, pair.leader, pair.follower)
    pair.leader.wait_for_line("failed to delete the ticket of the former witness")
    pair.cluster.client.write(pair.leader)
    pair.storage.resume()
    pair.leader.wait_for_line(GAVE_UP)
    assert not pair.storage.tickets()


@SLOW
def test_keeps_the_ticket_until_the_other_member_is_back(pair: Pair) -> None:
    """The holder is started without the variable by mistake."""
    stop_holder(pair)
    start_with_witness(None, pair.leader)
    pair.expect_no_writes(pair.leader)
    pair.leader.crash()
    start_with_witness(pair.storage.location, pair.leader)
    pair.cluster.client.expect(pair.leader)


@SLOW
def test_keeps_the_ticket_if_a_copy_of_the_holder_is_recovered(pair: Pair) -> None:
    image = stop_holder(pair)
    pair.leader.configure(WITNESS=None)
    recover(pair.leader, "this member has won", "--yes")
    pair.leader.start()
    pair.cluster.client.expect(pair.leader)
    assert not within(2, lambda: not pair.storage.tickets())
    pair.leader.crash()
    pair.leader.disk.copy_from(image)
    start_with_witness(pair.storage.location, pair.leader)
    pair.cluster.client.expect(pair.leader)
