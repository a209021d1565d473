"""Deletions and leases that are owed.

Each entry ends with an ordinary write, its witness. A cluster that has the witness must have all
that was acknowledged before it, whichever backup or member it has continued from.
"""

from __future__ import annotations

from dataclasses import dataclass

from harness.client import Client, decoded, encoded
from harness.host import Host

from robustness.drill.judges import LEDGER, Violation

TTL_S = 3600  # Longer than a seed.
FIRST_NUMBER = 2000


@dataclass(frozen=True)
class Entry:
    """The number N stands for the key -N and, if that has a lease, for the lease N."""

    witness: int
    leased: int
    gone: tuple[int, ...]


def key_of(number: int) -> dict[str, str]:
    return {"key": encoded(str(-number))}


class Ledger:
    def __init__(self, client: Client) -> None:
        self.client = client
        self.entries: list[Entry] = []
        self.doomed: tuple[int, ...] = ()  # The next entry deletes one, and revokes the other.

    def create(self, host: Host, *, has_lease: bool) -> int:
        """A put is never retried: its first attempt might be applied after the deletion."""
        number = FIRST_NUMBER + next(self.client.serials)
        if has_lease:
            self.client.call_once(host, "lease/grant", {"ID": number, "TTL": TTL_S})
        put = {**key_of(number), "value": encoded("owed"), "lease": number if has_lease else 0}
        self.client.call_once(host, "kv/put", put)
        return number

    def add_entry(self, host: Host) -> bool:
        """The host must be of the cluster's only history. May be repeated after NoAnswer."""
        leased = self.create(host, has_lease=True)
        doomed = (self.create(host, has_lease=False), self.create(host, has_lease=True))
        if self.doomed:
            self.client.call(host, "kv/deleterange", key_of(self.doomed[0]))
            self.client.call(host, "lease/revoke", {"ID": self.doomed[1]}, done="lease not found")
        self.entries.append(Entry(self.client.write(host), leased, self.doomed))
        self.doomed = doomed
        return True

    def check(self, host: Host) -> None:
        everything = {"key": "AA==", "range_end": "AA=="}
        records = self.client.call(host, "kv/range", everything).get("kvs", [])
        keys = {int(decoded(record["key"])): int(record.get("lease", 0)) for record in records}
        listed = self.client.call(host, "lease/leases").get("leases", [])
        leases = {int(lease["ID"]) for lease in listed}
        for entry in [entry for entry in self.entries if entry.witness in keys]:
            if keys.get(-entry.leased) != entry.leased or entry.leased not in leases:
                raise Violation(LEDGER, f"{host.name} lacks the lease {entry.leased} or its key")
            if back := [number for number in entry.gone if -number in keys or number in leases]:
                raise Violation(LEDGER, f"{host.name} has the deleted keys or leases {back}")
