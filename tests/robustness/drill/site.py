"""The state of one run: its hosts, what has happened to them, and the operator's terminal."""

from __future__ import annotations

import os
import random
import shutil
import subprocess
import time
from collections.abc import Callable, Container
from dataclasses import dataclass, field
from pathlib import Path

from harness.client import ROOT_USER, Write
from harness.cluster import Cluster
from harness.disk import Disk
from harness.host import Host
from harness.metrics import metrics_of
from harness.system import NoAnswer, as_user

from robustness.drill.churn import keep_churning
from robustness.drill.config_file import use_config_file
from robustness.drill.copies import search
from robustness.drill.greed import BUDGET_BYTES, keep_uploading
from robustness.drill.judges import (
    MAJORITY,
    ONE_CLUSTER,
    LastCopyJudge,
    Violation,
    agreed_keys,
    check_voters,
)
from robustness.drill.keep_alive import KeepAliveClient
from robustness.drill.ledger import Ledger
from robustness.drill.plan import Settings
from robustness.drill.tally import Allowance, Tally

DISK_MIB = 400  # A WAL preallocates two segments of 64 MB, and a repair keeps them.
REPAIR_SPACE_MIB = 160  # Two more segments, the reserve and a database.
NOBODY = 65534
WRITE_PAUSE_S = 0.6
BATCH_TIMEOUT_S = 4
EXPECT_TIMEOUT_S = 150  # On a busy machine, members with TLS may need over a minute to reconnect.
TIME_LIMITS_S = {"outage": 30, "repair": 45}


@dataclass
class Trouble:
    """What the events of the current round have done."""

    disturbed: set[Host] = field(default_factory=set)  # Down or cut off for a while.
    frozen: set[Host] = field(default_factory=set)  # Disturbed, with open client connections.
    damaged: set[Host] = field(default_factory=set)  # With rotten bytes.
    misled: set[Host] = field(default_factory=set)  # With other data than they had stored.
    forgetful: set[Host] = field(default_factory=set)  # Misled, and voting under their old ids.
    filled: set[Host] = field(default_factory=set)  # Disturbed by a full disk.
    joining: set[Host] = field(default_factory=set)  # The operator makes them new members.
    kinds: list[str] = field(default_factory=list)  # The events so far.
    broken: set[tuple[Host, str]] = field(default_factory=set)  # The "db", "WAL" or "disk".
    unchecked: set[Host] = field(default_factory=set)  # Damaged while pages lacked checksums.
    settled: set[int] = field(default_factory=set)  # The keys in all databases before the round.
    staged: dict[Host, int] = field(default_factory=dict)  # The number of starts before the edit.
    undo: list[Callable[[], None]] = field(default_factory=list)

    def is_present(self) -> bool:
        return bool(self.disturbed or self.damaged or self.misled)


@dataclass(frozen=True)
class Backup:
    source: str  # A snapshot's file, or a time.
    writes: dict[int, Write]  # Acknowledged before it began.
    members: str
    first_later_key: int = 0  # Drawn after it was saved.
    saved_at_s: int = field(default_factory=lambda: int(time.time()))


def is_log(line: str) -> bool:
    return line.startswith("{") or "\tinfo\t" in line


def names(hosts: list[Host]) -> str:
    return ", ".join(host.name for host in hosts)


def member_list(hosts: list[Host]) -> str:
    return ",".join(sorted(f"{host.name}={host.peer_url}" for host in hosts))


def lacks_space(host: Host) -> bool:
    return any(shutil.disk_usage(one).free < REPAIR_SPACE_MIB * 2**20 for one in host.disk.volumes)


