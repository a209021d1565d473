"""What must hold in every run, whichever events were drawn."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager
from pathlib import Path

from harness.client import Client
from harness.disk import Disk
from harness.host import Host
from harness.system import NoAnswer

from robustness.drill.copies import Holdings

LAST_COPY = "no program of ours destroys the last copy of an acknowledged write without consent"
COMMAND = "a command that exits with 0 has done what it says"
ONE_CLUSTER = "a procedure followed to its end leaves exactly one cluster"
MAJORITY = "with a sound majority the cluster serves, and nothing is lost"
NO_REFUSAL = "a restore is not refused where only one answer is possible"
FULL_DISK = "a member whose disk is full keeps running"
UNNOTICED = "with a sound majority, a client of all members notices no fault for long"
STAGED = "edited settings take effect only when the service starts the member"
NO_CRASH = "a member never crashes, and exits only for a cause"
SELF_REPAIR = "a member repairs itself where the manual says so"
REJOIN = "rejoin accepts a stopped member that has data and space"
ARCHIVED = "the archive gets the writes of a whole cluster"
OWED = "a write is lost only where an event or the operator has given it up"
LEDGER = "deletions and leases last as long as the writes after them"
BUMP = "revisions rise with each recovery, and stay below 10^14"
PREVIEW = "rejoin without --yes lists the keys that only this member has"
KEPT = "after a procedure, each write that the accident has left is in the cluster or in kept files"
CANCELED = "a canceled rejoin leaves the member as it was"
ZEROED = "a member with a zeroed note is fenced until a majority has its data"
STAYS_OUT = "a removed member with data stays out until the operator consents"
UNEQUAL = "one member's settings do not weaken the archive"
QUOTA = "a full prefix refuses puts through every member, and stops no other write"
CERTIFICATES = "a rotation of the CA shuts out no member, and a revocation shuts out only one"
FAILOVER = "with a sound storage, a pair outlasts the loss of either member"
PAIRS = "two sound members pair by themselves"
OLD_DATA = "a pair does not serve old data by itself"
FRESH = "a linearizable read has every write that was acknowledged before it"

SNAPSHOT_LINE = "applied incoming Raft snapshot"
EXCHANGE_TIMEOUT_S = 10  # A member that exchanges its database has none for a moment.


class Violation(Exception):
    def __init__(self, judge: str, detail: str) -> None:
        super().__init__(f"{judge}: {detail}")
        self.judge, self.detail = judge, detail


def describe(writes: Collection[int]) -> str:
    return f"{len(writes)} acknowledged writes (keys {min(writes)} to {max(writes)})"


def agreed_keys(client: Client, hosts: list[Host]) -> dict[int, str]:
    """The keys that all hosts serve, if they are one history. Raises NoAnswer otherwise."""
    for host in hosts:
        client.write(host, client.call_once)
    probe = {"key": "AA=="}
    revision = int(client.call_once(hosts[0], "kv/range", probe)["header"]["revision"])
    first, *others = [client.read(host, revision) for host in hosts]
    for host, keys in zip(hosts[1:], others, strict=True):
        if keys != first:
            raise NoAnswer(f"{hosts[0].name} and {host.name} serve different keys")
    return first


def check_voters(client: Client, hosts: list[Host], ignored: Host | None = None) -> None:
    """Raises NoAnswer unless each host lists exactly these hosts, as voters."""
    answers = [client.call_once(h, "cluster/member/list", {"linearizable": True}) for h in hosts]
    wanted = {(a["header"]["member_id"], h.peer_url) for a, h in zip(answers, hosts, strict=True)}
    for host, answer in zip(hosts, answers, strict=True):
        members = [
            m for m in answer["members"] if not ignored or ignored.peer_url not in m["peerURLs"]
        ]
        has_learner = any(member.get("isLearner") for member in members)
        if has_learner or {(member["ID"], member["peerURLs"][0]) for member in members} != wanted:
            names = [m.get("name", "?") + " (learner)" * m.get("isLearner", 0) for m in members]
            raise NoAnswer(f"{host.name} lists the members {', '.join(sorted(names))}")


class LastCopyJudge:
    """Compares the disks from one look to the next.

    A write that has vanished from all disks counts against the programs under test, if one of
    them has had a sound copy and no consent.
    """

    def __init__(self, client: Client, hosts: list[Host], ours: Path, repair: str) -> None:
        self.client, self.hosts, self.ours, self.repair = client, hosts, ours, repair
        self.holdings: dict[Disk, Holdings] = {}
        self.consented: set[Disk] = set()
        self.earlier_snapshots: dict[Host, int] = {}  # Those of the rounds before this one.
        self.starts_seen: dict[Host, int] = {}
        self.has_excused_a_snapshot = False  # In this round.

    def refresh(self) -> set[int]:
        for host in self.hosts:
            self.holdings.setdefault(host.disk, Holdings(host.disk))
        for holdings in self.holdings.values():
            holdings.refresh()
        return set().union(*(holdings.writes for holdings in self.holdings.values()))

    def has_run_only_ours(self, host: Host) -> bool:
        """Considers the time since the previous call."""
        since, self.starts_seen[host] = self.starts_seen.get(host, 1), max(1, len(host.started))
        return set(host.started[since - 1 :]) == {self.ours}

    def has_trusted_a_snapshot(self, host: Host) -> bool:
        """--repair=never is consent to any snapshot of a leader, as in etcd."""
        earlier = self.earlier_snapshots.get(host, 0)
        return self.repair == "never" and host.count_lines(SNAPSHOT_LINE) > earlier

    def look(self) -> None:
        before = {disk: holdings.sound_writes for disk, holdings in self.holdings.items()}
        remaining = self.refresh()
        guarded = {
            host: before.get(host.disk, set()) & set(self.client.acknowledged.copy())
            for host in self.hosts
            if self.has_run_only_ours(host) and host.disk not in self.consented
        }
        end = time.monotonic() + EXCHANGE_TIMEOUT_S
        while losers := [
            host
            for host, writes in guarded.items()
            if writes - remaining and not self.has_trusted_a_snapshot(host)
        ]:
            if time.monotonic() > end:
                lost = set().union(*guarded.values()) - remaining
                names = ", ".join(host.name for host in losers)
                raise Violation(LAST_COPY, f"{names} gave up the last copy of {describe(lost)}")
            time.sleep(0.5)
            remaining = self.refresh()
        self.has_excused_a_snapshot |= any(writes - remaining for writes in guarded.values())

    @contextmanager
    def tampering(self, *disks: Disk) -> Iterator[None]:
        """The drill changes these disks itself, which counts against nobody."""
        self.look()
        yield
        for disk in disks:
            self.holdings[disk] = Holdings(disk)
            self.holdings[disk].refresh()

    def consent(self, *disks: Disk) -> None:
        """The operator gives up the data of these disks. This lasts until the round ends."""
        self.look()
        self.consented.update(disks)

    def end_consent(self) -> None:
        self.consented.clear()
        self.has_excused_a_snapshot = False
        self.earlier_snapshots = {host: host.count_lines(SNAPSHOT_LINE) for host in self.hosts}

    def watch(self, timeout_s: float, condition: Callable[[], object]) -> str | None:
        """Keeps looking until the condition holds. After the timeout, returns why it does not."""
        end = time.monotonic() + timeout_s
        while True:
            self.look()
            reason = ""
            try:
                if condition():
                    return None
            except NoAnswer as error:
                reason = str(error)
            if time.monotonic() > end:
                return reason
            time.sleep(0.5)
