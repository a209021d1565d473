"""The group `space` of bench/e2e/run: a db of --gigabytes.

It is filled once. Then the server starts with nothing of it in the page cache, a learner joins, and
after some minutes of updates most of the db is deleted. --parts picks some of this, and with
--filled-dir the db stays for the next run:

    ./dev bench --only space --gigabytes 30 --theirs none --filled-dir build/filled --parts start
"""

from __future__ import annotations

import argparse
import base64
import contextlib
import json
import math
import os
import pathlib
import shutil
import signal
import subprocess
import time
import urllib.request
from collections import Counter
from collections.abc import Iterator
from typing import Any

from ballast import ballast

QUOTA = "--quota-backend-bytes=107374182400"
REVISION = "etcd_debugging_mvcc_current_revision"
# Beside its value, a revision takes so much of the db: its keys, its numbers, its place in a page.
RECORD_BYTES = 120
# The benchmark waits so long for a file to shrink: three minutes for 4 GB.
SHRINK_SECONDS_PER_GB = 45
Figures = dict[str, float]
Histogram = Counter[float]  # calls by their latency in microseconds


def add_options(parser: argparse.ArgumentParser) -> None:
    group = parser.add_argument_group("space")
    group.add_argument("--gigabytes", type=float, default=0.2, help="of live data")
    group.add_argument("--object-bytes", type=int, default=10_000)
    group.add_argument("--parts", default="start,join,churn")
    group.add_argument(
        "--filled-dir",
        type=pathlib.Path,
        help="the db stays in a folder in there, and is filled only if it is smaller than that",
    )
    group.add_argument(
        "--churn-seconds", type=int, default=15, help="updates go on for so long before deletions"
    )
    group.add_argument("--compaction-seconds", type=float, default=3, help="of these updates")
    group.add_argument("--churn-rate", type=int, default=2000, help="updates a second")
    group.add_argument(
        "--ballast",
        action="store_true",
        help="take all free memory of the machine from the deletions on: see ballast.py",
    )


def space_group(server: Any, options: argparse.Namespace) -> Figures:
    parts = {
        "start": lambda: cold_starts(server, options),
        "join": lambda: join(server),
        "churn": lambda: churn(server, options),
    }
    figures = fill(server, options)
    for part in options.parts.split(","):
        figures.update(parts[part]())
    return figures


def fill(server: Any, options: argparse.Namespace) -> Figures:
    server.flags.append(QUOTA)
    server.restart_empty()
    if options.filled_dir:
        server.stop()
        server.folder = options.filled_dir.resolve() / str(server.port)
        server.folder.parent.mkdir(exist_ok=True)
        server.start()
        if server.db_size() >= 1000 * options.gigabytes:
            return {"db file, MB": server.db_size()}
    keys = count_keys(options)
    began = time.monotonic()
    server.load(sequential=1, calls=keys, seconds=7200, **puts(options))
    return {"filled, s": time.monotonic() - began, "db file, MB": server.db_size()}


def count_keys(options: argparse.Namespace) -> int:
    return int(options.gigabytes * 1e9 / (options.object_bytes + RECORD_BYTES))


def puts(options: argparse.Namespace) -> dict[str, Any]:
    return {"op": "put", "keys": count_keys(options), "value_bytes": options.object_bytes}


def cold_starts(server: Any, options: argparse.Namespace) -> Figures:
    figures = start_cold(server, "after SIGTERM", server.stop)
    # The most that a start may have to read from the log: 256 MiB.
    server.load(calls=int(250e6 / options.object_bytes), seconds=600, **puts(options))
    return {**figures, **start_cold(server, "after kill -9", server.kill)}


def start_cold(server: Any, title: str, end: Any) -> Figures:
    """A start that has to read everything from the disk, and what the first clients notice."""
    end()
    for path in pathlib.Path(server.folder).rglob("*"):
        if path.is_file():
            forget_cached(path)
    healthy_s = server.start()
    figures = {
        f"cold start {title}: healthy, s": healthy_s,
        f"cold start {title}: read, MB": read_bytes(server) / 1e6,
        f"cold start {title}: first flush, s": flush_seconds(server),
        f"cold start {title}: private memory, MiB": server.memory()["Private_Dirty"],
    }
    figures[f"cold start {title}: first compaction, s"] = compact(server, physical=True)
    return figures


