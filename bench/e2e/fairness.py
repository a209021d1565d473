"""The groups `fairness` and `fairness3` of bench/e2e/run: a modest client beside a flood.

The modest client connects from 127.0.0.2. On four connections it gets, puts, renews a lease and
lists 5,000 keys through the JSON gateway, with 5 ms between two calls. A figure is the share of
its calls that it keeps, compared with a quiet server, for the kind of call that suffers most.
`fairness3` floods a follower, and the modest client uses that follower, too. Both need h2load.
"""

from __future__ import annotations

import argparse
import base64
import concurrent.futures
import contextlib
import dataclasses
import functools
import http.client
import json
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator
from typing import Any

KEYS = 100_000
LEASE = 7
PAUSE_S = 0.005
TIMEOUT_S = 10


def key(number: int) -> bytes:
    return b"/data/%07d" % number


def text(data: bytes) -> str:
    return base64.b64encode(data).decode()


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def proto(*fields: tuple[int, int | bytes]) -> bytes:
    return b"".join(
        varint(number << 3) + varint(value)
        if isinstance(value, int)
        else varint(number << 3 | 2) + varint(len(value)) + value
        for number, value in fields
    )


@dataclasses.dataclass
class Flood:
    method: str
    request: bytes
    connections: int
    streams: int


ALL_KEYS = ((1, b"/data/"), (2, b"/data0"))
UNCHANGED = (10, 2**40)  # With this min_mod_revision, every key is read and none is sent.
SCAN_AND_PUT = proto(
    (2, proto((1, proto(*ALL_KEYS, UNCHANGED)))), (2, proto((2, proto((1, b"/flood")))))
)
FLOODS = {
    "puts": Flood("KV/Put", proto((1, b"/flood"), (2, b"v" * 256)), 8, 2000),
    "lists": Flood("KV/Range", proto(*ALL_KEYS), 32, 1),
    "pages": Flood("KV/Range", proto(*ALL_KEYS, (3, 500)), 8, 100),
    "scans": Flood("KV/Range", proto((1, key(0)), (2, key(2000)), UNCHANGED), 4, 500),
    "txns": Flood("KV/Txn", SCAN_AND_PUT, 2, 25),
    "grants": Flood("Lease/LeaseGrant", proto((1, 3600)), 8, 2000),
    "big puts": Flood("KV/Put", proto((1, b"/flood"), (2, b"v" * 1_000_000)), 300, 1),
}
CALLS: dict[str, dict[str, Any]] = {
    "/v3/kv/put": {"key": text(b"/modest"), "value": text(b"v" * 256)},
    "/v3/lease/keepalive": {"ID": LEASE},
    "/v3/kv/range": {"key": text(key(1))},
    "/v3/kv/txn": {
        "success": [
            {
                "request_range": {
                    "key": text(key(0)),
                    "range_end": text(key(5000)),
                    "min_mod_revision": 2**40,
                }
            }
        ]
    },
}


def connect(server: Any, source: str) -> http.client.HTTPConnection:
    return http.client.HTTPConnection(
        server.endpoint, timeout=TIMEOUT_S, source_address=(source, 0)
    )


def call(connection: http.client.HTTPConnection, path: str, request: dict[str, Any]) -> bool:
    try:
        connection.request("POST", path, json.dumps(request).encode())
        response = connection.getresponse()
        return b'"error"' not in response.read() and response.status == http.HTTPStatus.OK
    except (OSError, http.client.HTTPException):
        connection.close()
        return False


def fill(server: Any) -> None:
    with contextlib.closing(connect(server, "127.0.0.1")) as connection:
        for first in range(0, KEYS, 100):
            puts = [
                {"request_put": {"key": text(key(number)), "value": text(b"v" * 256)}}
                for number in range(first, first + 100)
            ]
            if not call(connection, "/v3/kv/txn", {"success": puts}):
                raise SystemExit("fairness: a write failed before any flood")
        call(connection, "/v3/lease/grant", {"ID": LEASE, "TTL": 3600})


