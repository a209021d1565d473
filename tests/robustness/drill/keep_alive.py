"""A client that reuses its connections. A TLS handshake costs far more CPU than a request."""

from __future__ import annotations

import select
import ssl
import threading
from http.client import HTTPConnection

from harness.client import Client, Json, exchange
from harness.host import Host


class KeepAliveClient(Client):
    """Each thread has one connection to each host. A closed one opens at its next request."""

    def __init__(self, tls: ssl.SSLContext | None) -> None:
        super().__init__(tls)
        self.connections: dict[tuple[int, Host], HTTPConnection] = {}

    def send(self, host: Host, path: str, body: Json, token: str) -> tuple[int, str]:
        owner = (threading.get_ident(), host)
        if owner not in self.connections:
            self.connections[owner] = self.connection_to(host)
        connection = self.connections[owner]
        if connection.sock and select.select([connection.sock], [], [], 0)[0]:
            connection.close()  # The server has closed its end.
        return exchange(connection, path, body, token)
