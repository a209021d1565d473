"""A greedy client that keeps a member's memory for requests full, from the judged client's host."""

from __future__ import annotations

import socket
import threading
from contextlib import ExitStack, suppress

from harness.client import Client
from harness.host import Host
from harness.network import CLIENT_PORT, address

BUDGET_BYTES = 64 * 2**20
UPLOADS = 24
HOLD_S = 5
UNFINISHED = b"POST /v3/kv/put HTTP/1.1\r\nHost: h\r\nContent-Length: 900000\r\n\r\n" + b" " * 400_000


def begin_upload(client: Client, host: Host, sockets: ExitStack) -> None:
    target = address(host.number)
    connection = sockets.enter_context(socket.create_connection((target, CLIENT_PORT), 0.2))
    if client.tls:
        connection = sockets.enter_context(
            client.tls.wrap_socket(connection, server_hostname=target)
        )
    connection.sendall(UNFINISHED)


def keep_uploading(client: Client, host: Host) -> None:
    """Begins requests that it never finishes, from a thread, until the client is closed."""

    def loop() -> None:
        while not client.is_closed.is_set():
            with ExitStack() as sockets:
                for _ in range(UPLOADS):
                    with suppress(OSError):
                        begin_upload(client, host, sockets)
                client.is_closed.wait(HOLD_S)

    client.writers.append(threading.Thread(target=loop, daemon=True))
    client.writers[-1].start()
