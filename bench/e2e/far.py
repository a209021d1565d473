"""The group `far` of bench/e2e/run: three members that are 60 ms apart, in round trips.

Each member advertises a port of a relay, which delays both directions. One member gets 50 puts and
50 linearizable reads a second, at random moments.
"""

from __future__ import annotations

import argparse
import asyncio
import contextlib
import functools
import pathlib
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

import disks

ROUND_TRIP_S = 0.06
RELAY_PORT_OFFSET = 40
LOAD = {**disks.STEADY, "rate": 50}


async def carry(source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
    """Each piece waits for the piece before it, since timers of one moment have no order."""

    async def pass_on(piece: bytes, due: float, before: asyncio.Task[None] | None) -> None:
        if before:
            await before
        await asyncio.sleep(due - time.monotonic())
        sink.write(piece) if piece else sink.close()

    last = None
    piece = b"first"
    while piece:
        try:
            piece = await source.read(2**16)
        except OSError:
            piece = b""
        last = asyncio.create_task(pass_on(piece, time.monotonic() + ROUND_TRIP_S / 2, last))


async def relay(port: int, *near: Any) -> None:
    try:
        far = await asyncio.open_connection("127.0.0.1", port)
    except OSError:
        near[1].close()
        return
    await asyncio.gather(carry(near[0], far[1]), carry(far[0], near[1]))


@contextlib.contextmanager
def relays(ports: list[int]) -> Iterator[None]:
    stop = threading.Event()

    async def serve() -> None:
        for port in ports:
            await asyncio.start_server(
                functools.partial(relay, port), "127.0.0.1", port + RELAY_PORT_OFFSET
            )
        await asyncio.to_thread(stop.wait)

    thread = threading.Thread(target=lambda: asyncio.run(serve()))
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


def measure(
    start_cluster: Callable[..., Any], folder: pathlib.Path, port: int, options: argparse.Namespace
) -> disks.Figures:
    figures = {}
    with relays([port + 1, port + 3, port + 5]):
        cluster = start_cluster(folder / "far", RELAY_PORT_OFFSET)
        try:
            cluster.leader().load(op="put", keys=1000, calls=1000, sequential=1, **disks.FULL)
            for role, member in (("leader", cluster.leader()), ("follower", cluster.followers()[0])):
                with disks.clients(member, LOAD) as reports:
                    time.sleep(options.seconds)
                for name, report in reports.items():
                    if report["errors"]:
                        raise SystemExit(f"far: {report['errors']} {name}s have failed")
                    title = f"60 ms apart, {name} through the {role}: round trips"
                    figures[title] = report["p50_us"] / 1e6 / ROUND_TRIP_S
        finally:
            cluster.stop()
    return figures
