"""The group `apiserver` of bench/e2e/run: three members with TLS under a real kube-apiserver.

The API server knows all members, and watches all its resources. A client updates ConfigMaps of
4 kB. `./dev bench` installs kube-apiserver from conda-forge, unless it is on the PATH.
"""

from __future__ import annotations

import argparse
import http.client
import json
import secrets
import ssl
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from everyday import WARM_UP_S, Figures, SecureCluster, usage, used_since

PORT = 26443
RATE = 50
MAPS = "/api/v1/namespaces/default/configmaps"
OBJECTS = 500
START_TIMEOUT_S = 180


class Client:
    def __init__(self, cluster: SecureCluster) -> None:
        context = ssl.create_default_context(cafile=cluster.cert)
        self.connection = http.client.HTTPSConnection("127.0.0.1", PORT, context=context)
        self.token = secrets.token_hex()

    def call(self, method: str, path: str, body: object = None) -> bool:
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        self.connection.request(method, path, json.dumps(body) if body else None, headers)
        response = self.connection.getresponse()
        response.read()
        return response.status < 300

    def write(self, method: str, number: int) -> None:
        name = f"map-{number % OBJECTS}"
        body = {"metadata": {"name": name}, "data": {"value": secrets.token_hex(2048)}}
        if not self.call(method, MAPS if method == "POST" else f"{MAPS}/{name}", body):
            raise SystemExit(f"the API server has refused a {method} of {name}")

    def await_server(self) -> None:
        deadline = time.monotonic() + START_TIMEOUT_S
        while time.monotonic() < deadline:
            with suppress(OSError):
                if self.call("GET", "/readyz") and self.call("GET", "/api/v1/namespaces/default"):
                    return
            self.connection.close()
            time.sleep(0.5)
        raise SystemExit("the API server has not become ready")


@contextmanager
def api_server(cluster: SecureCluster) -> Iterator[Client]:
    client, cert, key = Client(cluster), cluster.cert, cluster.key
    tokens = cert.with_name("tokens")
    tokens.write_text(f"{client.token},admin,1,system:masters\n")
    command = f"""kube-apiserver --etcd-servers={cluster.endpoints} --etcd-cafile={cert}
        --etcd-certfile={cert} --etcd-keyfile={key} --bind-address=127.0.0.1 --secure-port={PORT}
        --advertise-address=127.0.0.1 --endpoint-reconciler-type=none --token-auth-file={tokens}
        --tls-cert-file={cert} --tls-private-key-file={key} --service-cluster-ip-range=192.0.2.0/24
        --service-account-key-file={cert} --service-account-signing-key-file={key}
        --service-account-issuer=https://127.0.0.1"""
    with subprocess.Popen(command.split(), stderr=subprocess.DEVNULL) as process:
        try:
            client.await_server()
            yield client
        finally:
            process.kill()


def measure(cluster: SecureCluster, options: argparse.Namespace) -> Figures:
    with api_server(cluster) as client:
        for number in range(OBJECTS):
            client.write("POST", number)
        time.sleep(WARM_UP_S)
        before = usage(cluster.pids)
        time.sleep(options.seconds)
        idle = used_since(before, cluster.pids)
        before, begun = usage(cluster.pids), time.monotonic()
        updates = int(RATE * options.seconds)
        for number in range(updates):
            time.sleep(max(0.0, begun + number / RATE - time.monotonic()))
            client.write("PUT", number)
        busy, seconds = used_since(before, cluster.pids), time.monotonic() - begun
        return {
            "API server at rest: CPU, ms a second": idle.cpu_ms / options.seconds,
            "API server: updates a second": updates / seconds,
            "API server: CPU, ms for each update": busy.cpu_ms / updates,
            "API server: RSS of a member, MiB": max(one.memory()["Rss"] for one in cluster.members),
        }
