"""The steps of Cluster.bootstrap one by one, for members that need settings of their own."""

from __future__ import annotations

import http.client
import signal

from harness.client import request
from harness.host import Host
from harness.network import CLIENT_PORT, address
from harness.system import eventually


def plan(*hosts: Host, **settings: str) -> None:
    """Configures the hosts as one cluster, with their present `peer_url`."""
    members = ",".join(f"{host.name}={host.peer_url}" for host in hosts)
    for host in hosts:
        host.configure(INITIAL_CLUSTER=members, **settings)


def connect(host: Host, timeout_s: float = 5) -> http.client.HTTPConnection:
    """A connection to the client port, without TLS."""
    return http.client.HTTPConnection(address(host.number), CLIENT_PORT, timeout=timeout_s)


def start(*hosts: Host) -> None:
    """Waits until each client port answers. It sends no request that a member would record."""
    for host in hosts:
        host.start()
    eventually(
        f"{', '.join(host.name for host in hosts)} started",
        lambda: all(request(connect(host), "/version")[0] == 200 for host in hosts),
    )


def stop(host: Host, timeout_s: float = 30) -> None:
    """Unlike Host.stop(), this fails if SIGTERM is not enough."""
    host.service.send(signal.SIGTERM)
    eventually(f"{host.name} exits", lambda: not host.service.is_running(), timeout_s)
    host.stop()
