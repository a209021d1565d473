"""A removed member with --join returns only where the operator has meant it to."""

from __future__ import annotations

from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.host import Host
from harness.system import eventually

from e2e.repair.steps import consent, lose_data, offsets_of, peer_urls

pytestmark = pytest.mark.cluster(restarts=False)

STAYS_OUT = "to add it again, run 'etcdutl rejoin --yes'"


def remove_the_third(cluster: Cluster, ours: Path, *, is_down: bool, **settings: str) -> Host:
    """The member is stopped afterwards."""
    m1, _, m3 = cluster.bootstrap(ours, ours, ours, JOIN=peer_urls(3), **settings)
    cluster.client.write(m3)
    cluster.make_leader(m1)
    member_id = cluster.member_id(m3)
    if is_down:
        m3.crash()
    cluster.remove_member(m1, member_id)
    if not is_down:
        m3.wait_for_line("was removed and idles")
        m3.stop()
    return m3


@pytest.mark.parametrize("is_down", [False, True])
def test_stays_out_until_the_operator_consents(cluster: Cluster, ours: Path, is_down: bool) -> None:
    m3 = remove_the_third(cluster, ours, is_down=is_down)
    m1 = cluster.hosts[0]
    later = cluster.client.write(m1)

    def restart() -> None:
        m3.stop()
        lines = m3.count_lines(STAYS_OUT)
        m3.start()
        eventually("m3 stays out", lambda: m3.count_lines(STAYS_OUT) > lines)

    for _ in range(3):
        restart()
    assert len(cluster.members(m1)) == 2
    assert not offsets_of(cluster, later, m3.disk.db)
    consent(m3)
    cluster.wait_for_voters(3)


@pytest.mark.parametrize("is_down", [False, True])
def test_returns_if_the_cluster_removes_absent_members(
    cluster: Cluster, ours: Path, is_down: bool
) -> None:
    remove_the_third(cluster, ours, is_down=is_down, REMOVE_ABSENT_AFTER="10m").start()
    cluster.wait_for_voters(3)


def test_returns_with_an_empty_directory(cluster: Cluster, ours: Path) -> None:
    m3 = remove_the_third(cluster, ours, is_down=True)
    lose_data(m3)
    m3.start()
    cluster.wait_for_voters(3)


def test_returns_after_it_has_replaced_itself_without_its_disk(cluster: Cluster, ours: Path) -> None:
    *_, m3 = cluster.bootstrap(ours, ours, ours, JOIN=peer_urls(3))
    cluster.client.write(m3)
    for disk in (cluster.new_disk(), m3.disk):
        m3.stop()
        m3.mount(disk)
        m3.start()
        cluster.wait_for_voters(3)
