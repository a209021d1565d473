"""Rewrites and deletes a fixed set of keys, and notices a lost write."""

from __future__ import annotations

import os
import random

from harness.client import Json, decoded, encoded
from harness.host import Host
from harness.system import NoAnswer

from robustness.soak.site import Connection, Site, Violation, prefix

KEY_COUNT = 1100  # For each of three writers. A tenth of the keys is absent at any time.


class Writer:
    """The only client that writes its keys. The empty value stands for an absent key."""

    def __init__(self, site: Site, host: Host) -> None:
        self.connection = Connection(site, host)
        self.prefix = f"/app/keys/{host.name}/"
        self.acknowledged = {f"{self.prefix}{number}": "" for number in range(KEY_COUNT)}
        self.keys = list(self.acknowledged)
        # A write without an answer may take effect at any later time.
        self.unanswered: set[tuple[str, str]] = set()

    def fill(self) -> None:
        for first in range(0, KEY_COUNT, 100):
            self.change(self.keys[first : first + 100])

    def write(self) -> None:
        self.change(random.sample(self.keys, random.choice((1, 1, 1, 3))))

    def change(self, keys: list[str]) -> None:
        """Several keys change in one transaction. The answer has their previous values."""
        values = {key: draw_value() for key in keys}
        requests = [request(key, value) for key, value in values.items()]
        try:
            answers = self.execute(requests)
        except NoAnswer:
            self.unanswered.update(values.items())
            raise
        for key, answer in zip(keys, answers, strict=True):
            previous = answer.get("prev_kv") or answer.get("prev_kvs", [{}])[0]
            self.check(key, decoded(previous.get("value", "")))
        self.acknowledged.update(values)

    def execute(self, requests: list[Json]) -> list[Json]:
        if len(requests) == 1:
            path = "kv/put" if "value" in requests[0] else "kv/deleterange"
            return [self.connection.call(path, requests[0])]
        steps = [{"request_put" if "value" in r else "request_delete_range": r} for r in requests]
        answers = self.connection.call("kv/txn", {"success": steps})["responses"]
        return [answer for one in answers for answer in one.values()]

    def check(self, key: str, served: str) -> None:
        expected = self.acknowledged[key]
        if served != expected and (key, served) not in self.unanswered:
            raise Violation(f"lost write: {key} is {served[:16]!r}, not {expected[:16]!r}")

    def check_all(self, site: Site, host: Host) -> None:
        kvs = site.client.call(host, "kv/range", prefix(self.prefix)).get("kvs", [])
        served = {decoded(kv["key"]): decoded(kv["value"]) for kv in kvs}
        for key in self.keys:
            self.check(key, served.get(key, ""))


def draw_value() -> str:
    return "" if random.random() < 0.1 else os.urandom(random.randint(10, 500)).hex()


def request(key: str, value: str) -> Json:
    return {"key": encoded(key), "prev_kv": True, **({"value": encoded(value)} if value else {})}
