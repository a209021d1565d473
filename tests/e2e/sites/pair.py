"""Two running members with --witness."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.host import Host
from harness.system import eventually, within
from harness.witness import Directory, are_paired, use_witness, witness_of

SLOW = pytest.mark.slow
HOLDS = "the other member has won the ticket"
# A follower claims after two seconds, and a claim is quick.
LONGER_THAN_A_FAILOVER_S = 5


@dataclass(frozen=True)
class Pair:
    cluster: Cluster
    storage: Directory
    leader: Host  # At the start.
    follower: Host

    def wait_until_paired(self) -> None:
        hosts = self.leader, self.follower
        eventually("the members are paired", lambda: are_paired(*hosts))

    def wait_for(self, host: Host, state: str, reason: str = "") -> None:
        def is_reached() -> bool:
            found = witness_of(host)
            return found[0] == state and reason in found[1]

        eventually(f"{host.name} is {state} ({reason})", is_reached)

    def expect_no_writes(self, host: Host) -> None:
        assert not within(LONGER_THAN_A_FAILOVER_S, lambda: self.cluster.client.try_write(host))

    def cut(self) -> None:
        self.cluster.network.block_between(1, 2)

    def expect_two_histories(self, one: Host, other: Host) -> None:
        """It is the outcome of the accidents that the manual prints in bold."""
        client = self.cluster.client
        keys = client.write(one), client.write(other)
        assert keys[1] not in client.read(one) and keys[0] not in client.read(other)

    def leave_leader_alone(self) -> int:
        """Returns a key that only the leader has."""
        self.follower.crash()
        return self.cluster.client.write(self.leader)


def start_two(cluster: Cluster, program: Path, *locations: str) -> list[Host]:
    hosts = [cluster.new_host(program) for _ in locations]
    for host, location in zip(hosts, locations, strict=True):
        use_witness(host, location)
    cluster.bootstrap_on(hosts)
    cluster.make_leader(hosts[0])
    cluster.client.write(hosts[0])
    return hosts


def start_pair(cluster: Cluster, program: Path, storage: Directory) -> Pair:
    pair = Pair(cluster, storage, *start_two(cluster, program, *[storage.location] * 2))
    pair.wait_until_paired()
    return pair
