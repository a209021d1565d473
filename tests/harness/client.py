"""A client of the JSON gateway that records which writes were acknowledged, and by whom."""

from __future__ import annotations

import base64
import http.client
import itertools
import json
import os
import re
import ssl
import threading
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any

from harness.host import Host
from harness.network import CLIENT_PORT, address
from harness.system import NoAnswer, eventually

Json = dict[str, Any]
ROOT_USER = {"name": "root", "password": "secret"}
EVERYTHING: Json = {"key": "AA==", "range_end": "AA=="}
VALUE = re.compile(rb"value-(\d+)-[0-9a-f]{200}")  # Finds the values, and their keys, in files.
LOGIN_ERRORS = ("user name is empty", "invalid auth token", "revision of auth store is old")


@dataclass(frozen=True)
class Write:
    value: str
    host: Host  # The host that has acknowledged the write.
    time_s: float = field(default_factory=time.monotonic, compare=False)


def missing(writes: dict[int, Write], served: dict[int, str]) -> list[int]:
    return [key for key, write in writes.items() if served.get(key) != write.value]


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def decoded(text: str) -> str:
    return base64.b64decode(text).decode(errors="replace")


def exchange(
    connection: http.client.HTTPConnection, path: str, body: Json | None = None, token: str = ""
) -> tuple[int, str]:
    """Leaves the connection open, unless it fails."""
    method, content = ("GET", None) if body is None else ("POST", json.dumps(body))
    try:
        connection.request(method, path, content, {"Authorization": token} if token else {})
        response = connection.getresponse()
        return response.status, response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        connection.close()
        raise NoAnswer(f"{connection.host}: {error!r}") from error


def request(
    connection: http.client.HTTPConnection, path: str, body: Json | None = None, token: str = ""
) -> tuple[int, str]:
    try:
        return exchange(connection, path, body, token)
    finally:
        connection.close()


class Client:
    """Keys are serial numbers, and each is written once. Any thread may call the client."""

    def __init__(self, tls: ssl.SSLContext | None) -> None:
        self.tls = tls
        self.acknowledged: dict[int, Write] = {}
        self.highest_revision = 0
        self.serials = itertools.count(1)
        self.tokens: dict[Host, str] = {}
        self.writers: list[threading.Thread] = []
        self.is_closed = threading.Event()

    def connection_to(self, host: Host) -> http.client.HTTPConnection:
        target = address(host.number)
        if self.tls:
            return http.client.HTTPSConnection(target, CLIENT_PORT, timeout=2, context=self.tls)
        return http.client.HTTPConnection(target, CLIENT_PORT, timeout=2)

    def send(self, host: Host, path: str, body: Json, token: str) -> tuple[int, str]:
        return request(self.connection_to(host), path, body, token)

    def post(self, host: Host, path: str, body: Json, token: str = "") -> Json:
        status, text = self.send(host, "/v3/" + path, body, token)
        if status != 200:
            raise NoAnswer(f"{host.name}: {text.strip()}")
        answer: Json = json.loads(text)
        revision = int(answer.get("header", {}).get("revision", 0))
        self.highest_revision = max(self.highest_revision, revision)
        return answer

    def call_once(self, host: Host, path: str, body: Json | None = None) -> Json:
        """Logs in as root if the member asks for it."""
        token = self.tokens.get(host, "")
        try:
            return self.post(host, path, body or {}, token)
        except NoAnswer as error:
            self.tokens.pop(host, None)
            if not any(text in str(error) for text in LOGIN_ERRORS):
                raise
        token = self.tokens[host] = self.post(host, "auth/authenticate", ROOT_USER)["token"]
        return self.post(host, path, body or {}, token)

    def call(self, host: Host, path: str, body: Json | None = None, done: str = "") -> Json:
        """Retries the request, since a busy disk costs answers and leaders.

        The error `done` shows that an earlier attempt has taken effect.
        """
        answers: list[Json] = []

        def is_answered() -> bool:
            try:
                answers.append(self.call_once(host, path, body))
            except NoAnswer as error:
                if not done or done not in str(error):
                    raise
                answers.append({})
            return True

        eventually(f"{host.name} answers {path}", is_answered)
        return answers[0]

    def enable_users(self, host: Host) -> None:
        self.call(host, "auth/user/add", ROOT_USER, done="already exists")
        self.call(host, "auth/role/add", {"name": "root"}, done="already exists")
        self.call(host, "auth/user/grant", {"user": "root", "role": "root"})
        self.call(host, "auth/enable")

    def write(self, host: Host, call: Callable[[Host, str, Json], Json] | None = None) -> int:
        """Returns the key."""
        serial = next(self.serials)
        value = f"value-{serial}-{os.urandom(100).hex()}"
        (call or self.call)(host, "kv/put", {"key": encoded(str(serial)), "value": encoded(value)})
        self.acknowledged[serial] = Write(value, host)
        return serial

    def write_many(self, host: Host, count: int) -> list[int]:
        return [self.write(host) for _ in range(count)]

    def try_write(self, host: Host) -> bool:
        try:
            self.write(host, self.call_once)
        except NoAnswer:
            return False
        return True

    def keep_writing(self, host: Host, pause_s: float) -> None:
        """Writes to the host from a thread, until close()."""

        def loop() -> None:
            while not self.is_closed.wait(pause_s):
                self.try_write(host)

        self.writers.append(threading.Thread(target=loop, daemon=True))
        self.writers[-1].start()

    def read(self, host: Host, revision: int = 0) -> dict[int, str]:
        """All keys and values, by a linearizable read."""
        answer = self.call_once(host, "kv/range", EVERYTHING | {"revision": revision})
        return {int(decoded(kv["key"])): decoded(kv["value"]) for kv in answer.get("kvs", [])}

    def expect(self, host: Host, keys: Iterable[int] | None = None) -> None:
        """Waits until the host serves. It must have these acknowledged writes, by default all."""
        writes = self.acknowledged.copy()
        if keys is not None:
            writes = {key: writes[key] for key in keys}

        def serves() -> bool:
            lost = missing(writes, self.read(host))
            assert not lost, f"{host.name} has lost the keys {lost}"
            return True

        eventually(f"{host.name} serves", serves)

    def revision(self, host: Host) -> int:
        """The current revision, by a linearizable read."""
        return int(self.call(host, "kv/range", {"key": "eA=="})["header"]["revision"])

    def state(self, host: Host) -> Json:
        """The data of an idle member, to compare it with that of another."""
        answer = self.call(host, "kv/range", EVERYTHING)
        revision = int(answer["header"]["revision"])
        hashed = self.call(host, "maintenance/hashkv", {"revision": revision})
        return {
            "revision": revision,
            "keys": answer.get("kvs", []),
            "hash": (hashed["hash"], hashed.get("compact_revision")),
            "leases": {one["ID"] for one in self.call(host, "lease/leases").get("leases", [])},
        }

    def close(self) -> None:
        self.is_closed.set()
        for writer in self.writers:
            writer.join()
