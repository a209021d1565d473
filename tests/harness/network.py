"""A router with one network namespace for each host."""

from __future__ import annotations

import ctypes
import os
import re
import subprocess
from pathlib import Path

from harness.system import run

MAX_HOSTS = 16
CLIENT_PORT, PEER_PORT, METRICS_PORT = 2379, 2380, 2381
CLONE_NEWNET = 0x40000000
# Which packets Network.drop() drops, in the words of nftables.
LARGE = "meta length > 1450"  # As a network does whose MTU is below that of its hosts.
CONNECTING = "tcp flags & (syn | ack) == syn"
DATA = "tcp flags & psh == psh"  # Acknowledgments pass, so the other direction keeps working.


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
        chain = "chain faults { type filter hook forward priority 0; }"
        run("nft", f"table ip router {{ {chain}; }}")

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

    def drop(self, *, source: int, target: int, only: str = "") -> None:
        """Drops packets silently, in one direction."""
        hosts = f"ip saddr {address(source)} ip daddr {address(target)}"
        run("nft", f"add rule ip router faults {hosts} {only} counter drop")

    def block(self, *, source: int, target: int) -> None:
        """Drops the packets of connections from source to target. The reverse ones still work."""
        self.drop(source=source, target=target, only=f"tcp dport {PEER_PORT}")
        self.drop(source=target, target=source, only=f"tcp sport {PEER_PORT}")

    def drop_between(self, one: int, other: int, only: str = "") -> None:
        self.drop(source=one, target=other, only=only)
        self.drop(source=other, target=one, only=only)

    def block_between(self, one: int, other: int) -> None:
        """Separates two members. Clients on their hosts still reach both."""
        self.block(source=one, target=other)
        self.block(source=other, target=one)

    def dropped_packets(self) -> list[int]:
        """The count of each drop() since the last heal()."""
        rules = subprocess.check_output(["nft", "list chain ip router faults"], text=True)
        return [int(count) for count in re.findall(r"counter packets (\d+)", rules)]

    def heal(self) -> None:
        run("nft", "flush chain ip router faults")
