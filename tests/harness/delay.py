"""Delays packets on the router. They pass a TUN device, because not every kernel has netem."""

from __future__ import annotations

import fcntl
import os
import select
import struct
import threading
import time
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from harness.network import address
from harness.system import run

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000
TABLE = 100


def packets_between(one: int, *others: int) -> list[str]:
    """The selectors for the packets between one host and the others, in both directions."""
    ways = [way for other in others for way in ((one, other), (other, one))]
    return [f"iif host{source} to {address(target)}" for source, target in ways]


def relay(device: int, seconds: float, is_over: threading.Event) -> None:
    queue: deque[tuple[float, bytes]] = deque()
    while queue or not is_over.is_set():
        wait_s = max(0, queue[0][0] - time.monotonic()) if queue else 0.1
        if select.select([device], [], [], wait_s)[0]:
            queue.append((time.monotonic() + seconds, os.read(device, 65536)))
        while queue and queue[0][0] <= time.monotonic():
            os.write(device, queue.popleft()[1])
    os.close(device)


@contextmanager
def delayed(seconds: float, *selectors: str) -> Iterator[None]:
    """The selectors are those of `ip rule`. Packets in flight at the end still arrive late."""
    device, is_over = os.open("/dev/net/tun", os.O_RDWR), threading.Event()
    request = fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"", IFF_TUN | IFF_NO_PI))
    name = request[:16].rstrip(b"\0").decode()
    for setting, value in (("all/rp_filter", 0), (f"{name}/rp_filter", 0), ("all/accept_local", 1)):
        Path("/proc/sys/net/ipv4/conf", setting).write_text(str(value))
    threading.Thread(target=relay, args=(device, seconds, is_over), daemon=True).start()
    lines = [f"link set {name} up", f"route replace default dev {name} table {TABLE}"]
    lines += [f"rule add {selector} table {TABLE}" for selector in selectors]
    try:
        run("ip", "-batch", "-", stdin="\n".join(lines))
        yield
    finally:
        run("ip", "rule", "flush", "table", str(TABLE))
        is_over.set()