def forget_cached(path: pathlib.Path) -> None:
    file = os.open(path, os.O_RDWR)
    try:
        os.fsync(file)
        os.posix_fadvise(file, 0, 0, os.POSIX_FADV_DONTNEED)
    finally:
        os.close(file)


def read_bytes(server: Any) -> int:
    lines = pathlib.Path(f"/proc/{server.process.pid}/io").read_text().splitlines()
    return int(next(line for line in lines if line.startswith("read_bytes:")).split()[1])


def ask(server: Any, path: str, request: dict[str, Any]) -> Any:
    """Through the JSON gateway: on a busy machine etcdctl would need longer than the server."""
    url = f"http://{server.endpoint}/v3/{path}"
    with urllib.request.urlopen(url, json.dumps(request).encode(), timeout=3600) as answer:
        return json.load(answer)


def key(number: int) -> str:
    return base64.b64encode(f"key-{number:020}".encode()).decode()


def flush_seconds(server: Any) -> float:
    """How long the db takes to hold a write of just now: a snapshot begins with that."""
    server.put(timeout=600)
    began = time.monotonic()
    url = f"http://{server.endpoint}/v3/maintenance/snapshot"
    with urllib.request.urlopen(url, b"{}", timeout=600) as answer:
        answer.read(1)
        return time.monotonic() - began


def compact(server: Any, physical: bool = False) -> float:
    """Compacts all there is; returns how long that took."""
    revision = ask(server, "kv/range", {"key": key(0)})["header"]["revision"]
    began = time.monotonic()
    ask(server, "kv/compaction", {"revision": revision, "physical": physical})
    return time.monotonic() - began


def copy_seconds(db: pathlib.Path, copy: pathlib.Path) -> float:
    """Afterwards the copy is gone, and the db is not in the cache."""
    forget_cached(db)
    began = time.monotonic()
    subprocess.run(["cp", db, copy], check=True)
    subprocess.run(["sync", copy], check=True)
    copied_s = time.monotonic() - began
    copy.unlink()
    forget_cached(db)
    return copied_s


def join(server: Any) -> Figures:
    """A learner on the same disk gets the whole db, while nobody writes.

    A disk may be slower after a large file was removed. The second copy finds the disk as the
    learner does."""
    db = pathlib.Path(server.folder) / "member/snap/db"
    copy = pathlib.Path(f"{server.folder}.copy")
    copied_s = copy_seconds(db, copy)
    again_s = copy_seconds(db, copy)

    learner = type(server)(server.binary, f"{server.folder}-learner", server.port + 2, "learner")
    members = f"{server.name}={server.peer_url},learner={learner.peer_url}"
    learner.flags = [QUOTA, f"--initial-cluster={members}", "--initial-cluster-state=existing"]
    _, added = server.etcdctl(
        "member", "add", "learner", "--learner", f"--peer-urls={learner.peer_url}", "-w", "json"
    )
    try:
        learner.launch()
        limit_s = 60 + 20 * copied_s
        joined_s = seconds_to_revision(learner, server.metric(REVISION), limit_s)
        server.etcdctl("member", "remove", f"{json.loads(added)['member']['ID']:x}")
    finally:
        learner.kill()
        shutil.rmtree(learner.folder)
    return {
        "db copied by cp, s": copied_s,
        "db copied by cp again, s": again_s,
        "learner has the db after, s": joined_s,
    }


def seconds_to_revision(member: Any, wanted: float, limit_s: float) -> float:
    """From the member's start; infinite if it has not got there after `limit_s`."""
    while time.monotonic() - member.began < limit_s:
        time.sleep(0.02)
        if member.process.poll() is not None:
            raise SystemExit(f"the learner ended: see {member.folder}.log")
        with contextlib.suppress(OSError, StopIteration):
            if member.metric(REVISION) >= wanted:
                return float(time.monotonic() - member.began)
    return math.inf


