"""The group `memory` of bench/e2e/run: the peak of private memory under floods, with a budget.

Three members have `--memory-budget` of 256 MiB and the keys of the fairness benchmark. Each load
begins with a fresh copy of that cluster, and goes to the leader, beside the modest client. A figure
is the highest sum of a member's RssAnon and the buffers of its client sockets, sampled every 10 and
250 ms. The members run under the system call filter of our unit. etcd++ also gets each load from ten
times the connections. Go's etcd has no budget: its load ends early if a member reaches 4 GiB.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import pathlib
import re
import resource
import shutil
import socket
import subprocess
import threading
import time
from collections.abc import Iterator
from typing import Any

import fairness
import sandbox

MIB = 2**20
BUDGET_MIB = 256
GIVE_UP_MIB = 4096
READERS = 32
LARGE_VALUES = fairness.Flood(
    "KV/Put", fairness.proto((1, b"/flood"), (2, b"v" * 500_000)), connections=2, streams=50
)
BYTES_OF_EACH = {
    "etcd_debugging_mvcc_keys_total": 40,
    "etcd_debugging_mvcc_current_revision": 60,
    "etcd_debugging_lease_granted_total": 200,
    "etcd_debugging_mvcc_watcher_total": 200,
    "process_open_fds": 30_000,
}
SINGLE_LOADS = [
    "watches",
    "renewals",
    "large values",
    "slow gRPC readers",
    "slow JSON readers",
    "slow watchers",
    *fairness.FLOODS,
]
FOLLOWER_DOWN = "a follower that is down"
LOADS = {
    **{name: [name] for name in SINGLE_LOADS},
    "slow watchers": ["slow watchers", "large values"],
    FOLLOWER_DOWN: [FOLLOWER_DOWN, "large values"],
    "all at once": [FOLLOWER_DOWN, *SINGLE_LOADS],
}


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--memory-loads", default=",".join(LOADS), help="loads of the group memory")


def frame(kind: int, flags: int, stream: int, payload: bytes) -> bytes:
    head = len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big")
    return head + payload


def grpc_request(method: str, message: bytes) -> bytes:
    """Returns the first bytes of an HTTP/2 connection with open windows and one call."""
    fields = {
        ":method": "POST",
        ":scheme": "http",
        ":path": f"/etcdserverpb.{method}",
        ":authority": "etcd",
        "content-type": "application/grpc",
    }
    head = b"".join(
        bytes([0, len(name)]) + name.encode() + bytes([len(value)]) + value.encode()
        for name, value in fields.items()
    )
    window = (2**30).to_bytes(4, "big")
    return (
        b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
        + frame(4, 0, 0, b"\0\4" + window)
        + frame(8, 0, 0, window)
        + frame(1, 4, 1, head)
        + frame(0, 1, 1, b"\0" + len(message).to_bytes(4, "big") + message)
    )


def json_list() -> bytes:
    body = json.dumps({"key": fairness.text(b"/data/"), "range_end": fairness.text(b"/data0")})
    head = f"POST /v3/kv/range HTTP/1.1\r\nHost: etcd\r\nContent-Length: {len(body)}\r\n\r\n"
    return (head + body).encode()


SLOW_REQUESTS = {
    "slow gRPC readers": grpc_request("KV/Range", fairness.proto(*fairness.ALL_KEYS)),
    "slow JSON readers": json_list(),
    "slow watchers": grpc_request("Watch/Watch", fairness.proto((1, fairness.proto((1, b"/flood"))))),
}


@contextlib.contextmanager
def repeating(step: Any, pause: float) -> Iterator[None]:
    stop = threading.Event()

    def repeat() -> None:
        while not stop.wait(pause):
            step()

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


@contextlib.contextmanager
def reading_slowly(server: Any, request: bytes, count: int) -> Iterator[None]:
    """Half of the connections read 640 kB a second, and the others nothing."""
    with contextlib.ExitStack() as stack:
        address = ("127.0.0.1", server.port)
        readers = [stack.enter_context(socket.create_connection(address)) for _ in range(count)]
        for reader in readers:
            reader.sendall(request)
            reader.setblocking(False)

        def read() -> None:
            for reader in readers[::2]:
                with contextlib.suppress(OSError):
                    reader.recv(64_000)

        with repeating(read, 0.1):
            yield


@contextlib.contextmanager
def down(member: Any) -> Iterator[None]:
    member.kill()
    try:
        yield
    finally:
        member.launch()


def load(cluster: Any, name: str, factor: int) -> contextlib.AbstractContextManager[None]:
    leader = cluster.leader()
    if name == FOLLOWER_DOWN:
        return down(cluster.followers()[0])
    if name in SLOW_REQUESTS:
        return reading_slowly(leader, SLOW_REQUESTS[name], READERS * factor)
    return fairness.flooding(leader, LARGE_VALUES if name == "large values" else name, 600, factor)


class Peak:
    def __init__(self, members: list[Any]) -> None:
        self.members = members
        self.mib = 0.0
        self.socket_mib = dict.fromkeys(members, 0.0)

    def sample_sockets(self) -> None:
        """Adds what a cgroup is charged for: received, queued and set aside."""
        for member in self.members:
            listing = subprocess.check_output(["ss", "-Htmn", f"sport = :{member.port}"], text=True)
            sizes = re.findall(r"skmem:\(r(\d+),.*?,f(\d+),w(\d+)", listing)
            self.socket_mib[member] = sum(int(size) for one in sizes for size in one) / MIB

    def sample(self) -> None:
        for member in self.members:
            with contextlib.suppress(OSError):
                status = pathlib.Path(f"/proc/{member.process.pid}/status").read_text()
                for kib in re.findall(r"RssAnon:\s*(\d+)", status):
                    self.mib = max(self.mib, int(kib) / 1024 + self.socket_mib[member])
                    if int(kib) / 1024 > GIVE_UP_MIB:
                        member.process.kill()


def predicted_mib(leader: Any) -> float:
    """Returns the formula of docs/start/sizing.md for what the leader has at the moment."""
    with contextlib.closing(fairness.connect(leader, "127.0.0.2")) as connection:
        connection.request("GET", "/metrics")
        metrics = dict(re.findall(r"^(\w+) (.*)", connection.getresponse().read().decode(), re.MULTILINE))
    state = sum(size * float(metrics[name]) for name, size in BYTES_OF_EACH.items())
    return float(min(20 + state / MIB + BUDGET_MIB * 3 / 4, BUDGET_MIB))


def start_from_copy(cluster: Any) -> None:
    for member in cluster.members:
        member.kill()
        shutil.rmtree(member.folder)
        shutil.copytree(f"{member.folder}.copy", member.folder)
    for member in cluster.members:
        member.launch()
    for member in cluster.members:
        member.wait_healthy()


def run(cluster: Any, names: list[str], factor: int, seconds: float) -> tuple[float, int, float]:
    """Returns the peak, the modest client's failed calls, and the formula's figure."""
    start_from_copy(cluster)
    leader, peak = cluster.leader(), Peak(cluster.members)
    failed, predicted = 1, float("nan")
    with (
        repeating(peak.sample, 0.01),
        repeating(peak.sample_sockets, 0.25),
        contextlib.suppress(OSError),
    ):
        with contextlib.ExitStack() as loads:
            for start in [load(cluster, name, factor) for name in names]:
                loads.enter_context(start)
            failed = sum(count for _, count in fairness.run_modest_client(leader, seconds))
            predicted = predicted_mib(leader)
        if FOLLOWER_DOWN in names and peak.mib <= GIVE_UP_MIB:
            for member in cluster.members:
                member.wait_healthy()
    return peak.mib, failed, predicted


def memory_group(cluster: Any, options: argparse.Namespace) -> dict[str, float]:
    _, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))
    usage = subprocess.run([cluster.members[0].binary, "--help"], capture_output=True, check=False)
    has_budget = b"--memory-budget" in usage.stdout + usage.stderr
    fairness.fill(cluster.leader())
    time.sleep(1)
    for member in cluster.members:
        member.stop()
        shutil.copytree(member.folder, f"{member.folder}.copy")
        member.runner = sandbox.command()
        member.flags += [f"--memory-budget={BUDGET_MIB * MIB}"] if has_budget else []
    figures: dict[str, float] = {}
    failed = 0
    of_formula = 0.0
    for name in options.memory_loads.split(","):
        for factor in (1, 10) if has_budget else (1,):
            peak, failures, predicted = run(cluster, LOADS[name], factor, options.seconds)
            figures[f"{name}{', tenfold' if factor > 1 else ''}: peak, MiB"] = peak
            if failures:
                print(f"{name}, factor {factor}: {failures} calls of the modest client have failed")
            failed += failures
            of_formula = max(of_formula, peak / predicted)
    figures["modest client: failed calls"] = failed
    if has_budget:
        figures["highest peak, as a part of the formula's figure"] = of_formula
    return figures
