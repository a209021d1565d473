"""A site of two voters with a witness, and at times a read replica."""

from __future__ import annotations

import threading
from contextlib import suppress
from pathlib import Path

from harness.client import encoded
from harness.disk import Disk
from harness.host import Host
from harness.system import NoAnswer
from harness.witness import Bucket, Directory, note_of, use_witness, witness_of

from robustness.drill.judges import (
    FAILOVER,
    FRESH,
    ONE_CLUSTER,
    Violation,
    agreed_keys,
    check_voters,
)
from robustness.drill.plan import Settings
from robustness.drill.procedures import listed
from robustness.drill.site import WRITE_PAUSE_S, Site, names

READ_PAUSE_S = 0.3


class PairSite(Site):
    """The replica is none of the `members`, which are the voters."""

    def __init__(self, work: Path, settings: Settings, programs: dict[str, Path]) -> None:
        super().__init__(work, settings, programs)
        self.storage = (Bucket if settings.witness == "bucket" else Directory)(work / "witness")
        self.other_storage = Directory(work / "other-witness")
        self.replica: Host | None = None
        self.stale_reads: list[tuple[Host, int]] = []
        self.cluster.settings["MAX_LEARNERS"] = "2"

    def close(self) -> None:
        super().close()
        self.storage.close()

    def new_host(self, program: Path, disk: Disk) -> Host:
        host = super().new_host(program, disk)
        use_witness(host, self.storage.location)
        self.client.writers.append(threading.Thread(target=self.keep_reading, args=[host]))
        self.client.writers[-1].start()
        return host

    def keep_reading(self, host: Host) -> None:
        while not self.client.is_closed.wait(READ_PAUSE_S):
            key = max(self.client.acknowledged.copy(), default=0)
            with suppress(NoAnswer):
                answer = self.client.call_once(host, "kv/range", {"key": encoded(str(key))})
                if key and "kvs" not in answer:
                    self.stale_reads.append((host, key))

    def check_reads(self) -> None:
        while self.stale_reads:
            host, key = self.stale_reads.pop()
            if key not in self.given_up:
                raise Violation(FRESH, f"{host.name} has answered without the key {key}")

    def is_whole(self) -> bool:
        check_voters(self.client, self.members, ignored=self.replica)
        agreed_keys(self.client, self.members)
        return self.has_sound_logs()

    def check_states(self) -> None:
        for host in self.members:
            state, reason = witness_of(host)
            if state != "paired":
                raise NoAnswer(f"{host.name} is {state}: {reason}")

    def is_paired(self) -> bool:
        """The members notice an emptied storage only at their next read of the ticket.

        They may begin to pair again while this looks, so it asks them before and after.
        """
        self.check_states()
        tickets = {note_of(host)["ticket"] for host in self.members}
        self.check_states()
        return len(tickets) == 1 and not self.storage.lacks(tickets.pop())

    def keep_replica(self) -> None:
        """Adds the replica at the start, and again after a procedure has removed it."""
        if not self.replica:
            self.replica = self.new_host(self.ours, self.new_disk())
            self.replica.configure(REPLICA="true", INITIAL_CLUSTER_STATE="existing")
            self.client.keep_writing(self.replica, WRITE_PAUSE_S)
        replica, guide = self.replica, self.members[0]

        def listings() -> list[bool]:
            own = [one for one in listed(self, guide) if replica.peer_url in one["peerURLs"]]
            return [one.get("isLearner", False) for one in own]

        if not listings():
            self.note(f"add the replica {replica.name}")
            self.wipe(replica)
            self.set_join(replica)
        replica.start()
        self.read(ONE_CLUSTER, [guide, replica])
        if listings() != [True]:
            raise Violation(ONE_CLUSTER, f"the replica {replica.name} is no learner")
        self.ledger.check(replica)
        self.count("rounds with a replica")


def expect_failover(site: PairSite, hosts: list[Host]) -> None:
    what = f"one of {names(hosts)} takes writes"
    site.expect_end("outage", FAILOVER, what, lambda: any(map(site.serves, hosts)))
    site.count("failovers")
