"""Measures the first write and the first linearizable read through each member after a fault."""

from __future__ import annotations

import json
import random
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from harness.client import Json, encoded, request
from harness.cluster import Cluster
from harness.delay import delayed, packets_between
from harness.host import Host
from harness.members import connect
from harness.system import NoAnswer, eventually

from e2e.links.cuts import Fault

LIMIT_S = 1.0
MIN_FAULT_S, MAX_FAULT_S = 0.5, 8.0  # Members give up a stream after 5 s of silence.
CALL_TIMEOUT_S = 20
MISSED_WRITES = 300  # A member that has missed so many needs a snapshot.
KEY = {"key": encoded("-1")}
CALLS = {"write": "kv/put", "read": "kv/range"}


def others(host: Host) -> list[int]:
    return [number for number in (1, 2, 3) if number != host.number]


@contextmanager
def cut(cluster: Cluster, host: Host, kind: str) -> Iterator[None]:
    Fault(host.number, (kind, kind)).apply(cluster.network)
    yield
    cluster.network.heal()


FAULTS: dict[str, Callable[[Cluster, Host], AbstractContextManager[None]]] = {
    "paused": lambda _, host: host.service.frozen(),
    "cut-off": lambda cluster, host: cut(cluster, host, "all packets"),
    "unheard": lambda cluster, host: cut(cluster, host, "packets from it"),
    "deaf": lambda cluster, host: cut(cluster, host, "packets to it"),
    "far-away": lambda _, host: delayed(
        random.uniform(0.1, 1), *packets_between(host.number, *others(host))
    ),
}


@dataclass(frozen=True, order=True)
class Timing:
    seconds: float
    fault: str
    call: str
    circumstances: str


def call(host: Host, path: str, timeout_s: float = CALL_TIMEOUT_S) -> int:
    """Returns the revision."""
    status, text = request(connect(host, timeout_s), f"/v3/{path}", KEY)
    if status != 200:
        raise NoAnswer(text)
    answer: Json = json.loads(text)
    return int(answer["header"]["revision"])


def write_until(host: Host, count: int, end_s: float) -> int:
    """Returns the last acknowledged revision."""
    revision = 0
    while count > 0 and (left_s := end_s - time.monotonic()) > 0:
        count -= 1
        with suppress(NoAnswer):
            revision = call(host, "kv/put", left_s)
    time.sleep(max(0, end_s - time.monotonic()))
    return revision


def write_later(host: Host, delay_s: float) -> None:
    """Each raft loses what a leader accepts while it is unheard, so this write is not judged."""
    time.sleep(delay_s)
    with suppress(NoAnswer):
        call(host, "kv/put")


def first_answer(host: Host, path: str, acknowledged: int) -> float:
    """Retries the call, and returns the time of its answer."""

    def is_answered() -> bool:
        assert call(host, path) >= acknowledged, f"{host.name} answers from an old revision"
        return True

    eventually(f"{host.name} answers {path}", is_answered, pause_s=0.01)
    return time.monotonic()


def play_round(cluster: Cluster, fault: str) -> list[Timing]:
    """The fault hits the leader or a follower, which then needs a snapshot or not."""
    hosts, leader = cluster.hosts, cluster.leader()
    troubled = random.choice([leader, *hosts])
    sound = hosts[random.choice(others(troubled)) - 1]
    seconds, missed = random.uniform(MIN_FAULT_S, MAX_FAULT_S), random.choice([0, MISSED_WRITES])
    story = f"{troubled.name} for {seconds:.1f} s, leader {leader.name}, {missed} writes"
    time.sleep(0.3)
    with ThreadPoolExecutor(1 + len(hosts) * len(CALLS)) as pool:
        with FAULTS[fault](cluster, troubled):
            pool.submit(write_later, troubled, random.uniform(0, seconds))
            acknowledged = write_until(sound, missed, time.monotonic() + seconds)
        healed_s = time.monotonic()
        answers = {
            (name, host): pool.submit(first_answer, host, path, acknowledged)
            for host in hosts
            for name, path in CALLS.items()
        }
    return [
        Timing(answer.result() - healed_s, fault, name, f"through {host.name}; {story}")
        for (name, host), answer in answers.items()
    ]


def measure(cluster: Cluster, program: Path, faults: list[str]) -> list[Timing]:
    cluster.bootstrap(*[program] * 3, SNAPSHOT_COUNT="100", SNAPSHOT_CATCHUP_ENTRIES="10")
    return [timing for fault in faults for timing in play_round(cluster, fault)]


def report(timings: list[Timing]) -> bool:
    """Prints a table and each slow call. Returns whether all calls were quick."""
    print(f"| after | first | calls | p50 | p90 | p99 | longest | over {LIMIT_S:g} s |")
    print("|---" * 8 + "|")
    for kind in sorted({(one.fault, one.call) for one in timings}):
        times = sorted(one.seconds for one in timings if (one.fault, one.call) == kind)
        ranks = [f"{times[int(part * (len(times) - 1))]:.3f}" for part in (0.5, 0.9, 0.99, 1)]
        cells = [*kind, len(times), *ranks, sum(one > LIMIT_S for one in times)]
        print("|", *(f"{cell} |" for cell in cells))
    slow = sorted(one for one in timings if one.seconds > LIMIT_S)
    for one in slow:
        print(f"FAIL {one.fault}: a {one.call} took {one.seconds:.2f} s {one.circumstances}")
    print(f"{len(timings) - len(slow)} passed, {len(slow)} failed")
    return bool(timings) and not slow
