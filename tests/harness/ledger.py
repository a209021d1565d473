"""Writers of all kinds of changes to one member, and a model of each revision that they make."""

from __future__ import annotations

import itertools
import json
import random
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager

from harness.client import EVERYTHING, Client, Json, encoded, exchange
from harness.host import Host
from harness.members import connect
from harness.system import TIMEOUT_S, NoAnswer, eventually

WRITERS, KEYS_OF_EACH = 4, 50
WEIGHTS = {"put": 650, "txn": 170, "delete": 100, "get": 70, "compact": 7, "defragment": 3}
Keys = dict[str, Json]  # As the gateway returns them, by their encoded names.
Change = dict[str, str | None]  # The new values of one revision. None deletes a key.


def applied(keys: Keys, change: Change, revision: int) -> Keys:
    result = {key: record for key, record in keys.items() if key not in change}
    for key, value in change.items():
        if value is not None:
            old = keys.get(key, {"key": key, "create_revision": str(revision), "version": "0"})
            version = str(int(old["version"]) + 1)
            result[key] = old | {"value": value, "mod_revision": str(revision), "version": version}
    return result


class Ledger:
    """No other client may change keys. `keys` is the state at `revision`, the last one checked."""

    def __init__(self, client: Client, host: Host) -> None:
        self.client, self.host = client, host
        self.keys: Keys = {}
        self.revision = 1
        self.compacted = 0  # The highest revision whose compaction a writer has requested.
        self.acknowledged: dict[int, Change] = {}  # The revisions after `revision`.
        self.in_doubt: list[Change] = []
        self.is_ending = threading.Event()
        self.lock = threading.Lock()

    @contextmanager
    def writing_until_a_crash(self) -> Iterator[None]:
        """Kills the member at the end of the block. No call may fail before that."""
        self.is_ending.clear()
        with ThreadPoolExecutor(WRITERS) as pool:
            jobs = [pool.submit(Writer(self, number).run) for number in range(WRITERS)]
            try:
                eventually("a write is acknowledged", lambda: self.acknowledged, pause_s=0.01)
                yield
            finally:
                self.is_ending.set()
                self.host.crash()
                for job in jobs:
                    job.result()

    def next_compaction(self) -> int:
        """A recent revision, but none that check() needs to settle a write in doubt."""
        with self.lock:
            later = itertools.count(self.revision + 1)
            unknown = next(revision for revision in later if revision not in self.acknowledged)
            self.compacted = max(self.compacted, unknown - random.randint(1, 200))
            return self.compacted

    def read(self, revision: int) -> Keys:
        answer = self.client.call(self.host, "kv/range", EVERYTHING | {"revision": revision})
        return {record["key"]: record for record in answer.get("kvs", [])}

    def check(self) -> None:
        """Each revision of the restarted member is an acknowledged write, or a write in doubt."""
        now, owed = self.client.revision(self.host), max(self.acknowledged, default=self.revision)
        assert now >= owed, f"the revision went back from {owed} to {now}"
        oldest = max(self.compacted, self.revision)
        probes = {oldest, now, *random.choices(range(oldest, now + 1), k=5)}
        for revision in range(self.revision, now + 1):
            if revision > self.revision:
                change = self.acknowledged.pop(revision, None) or self.settle(revision)
                self.keys = applied(self.keys, change, revision)
            if revision in probes:
                assert self.read(revision) == self.keys, f"wrong keys at revision {revision}"
        self.revision, self.in_doubt = now, []

    def settle(self, revision: int) -> Change:
        found = self.read(revision)
        changes = [one for one in self.in_doubt if applied(self.keys, one, revision) == found]
        assert changes and found != self.keys, f"no client has requested revision {revision}"
        self.in_doubt.remove(changes[0])
        return changes[0]


class Writer:
    """It alone changes its keys, and has one request in flight."""

    def __init__(self, ledger: Ledger, number: int) -> None:
        self.ledger, self.connection = ledger, connect(ledger.host, TIMEOUT_S)
        self.names = [encoded(f"{number}/{key}") for key in range(KEYS_OF_EACH)]
        self.keys = {key: ledger.keys[key] for key in self.names if key in ledger.keys}
        self.revision = ledger.revision

    def run(self) -> None:
        with closing(self.connection):
            try:
                while True:
                    self.step(random.choices(list(WEIGHTS), list(WEIGHTS.values()))[0])
            except NoAnswer:
                if not self.ledger.is_ending.is_set():
                    raise

    def step(self, kind: str) -> None:
        key, other = random.sample(self.names, 2)
        value = encoded(random.randbytes(random.randint(1, 400)).hex())
        record = self.keys.get(key, {})
        if kind == "put":
            self.write({key: value}, "kv/put", {"key": key, "value": value})
        elif kind == "txn":
            compare = {"key": key, "target": "MOD", "mod_revision": record.get("mod_revision", 0)}
            puts = [{"request_put": {"key": one, "value": value}} for one in (key, other)]
            request = {"compare": [compare], "success": puts}
            self.write({key: value, other: value}, "kv/txn", request)
        elif kind == "delete" and record:
            self.write({key: None}, "kv/deleterange", {"key": key})
        elif kind == "delete":
            assert "deleted" not in self.call("kv/deleterange", {"key": key})
        elif kind == "get":
            assert self.call("kv/range", {"key": key}).get("kvs", [{}]) == [record]
        elif kind == "compact":
            self.call("kv/compaction", {"revision": self.ledger.next_compaction()})
        else:
            self.call("maintenance/defragment", {})

    def call(self, path: str, body: Json) -> Json:
        status, text = exchange(self.connection, f"/v3/{path}", body)
        assert status == 200 or (path == "kv/compaction" and "has been compacted" in text), text
        return dict(json.loads(text))

    def write(self, change: Change, path: str, body: Json) -> None:
        try:
            answer = self.call(path, body)
        except NoAnswer:
            self.ledger.in_doubt.append(change)
            raise
        assert path == "kv/put" or answer.get("succeeded") or answer.get("deleted") == "1", answer
        previous, self.revision = self.revision, int(answer["header"]["revision"])
        is_new = self.ledger.acknowledged.setdefault(self.revision, change) is change
        assert is_new and self.revision > previous, f"revision {self.revision} is not new"
        self.keys = applied(self.keys, change, self.revision)