class Site:
    def __init__(self, work: Path, settings: Settings, programs: dict[str, Path]) -> None:
        self.settings, self.programs, self.ours = settings, programs, programs["ours"]
        self.cluster = Cluster(work, tls=settings.tls)
        if settings.tls:  # The other seeds show that members accept new connections throughout.
            self.cluster.client = KeepAliveClient(self.cluster.client.tls)
        self.client = self.cluster.client
        self.copies = LastCopyJudge(self.client, self.cluster.hosts, self.ours, settings.repair)
        self.members: list[Host] = []  # The hosts that the operator wants in the cluster.
        self.backups: list[Backup] = []
        self.trouble = Trouble()
        self.tally = Tally()
        self.ledger = Ledger(self.client)
        self.given_up: dict[int, Allowance] = {}  # The keys that may be lost, and why.
        self.moved_away: set[int] = set()  # The writes in kept files that have left the hosts.
        self.judged_processes: set[subprocess.Popen[bytes]] = set()
        self.may_have_forked = False  # Whether the archive may have histories that compete.
        self.recovered_revision = 0  # The latest one that a recovery has taken from the clock.
        self.is_ahead_of_clock = False
        self.chance = random.Random(0)  # Each event seeds it.
        self.interrupts = False  # Whether the current procedure is interrupted.
        self.begun = time.monotonic()
        self.journal = work / "events.log"
        self.cluster.settings |= {
            "SNAPSHOT_COUNT": str(settings.snapshot_count),
            "SNAPSHOT_CATCHUP_ENTRIES": str(settings.snapshot_count // 2),
            "SCRUB_INTERVAL": "5s",
        }
        if settings.archive:
            self.cluster.settings["ARCHIVE_TO"] = str(work / "archive")
        if settings.older == "3.6":  # This keeps the way back open, also after a new bootstrap.
            self.cluster.settings["CLUSTER_VERSION"] = "3.6"
        self.give_to_service(work, *work.iterdir())

    def close(self) -> None:
        self.cluster.close()

    def give_to_service(self, *paths: Path) -> None:
        for path in paths if self.settings.service_user else ():
            os.chown(path, NOBODY, NOBODY)

    def note(self, text: str) -> None:
        clock = time.strftime("%H:%M:%S", time.gmtime())
        text = text.replace(f"{self.cluster.work}/", "")
        with self.journal.open("a") as journal:
            print(f"{clock} {time.monotonic() - self.begun:5.1f} s  {text}", file=journal)

    def allow(self, allowance: Allowance, detail: str = "") -> None:
        self.tally.allowed.append(allowance)
        self.note(f"allowed: {allowance}" + f" ({detail})" * bool(detail))

    def count(self, judged: str) -> None:
        self.tally.judged.append(judged)

    def give_up(self, allowance: Allowance, *, kept: Container[int]) -> None:
        """All other writes that have begun so far may be lost."""
        for key in range(next(self.client.serials)):
            if key not in kept:
                self.given_up.setdefault(key, allowance)

    def expect_fork(self) -> None:
        """The current event can begin a second history in the archive."""
        self.may_have_forked = self.settings.archive

    def new_disk(self) -> Disk:
        disk = self.cluster.new_disk(has_wal_dir=self.settings.wal_dir, size_mib=DISK_MIB)
        self.give_to_service(*disk.volumes)
        return disk

    def new_host(self, program: Path, disk: Disk) -> Host:
        host = self.cluster.new_host(program, disk)
        self.give_to_service(host.root)
        host.cores = self.settings.cores or host.cores
        if self.settings.service_user:
            host.wrapper = as_user(NOBODY)
        return host

    def new_member(self, program: Path) -> Host:
        host = self.new_host(program, self.new_disk())
        self.install(host, program)
        self.members.append(host)
        self.client.keep_writing(host, WRITE_PAUSE_S)
        if self.settings.churn:
            keep_churning(self.client, host)
        if self.settings.short_of_memory:
            host.configure(MEMORY_BUDGET=str(BUDGET_BYTES))
            keep_uploading(self.client, host)
        if self.settings.config_file:
            use_config_file(host, self.ours)
        return host

    def install(self, host: Host, program: Path) -> None:
        host.program = program
        priority = self.settings.priorities[host.number % len(self.settings.priorities)]
        host.configure(LEADER_PRIORITY=str(priority) if priority else None)
        host.configure(REPAIR=self.settings.repair)

    def set_join(self, host: Host) -> None:
        host.configure(JOIN=",".join(member.peer_url for member in self.members))

    def initial_cluster(self) -> str:
        return member_list(self.members)

    def choose(self, scope: str) -> list[Host]:
        count = {"one": 1, "most": len(self.members) // 2 + 1, "all": len(self.members)}[scope]
        return self.chance.sample(self.members, count)

    def others(self, hosts: list[Host]) -> list[Host]:
        return [host for host in self.members if host not in hosts]

    def wipe(self, host: Host) -> None:
        host.crash()
        with self.copies.tampering(host.disk):
            host.disk.wipe()

    def wait(self, seconds: float) -> None:
        self.copies.watch(seconds, lambda: False)

    def work(self) -> None:
        """Lets some seconds pass. At times the clients then write a batch."""
        seconds, batch = self.chance.uniform(1, 5), self.chance.choice((0, 20, 60))
        self.wait(seconds)
        end = time.monotonic() + BATCH_TIMEOUT_S
        for host in self.members:
            while batch and time.monotonic() < end and self.client.try_write(host):
                batch -= 1
        self.copies.look()

    def delete_and_lease(self, host: Host) -> None:
        self.expect(MAJORITY, f"{host.name} grants leases", lambda: self.ledger.add_entry(host))

    def is_interrupted(self) -> bool:
        return self.interrupts and self.chance.random() < 0.7

    def interrupt(self, host: Host) -> None:
        """In an interrupted procedure, may kill the host within its next two seconds."""
        if self.is_interrupted():
            time.sleep(2 * self.chance.random() ** 3)
            self.note(f"kill {host.name}")
            host.crash()
            host.start()

    def restart(self, host: Host) -> None:
        """Restarts one member of a whole cluster, and waits until the cluster is whole again."""
        host.stop()
        host.start()
        self.interrupt(host)
        self.expect_end("outage", MAJORITY, f"all serve after {host.name} restarts", self.is_whole)

    def serves(self, host: Host) -> bool:
        return self.client.try_write(host)

    def has_metric(self, host: Host, series: str, value: float) -> bool:
        """False if the member does not answer."""
        if host in self.trouble.frozen:
            return False
        try:
            return metrics_of(host).get(series) == value
        except NoAnswer:
            return False

    def is_whole(self) -> bool:
        """Whether the members are one cluster with equal keys. NoAnswer says why not."""
        check_voters(self.client, self.members)
        agreed_keys(self.client, self.members)
        return self.has_sound_logs()

    def has_sound_logs(self) -> bool:
        for host in self.members:
            if search(host.disk.segments()).is_rotten:
                raise NoAnswer(f"the WAL of {host.name} is rotten")
        return True

    def expect(self, judge: str, what: str, condition: Callable[[], object]) -> None:
        reason = self.copies.watch(EXPECT_TIMEOUT_S, condition)
        if reason is not None:
            raise Violation(judge, f"timed out: {what} ({reason})")

    def runs_ours(self, *hosts: Host) -> bool:
        """Whether the hosts run the program under test, also after their next start."""
        return all({host.program, *host.started[-1:]} == {self.ours} for host in hosts)

    def expect_end(self, wait: str, judge: str, what: str, condition: Callable[[], object]) -> None:
        """Like expect(), but within the time limit of this kind of wait."""
        limit_s, begun = TIME_LIMITS_S[wait], time.monotonic()
        if (reason := self.copies.watch(limit_s, condition)) is not None:
            may_be_slow = self.settings.tls or self.settings.short_of_memory
            if self.runs_ours(*self.members) and not may_be_slow:
                raise Violation(judge, f"not within {limit_s} s: {what} ({reason})")
            self.allow(Allowance.SLOW, what)
            self.expect(judge, what, condition)
        longest_s = self.tally.longest_s
        longest_s[wait] = max(longest_s.get(wait, 0), time.monotonic() - begun)

    def read(self, judge: str, hosts: list[Host]) -> dict[int, str]:
        """The keys of hosts that must serve one history."""
        keys: dict[int, str] = {}

        def agree() -> bool:
            keys.update(agreed_keys(self.client, hosts))
            return True

        self.expect(judge, f"{names(hosts)} serve the same keys", agree)
        return keys

    def insist(self, host: Host, *words: str, done: str = "") -> None:
        """Retries etcdctl. The error `done` shows that an earlier attempt has taken effect."""

        def succeeds() -> bool:
            is_done, output = self.execute(host, "etcdctl", *words)
            if is_done or (done and done.lower() in output.lower()):
                return True
            time.sleep(1)
            return False

        self.expect(ONE_CLUSTER, f"etcdctl {' '.join(words)} succeeds", succeeds)

    def execute(
        self, host: Host, tool: str, *words: str | Path, timeout_s: float = 120
    ) -> tuple[bool, str]:
        """Whether the command exits with 0, and its output. It is killed after the timeout."""
        command = host.command(self.ours.with_name(tool), *words)
        variables = dict(host.variables)
        if self.settings.users:
            variables["ETCDCTL_USER"] = "{name}:{password}".format(**ROOT_USER)
        shown = f"{host.name}$ {tool} {' '.join(map(str, words))}"
        try:
            done = subprocess.run(
                command, env=variables, timeout=timeout_s, check=False, capture_output=True
            )
        except subprocess.TimeoutExpired:
            self.note(f"{shown}  (killed)")
            return False, ""
        output = (done.stdout + done.stderr).decode(errors="replace")
        lines = [line for line in output.splitlines() if line and not is_log(line)]
        said = " | ".join(lines[-3:])[-400:]
        self.note(f"{shown}  (exit {done.returncode}) {said}")
        return done.returncode == 0, output
