"""Three voters with users and an archive, a replica, and a standing copy."""

from __future__ import annotations

import json
import struct
import time
from collections.abc import Callable
from datetime import datetime
from pathlib import Path

from harness.metrics import metrics_of
from harness.system import within

from robustness.soak.site import Violation
from robustness.soak.year.clock import DAY_S, HOUR_S, MINUTE_S
from robustness.soak.year.site import YearSite, wait_until

# The files of these days have expired before the weeks that growth.py compares.
HEAVY_DAYS = (3, 180, 340)
HEAVY_ROUNDS, HEAVY_SHIFTS = 10_000, 8  # A gigabyte, with a leap after each shift.
KEEPER_INTERVAL_S = 10 * MINUTE_S


def hash_after_bump(hash_kv: int, new_revision: int) -> int:
    """A restore appends an empty record for its new revision. HashKV is a CRC-32C of records."""
    crc = hash_kv ^ 0xFFFFFFFF
    for byte in struct.pack(">qcq", new_revision, b"_", 0):
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


class Trio(YearSite):
    def set_up(self) -> None:
        self.cluster.settings["ARCHIVE_TO"] = self.storage.location
        self.voters = self.cluster.bootstrap_on([self.new_member() for _ in range(3)])
        replica = self.new_member()
        replica.configure(REPLICA="true", JOIN=",".join(host.peer_url for host in self.voters))
        replica.start()
        self.client.revision(replica)
        self.client.enable_users(self.voters[0])
        self.start_application(logs_in=True)
        wait_until("the archive has a full copy", lambda: self.newest_base_time() > 0)
        # The copy looks once after each leap, so its requests do not depend on the machine's speed.
        flags = ("--copy", self.copy, "--interval=10m")
        self.spawn("copy", "etcdutl", "archive", "follow", self.storage.location, *flags)

    def live(self, day: int) -> None:
        yesterday, copy_time = self.newest_base_time(), time.time()
        if day % 30 == 15:
            self.cluster.make_leader(self.voters[day // 30 % 3])
        rounds, shifts = (HEAVY_ROUNDS, HEAVY_SHIFTS) if day in HEAVY_DAYS else (1, 1)
        for _ in range(shifts):
            self.wait_for_archive(self.application.work(rounds // shifts))
            self.leap(DAY_S // shifts)
        wait_until("the archive has a new full copy", lambda: self.newest_base_time() > yesterday)
        # Two members may have stored a copy after one leap. Only one of those copies is verified.
        self.wait_for_chore(
            "yesterday's full copy is verified",
            lambda: self.newest_base_time("verified.json") > yesterday - HOUR_S,
        )
        self.wait_for_chore("the standing copy follows", lambda: self.copy_time() > copy_time)

    def wait_for_chore(self, what: str, is_done: Callable[[], bool]) -> None:
        """If a leap has interrupted the chore, its next attempt is due ten minutes later."""

        def is_done_or_leap() -> bool:
            requests = self.storage.requests
            if within(2, is_done):
                return True
            if self.storage.requests == requests:
                self.leap(KEEPER_INTERVAL_S)
            return False

        wait_until(what, is_done_or_leap)

    def wait_for_archive(self, revision: int) -> None:
        def has_revision() -> bool:
            logs = [file for file in self.storage.files() if file.parent.name == "log"]
            bases = self.bases("base.json")
            revisions = [log.name.split("-")[2] for log in logs] + [base[1] for base in bases]
            return max(map(int, revisions)) >= revision

        wait_until(f"the archive has revision {revision}", has_revision)

    def bases(self, marker: str) -> list[list[str]]:
        """The index, revision, time and writer of each full copy that has this file."""
        return [file.parent.name.split("-") for file in self.storage.files() if file.name == marker]

    def newest_base_time(self, marker: str = "base.json") -> float:
        times = [datetime.fromisoformat(base[2]).timestamp() for base in self.bases(marker)]
        return max(times, default=0)

    def copy_time(self) -> float:
        try:
            return (self.copy / "db").stat().st_mtime
        except FileNotFoundError:
            return 0

    def finish(self) -> None:
        """A restore drops all history. So the cluster does the same before it gives its hash."""
        host = self.voters[0]
        compaction = {"revision": self.application.work(1), "physical": True}
        self.client.call(host, "kv/compaction", compaction, done="has been compacted")
        self.client.write(host)  # At the revision of a compaction, HashKV covers the history.
        self.wait_for_archive(self.client.revision(host))
        hash_kv = self.client.call(host, "maintenance/hashkv")["hash"]
        if kept := list(self.copy.glob("db.kept-*")):
            raise Violation(f"the standing copy has taken its own history for another: {kept}")
        self.etcdutl("archive", "check", self.storage.location)
        self.check_restore("archive", hash_kv)
        self.check_restore("standing copy", hash_kv, "--copy", self.copy, "--name=default")
        for voter in self.voters:
            if metrics_of(voter)["etcdpp_archive_damage_found_total"] > 0:
                raise Violation(f"{voter.name} has found damage in the archive")

    def check_restore(self, source: str, hash_kv: int, *flags: str | Path) -> None:
        target = self.copy.with_name(f"restored {source}")
        self.etcdutl("archive", "restore", self.storage.location, "--data-dir", target, *flags)
        found = json.loads(self.etcdutl("hashkv", next(target.rglob("db")), "-w", "json"))
        if found["hash"] != hash_after_bump(hash_kv, found["hashRevision"]):
            raise Violation(f"the {source} restores to {found}, but the cluster has {hash_kv}")
        print(f"the {source} restores with the cluster's hash")

    def etcdutl(self, *words: str | Path) -> str:
        return self.voters[0].run(self.programs / "etcdutl", *words)