def churn(server: Any, options: argparse.Namespace) -> Figures:
    """Updates with compactions; then seven of ten objects go, here and there."""
    rate = {**puts(options), "connections": 4, "streams": 50, "rate": options.churn_rate}
    load = server.background_load(seconds=86400, **rate)
    end = time.monotonic() + options.churn_seconds
    while time.monotonic() < end:
        time.sleep(min(options.compaction_seconds, max(0, end - time.monotonic())))
        compact(server)
    figures = {"Put with compactions: p99, us": end_load(load)["p99_us"]}
    figures.update(sizes(server, "after updates"))
    memory = ballast() if options.ballast else contextlib.nullcontext()
    with twin_without_moves(server) as twin, memory:
        stripe = max(10, rate["keys"] // 100)
        rate["keys"] = stripe // 2  # the deleted ones do not come back
        delete_most(twin, options, stripe, rate)
        figures.update(delete_most(server, options, stripe, rate))
        figures.update(shrink(server, twin, rate, options.gigabytes))
    return {**figures, **sizes(server, "after deletions")}


@contextlib.contextmanager
def twin_without_moves(server: Any) -> Iterator[Any]:
    """A second server on a copy of the folder. Both have just started."""
    twin = type(server)(server.binary, f"{server.folder}-twin", server.port + 2, flags=server.flags)
    twin.variables["ETCDPP_MOVE_PAGES"] = "never"
    server.stop()
    shutil.copytree(server.folder, twin.folder)
    os.sync()
    server.start()
    try:
        twin.start()
        yield twin
    finally:
        twin.kill()
        shutil.rmtree(twin.folder)


def delete_most(
    server: Any, options: argparse.Namespace, stripe: int, rate: dict[str, Any]
) -> Figures:
    for first in range(0, count_keys(options), stripe):
        last = first + stripe * 7 // 10
        ask(server, "kv/deleterange", {"key": key(first), "range_end": key(last)})
    load = server.background_load(seconds=3600, **rate)
    return {
        "compaction of the deleted, s": compact(server, physical=True),
        "Put during that compaction: p99, us": end_load(load)["p99_us"],
    }


def shrink(server: Any, twin: Any, rate: dict[str, Any], gigabytes: float) -> Figures:
    """The updates go on until the file is small.

    The server and its twin take turns, so that the noise of the machine reaches both alike.
    Each is stopped during the other's turns, which therefore do not count as its time."""
    # History stays below a fifth of the db: with more, each compaction would make pages move again.
    turn_s = max(3, 2 * gigabytes)
    limit_s = max(15, SHRINK_SECONDS_PER_GB * gigabytes)
    twin_mb = twin.db_size()
    moving: Histogram = Counter()
    still: Histogram = Counter()
    took_s, is_small = 0.0, False
    while not is_small and took_s < limit_s:
        began = time.monotonic()
        with stopped(twin):
            moving += take_turn(server, rate, turn_s)
            is_small = server.db_size() <= 1.3 * in_use_mb(server) + 67
        took_s += time.monotonic() - began
        with stopped(server):
            still += take_turn(twin, rate, turn_s)
    return {
        "file within 1.3 of its use + 64 MiB after, s": took_s if is_small else math.inf,
        "while the file shrinks: p99 of puts, us": p99_us(moving),
        "twin without moves: p99 of puts, us": p99_us(still),
        "twin without moves: cut off the file, MB": twin_mb - twin.db_size(),
    }


@contextlib.contextmanager
def stopped(server: Any) -> Iterator[None]:
    """Even an idle server uses the disk: it frees old WAL segments, and moves pages."""
    server.process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        server.process.send_signal(signal.SIGCONT)


def take_turn(server: Any, rate: dict[str, Any], seconds: float) -> Histogram:
    """Puts for so long, with one compaction."""
    load = server.background_load(seconds=seconds, histogram=1, **rate)
    time.sleep(0.5)
    compact(server)
    return Counter(dict(json.loads(load.communicate()[0])["histogram"]))


def p99_us(latencies: Histogram) -> float:
    ordered = sorted(latencies.elements())
    return ordered[len(ordered) * 99 // 100]


def end_load(load: subprocess.Popen[str]) -> Any:
    time.sleep(0.1)  # a load that has just been started does not handle the signal yet
    load.send_signal(signal.SIGINT)
    return json.loads(load.communicate()[0])


def in_use_mb(server: Any) -> float:
    return float(server.metric("etcd_mvcc_db_total_size_in_use_in_bytes")) / 1e6


def sizes(server: Any, when: str) -> Figures:
    return {f"{when}: in use, MB": in_use_mb(server), f"{when}: file, MB": server.db_size()}
