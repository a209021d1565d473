"""The groups `cold`, `wear` and `lone` of bench/e2e/run: one member on a cloud's kind of disk.

The device takes 1 ms for each read and write, and carries 125 MB a second.

cold  150,000 values of 4 kB were written in random order. Before each load the db leaves the memory,
      as under a memory limit. Another client makes 100 puts and 100 reads a second of warm keys.
wear  The bytes that reach the device at five puts a second, at random moments.
lone  The latency of puts and of lease renewals on a member that has nothing else to do.
"""

from __future__ import annotations

import argparse
import contextlib
import os
import time
from collections.abc import Iterator
from typing import Any

import disks
import sandbox
from page_cache import drop_from_cache, page_out
from slow_device import device_counts, keep_mounts_private, slow_device

KEYS = 150_000
SHUFFLED = {"sequential": 1, "step": 7919, "keys": KEYS, "calls": KEYS}
OTHER_CLIENT = {**disks.STEADY, "rate": 100, "keys": 1}
LOADS = {
    "gets": {"op": "range", "connections": 16},
    "lists of 100 keys": {"op": "range-page", "limit": 100, "connections": 4},
    "puts with prev_kv": {"op": "put-prev", "connections": 16},
}
FIRST_LIST_KEYS = 30_000
PAGE_KEYS = 500
WEAR_SECONDS = 30


@contextlib.contextmanager
def on_device(server: Any) -> Iterator[None]:
    keep_mounts_private()
    server.runner = sandbox.command()
    with slow_device(server.folder, 1, "ext4", has_slow_reads=True):
        server.start()
        try:
            yield
        finally:
            server.stop()


def beside_other_client(server: Any, title: str, seconds: float) -> disks.Figures:
    figures = {}
    page_out(server.process.pid, server.folder / "member/snap/db")
    before = device_counts(server.folder).read_bytes
    with disks.clients(server, OTHER_CLIENT) as reports:
        if title in LOADS:
            cold = server.load(streams=1, keys=KEYS, value_bytes=4000, seconds=seconds, **LOADS[title])
            read = device_counts(server.folder).read_bytes - before
            figures[f"cold, {title}: a second"] = cold["per_second"]
            figures[f"cold, {title}: kB read for each"] = read / 1e3 / cold["calls"]
        else:
            time.sleep(seconds)
    for name, report in reports.items():
        figures[f"cold, {title}: the other's {name}, median ms"] = report["p50_us"] / 1e3
    return figures


def first_list(server: Any, **load: int | str) -> float:
    """Returns the seconds from a start with nothing in memory to the end of the list."""
    server.stop()
    for path in server.folder.rglob("*"):
        if path.is_file():
            drop_from_cache(path)
    server.start()
    server.load(connections=1, streams=1, seconds=600, **load)
    return float(time.monotonic() - server.began)


def cold_group(server: Any, options: argparse.Namespace) -> disks.Figures:
    figures: disks.Figures = {}
    with on_device(server):
        server.load(op="put", value_bytes=4000, seconds=600, **SHUFFLED, **disks.FULL)
        time.sleep(2)
        for title in ("no work", *LOADS):
            figures |= beside_other_client(server, title, options.seconds)
        figures["from a boot to a list of 30,000 keys, s"] = first_list(
            server, op="range-limit", limit=FIRST_LIST_KEYS, calls=1
        )
        pages = {"limit": PAGE_KEYS, "step": PAGE_KEYS, "calls": FIRST_LIST_KEYS // PAGE_KEYS}
        figures["the same in pages of 500, s"] = first_list(
            server, op="range-page", sequential=1, **pages
        )
    return figures


def wear_group(server: Any, _: argparse.Namespace) -> disks.Figures:
    with on_device(server):
        server.load(op="put", keys=10_000, calls=10_000, sequential=1, **disks.FULL)
        time.sleep(2)
        os.sync()
        before = device_counts(server.folder).written_bytes
        puts = server.load(op="put", value_bytes=500, seconds=WEAR_SECONDS, **{**disks.STEADY, "rate": 5})
        time.sleep(2)
        os.sync()
        written = device_counts(server.folder).written_bytes - before
    return {"five puts a second: GB written a day": written / puts["calls"] * 5 * 86_400 / 1e9}


def lone_group(server: Any, options: argparse.Namespace) -> disks.Figures:
    one = {"connections": 1, "streams": 1, "keys": 1}
    loads = {
        "a Put, one at a time": {"op": "put", **one},
        "a Put, 100 a second": {"op": "put", **OTHER_CLIENT},
        "a renewal, one at a time": {"op": "lease-keepalive", **one},
    }
    with on_device(server):
        server.load(op="lease-grant", calls=1, ttl=3600, **one)
        return {
            f"{title}: median, us": server.load(seconds=options.seconds, **load)["p50_us"]
            for title, load in loads.items()
        }