def count_calls(server: Any, path: str, seconds: float) -> tuple[int, int]:
    """Returns how many calls succeeded in time, and how many failed."""
    done = failed = 0
    until = time.monotonic() + seconds
    with contextlib.closing(connect(server, "127.0.0.2")) as connection:
        while time.monotonic() < until:
            if not call(connection, path, CALLS[path]):
                failed += 1
            elif time.monotonic() < until:
                done += 1
            time.sleep(PAUSE_S)
    return done, failed


def run_modest_client(server: Any, seconds: float) -> list[tuple[int, int]]:
    with concurrent.futures.ThreadPoolExecutor(len(CALLS)) as threads:
        return list(threads.map(lambda path: count_calls(server, path, seconds), CALLS))


@contextlib.contextmanager
def running(process: subprocess.Popen[Any], *, may_end: bool = False) -> Iterator[None]:
    try:
        time.sleep(1)
        if process.poll() is not None and not may_end:
            raise SystemExit(f"fairness: the flood has ended early: {process.args!r}")
        yield
    finally:
        process.kill()
        process.wait()


@contextlib.contextmanager
def flooding(server: Any, name: str | Flood, seconds: float, factor: int = 1) -> Iterator[None]:
    """`factor` multiplies the connections."""
    if name == "renewals":
        load = {"op": "lease-keepalive", "keys": LEASE, "connections": 100 * factor, "streams": 200}
        with running(server.background_load(seconds=seconds + 5, **load)):
            yield
    elif name == "watches":
        load = {"watchers": 100_000, "connections": 4, "streams": 25, "in_flight": 20}
        start = functools.partial(server.background_watch_load, 0, puts=10**6, **load)
        with contextlib.ExitStack() as more, running(start()):
            for process in [start() for _ in range(factor - 1)]:  # These end if they are refused.
                more.callback(process.wait)
                more.callback(process.kill)
            yield
    else:
        flood = FLOODS[name] if isinstance(name, str) else name
        with tempfile.NamedTemporaryFile() as body:
            body.write(b"\0" + len(flood.request).to_bytes(4, "big") + flood.request)
            body.flush()
            command = ["h2load", f"-D{int(seconds) + 5}", "-d", body.name]
            command += [f"-c{flood.connections * factor}", f"-m{flood.streams}"]
            command += ["-H", "content-type: application/grpc", "-H", "te: trailers"]
            command += [f"http://{server.endpoint}/etcdserverpb.{flood.method}"]
            process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
            with running(process, may_end=factor > 1):  # It ends if all connections are refused.
                yield


def wait_until_quiet(server: Any) -> None:
    """Waits until the server has worked off what a flood has left."""
    for _ in range(120):
        if server.put(timeout=0.5):
            return
        time.sleep(0.5)
    raise SystemExit("fairness: the server does not recover from a flood")


def measure(server: Any, title: str, seconds: float) -> dict[str, float]:
    if shutil.which("h2load") is None:
        raise SystemExit("fairness: h2load is missing; Debian has it in nghttp2-client")
    fill(server)
    quiet = run_modest_client(server, seconds)
    figures: dict[str, float] = {}
    failed = 0
    for name in ["renewals", "watches", *FLOODS]:
        with flooding(server, name, seconds):
            loud = run_modest_client(server, seconds)
        wait_until_quiet(server)
        shares = [kept / max(all_, 1) for (kept, _), (all_, _) in zip(loud, quiet, strict=True)]
        figures[f"{title} beside {name}: share kept"] = min(shares)
        failed += sum(failures for _, failures in loud)
    return {**figures, f"{title}: failed calls": failed}


def fairness_group(server: Any, options: argparse.Namespace) -> dict[str, float]:
    return measure(server, "modest client", options.seconds)


def fairness3_group(cluster: Any, options: argparse.Namespace) -> dict[str, float]:
    return measure(cluster.followers()[0], "modest client of a follower", options.seconds)
