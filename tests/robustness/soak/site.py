"""The cluster of a soak, with all features switched on, and the ways to call it."""

from __future__ import annotations

import http.client
import json
import subprocess
import threading
from pathlib import Path

from harness.client import ROOT_USER, Json, encoded
from harness.cluster import Cluster
from harness.host import Host
from harness.network import CLIENT_PORT, address
from harness.system import TIMEOUT_S, NoAnswer

APP_USER = {"name": "app", "password": "secret"}  # May read and write below /app/.
PROXY = f"{address(4)}:{CLIENT_PORT}"
SETTINGS = {
    "ARCHIVE_BASE_INTERVAL": "2m",
    "ARCHIVE_KEEP": "5m",
    "AUTO_COMPACTION_RETENTION": "1m",
    "CONSOLE": "on",
    "CORRUPT_CHECK_TIME": "1m",
    "ENABLE_PPROF": "true",
    "INDEX_FILE": "always",
    "METRICS": "extensive",
    "REQUEST_LOG": "requests.log",
    "SCRUB_INTERVAL": "1m",
    "WATCH_PROGRESS_NOTIFY_INTERVAL": "2s",
    # There is no collector. The proxy speaks gRPC without TLS, and rejects the spans.
    "ENABLE_DISTRIBUTED_TRACING": "true",
    "DISTRIBUTED_TRACING_ADDRESS": PROXY,
    "DISTRIBUTED_TRACING_SAMPLING_RATE": "100000",
}


class Violation(Exception):
    """The product has failed the soak."""


def prefix(text: str) -> Json:
    return {"key": encoded(text), "range_end": encoded(text[:-1] + chr(ord(text[-1]) + 1))}


class Site:
    """m1 and m2 run from start to end, m3 is restarted, and the fourth host runs a gRPC proxy."""

    def __init__(self, work: Path, programs: Path) -> None:
        self.work, self.programs = work, programs
        self.archive, self.tool_log = work / "archive", work / "tools.log"
        self.cluster = Cluster(work, tls=True, restarts=False)
        self.client = self.cluster.client
        self.members: list[Host] = []
        self.restarting = threading.Lock()  # Held while a member is down on purpose.

    def start(self, settings: dict[str, str]) -> None:
        etcd = self.programs / "etcd"
        settings = {**SETTINGS, "ARCHIVE_TO": str(self.archive), **settings}
        self.tool_log.touch()
        hosts = [self.cluster.new_host(etcd) for _ in range(3)]
        if b"__asan_init" in etcd.read_bytes():
            for host in hosts:  # At the exit, ASan stops all threads with ptrace to look for leaks.
                host.sandbox.append("+ptrace")
        self.members = first, second, _ = self.cluster.bootstrap_on(hosts, **settings)
        second.stop()  # With a short log, m2 has to send snapshots to m3 when it leads.
        second.configure(SNAPSHOT_COUNT="100", SNAPSHOT_CATCHUP_ENTRIES="50")
        second.start()
        permission = {"name": "app", "perm": {"permType": "READWRITE", **prefix("/app/")}}
        self.client.call(first, "auth/user/add", APP_USER, done="already exists")
        self.client.call(first, "auth/role/add", {"name": "app"}, done="already exists")
        self.client.call(first, "auth/role/grant", permission)
        self.client.call(first, "auth/user/grant", {"user": "app", "role": "app"})
        self.client.enable_users(first)
        proxy = self.cluster.new_host(etcd)
        proxy.settings_file.write_text("")
        proxy.flags = ["grpc-proxy", "start", "--listen-addr", PROXY, *self.endpoints(self.members)]
        proxy.start()
        self.cluster.wait_for_voters(len(self.members))

    def endpoints(self, hosts: list[Host]) -> list[str]:
        urls = ",".join(host.client_url for host in hosts)
        return [f"--endpoints={urls}", f"--cacert={self.cluster.certificate}"]

    def tool(self, name: str, *words: str | Path, kill_after_s: float | None = None) -> None:
        """Runs etcdctl or etcdutl. Raises NoAnswer if it fails before it is killed."""
        command = [self.programs / name, *words]
        with self.tool_log.open("ab") as log:
            try:
                status = subprocess.run(
                    command,
                    stdin=subprocess.DEVNULL,
                    stdout=subprocess.DEVNULL,
                    stderr=log,
                    timeout=kill_after_s or TIMEOUT_S,
                    check=False,
                ).returncode
            except subprocess.TimeoutExpired:
                status = 0 if kill_after_s else 1
        if status < 0:
            raise Violation(f"unexpected exit: signal {-status} has ended {command}")
        if status != 0:
            raise NoAnswer(f"{name} has failed; see {self.tool_log.name}")

    def as_root(self, hosts: list[Host], *words: str, kill_after_s: float | None = None) -> None:
        flags = [*self.endpoints(hosts), "--user={name}:{password}".format(**ROOT_USER)]
        self.tool("etcdctl", *flags, *words, kill_after_s=kill_after_s)


class Connection:
    """A connection to the JSON gateway that stays open between calls. One thread uses it."""

    def __init__(self, site: Site, host: Host, user: Json = APP_USER) -> None:
        self.http = http.client.HTTPSConnection(
            address(host.number), CLIENT_PORT, timeout=10, context=site.client.tls
        )
        self.user, self.token = user, ""

    def send(self, path: str, body: Json | None = None) -> None:
        """Sends a request and does not wait for the answer. Without a body, it is a GET."""
        if not self.token and body is not self.user:
            self.token = self.call("auth/authenticate", self.user)["token"]
        method, content = ("GET", None) if body is None else ("POST", json.dumps(body))
        try:
            self.http.request(method, path, content, {"Authorization": self.token})
        except (OSError, http.client.HTTPException) as error:
            raise self.failure(error) from error

    def fetch(self, path: str, body: Json | None = None) -> bytes:
        self.send(path, body)
        try:
            response = self.http.getresponse()
            content = response.read()
        except (OSError, http.client.HTTPException) as error:
            raise self.failure(error) from error
        if response.status != 200:
            raise self.failure(content)
        return content

    def call(self, path: str, body: Json) -> Json:
        answer: Json = json.loads(self.fetch(f"/v3/{path}", body))
        return answer

    def failure(self, reason: object) -> NoAnswer:
        self.close()
        return NoAnswer(f"{self.http.host}: {reason!r}")

    def close(self) -> None:
        """The next request connects and logs in again."""
        self.http.close()
        self.token = ""
