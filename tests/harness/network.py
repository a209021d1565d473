"""A router with one network namespace for each host."""

from __future__ import annotations

import ctypes
import os
from pathlib import Path

from harness.system import run

MAX_HOSTS = 16
CLIENT_PORT, PEER_PORT, METRICS_PORT = 2379, 2380, 2381
CLONE_NEWNET = 0x40000000


def address(number: int) -> str:
    return f"10.0.{number}.2"


class Network:
    """Moves the calling thread, and the threads that it starts later, to a new router.

    So the test reaches every host, also during a partition, and reaches nothing else.
    """

    def __init__(self) -> None:
        if "HARNESS_IS_ISOLATED" not in os.environ:
            raise RuntimeError("run this through tests/harness/isolate")
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "cannot make a network namespace")
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        run("ip", "link", "set", "lo", "up")
        self.rules: set[str] = set()

    def connect(self, number: int, namespace: Path) -> None:
        """Makes the namespace of a host, which lasts while the file is mounted."""
        assert 1 <= number <= MAX_HOSTS
        namespace.touch()
        run("unshare", f"--net={namespace}", "true")
        router = f"""link add name host{number} type veth peer name eth0 netns {namespace}
            address add 10.0.{number}.1/24 dev host{number}
            link set host{number} up\n"""
        run("ip", "-batch", "-", stdin=router)
        host = f"""link set lo up
            address add {address(number)}/24 dev eth0
            link set eth0 up
            route add default via 10.0.{number}.1\n"""
        run("nsenter", f"--net={namespace}", "ip", "-batch", "-", stdin=host)

    def block(self, *, source: int, target: int) -> None:
        """Drops the packets of connections from source to target. The reverse ones still work."""
        rule = f"from {address(source)} to {address(target)} ipproto tcp dport {PEER_PORT}"
        reply = f"from {address(target)} to {address(source)} ipproto tcp sport {PEER_PORT}"
        for new in {rule, reply} - self.rules:
            run("ip", "rule", "add", *new.split(), "blackhole")
            self.rules.add(new)

    def heal(self) -> None:
        commands = "".join(f"rule delete {rule} blackhole\n" for rule in self.rules)
        run("ip", "-batch", "-", stdin=commands)
        self.rules.clear()
