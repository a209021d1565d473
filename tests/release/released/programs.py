"""Asks the built programs for their flags, routes, metrics and exit statuses.

The servers listen on sockets in a temporary folder, so the test needs no port and no root.
"""

import http.client
import itertools
import re
import shlex
import signal
import socket
import subprocess
from collections.abc import Iterable, Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path

from harness.service import Service
from harness.system import within

TIMEOUT_S = 30

# They run in this order, in the temporary folder, while the cluster is up. A server that
# refuses an invalid value of a variable shows that it reads the variable.
COMMAND_LINES = """
etcd --version
etcd --help
etcd --no-such-flag
etcd stray-argument
etcd --snapshot-count=many
etcd --log-level=loud
etcd --heartbeat-interval=1000 --election-timeout=1000
etcd --config-file=missing.yaml
etcd --initial-cluster-state=neither
etcd --data-dir=a
env ETCDPP_INDEX_FILE=invalid etcd
env ETCDPP_MOVE_PAGES=invalid etcd
env ETCDPP_PROGRESS_ON_READ=invalid etcd
env ETCDPP_SPACE_ALARM=invalid etcd
etcd gateway start --no-such-flag
etcd grpc-proxy start --no-such-flag
etcdctl version
etcdctl no-such-command
etcdctl get --no-such-flag
etcdctl get
etcdctl put key value
etcdctl put key
etcdctl put key value --lease=1
etcdctl get key
etcdctl get missing
etcdctl get key --rev=1000
etcdctl get key --write-out=no-such-format
etcdctl get key --prefix --from-key
etcdctl del missing
etcdctl txn
etcdctl compaction 2 --physical
etcdctl compaction 1
etcdctl watch key --rev=1
etcdctl lease grant 1000
etcdctl lease revoke 1
etcdctl lease timetolive 1
etcdctl lease keep-alive 1 --once
etcdctl lock name true
etcdctl lock name -- sh -c 'exit 7'
etcdctl member list
etcdctl member remove 1
etcdctl move-leader
etcdctl endpoint health
etcdctl endpoint status
etcdctl endpoint hashkv
etcdctl alarm list
etcdctl defrag
etcdctl user get nobody
etcdctl auth enable
etcdctl snapshot save saved.db
etcdctl snapshot save missing/saved.db
etcdutl version
etcdutl no-such-command
etcdutl snapshot status saved.db
etcdutl snapshot status missing.db
etcdutl hashkv saved.db
etcdutl snapshot restore saved.db --data-dir=restored
etcdutl snapshot restore saved.db --data-dir=a
etcdutl defrag --data-dir=restored
etcdutl defrag --data-dir=missing
etcdutl archive list missing
""".strip().splitlines()

# These run when the cluster is down.
COMMAND_LINES_WITHOUT_CLUSTER = [
    "etcdctl get key --dial-timeout=100ms --command-timeout=100ms",
    "etcdctl endpoint health --dial-timeout=100ms --command-timeout=100ms",
]


class SocketConnection(http.client.HTTPConnection):
    def __init__(self, path: Path) -> None:
        super().__init__("localhost")
        self.path = path

    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(TIMEOUT_S)
        self.sock.connect(str(self.path))


class Programs:
    """The programs of one folder, at work in another."""

    def __init__(self, programs: Path, work: Path) -> None:
        self.programs = programs
        self.work = work

    def url(self, socket_name: str) -> str:
        return f"unix://{self.work / socket_name}"

    def environment(self, member: str) -> dict[str, str]:
        """a and b are the cluster. c is alone, and would start but for a command line's fault.

        The settings are variables, so the test also fails if flags lose their variables.
        """
        client, peer = self.url(f"{member}.client"), self.url(f"{member}.peer")
        members = [member] if member == "c" else ["a", "b"]
        return {
            "PATH": f"{self.programs}:/usr/bin:/bin",
            "ETCDCTL_ENDPOINTS": self.url("a.client"),
            "ETCD_NAME": member,
            "ETCD_LISTEN_CLIENT_URLS": client,
            "ETCD_ADVERTISE_CLIENT_URLS": client,
            "ETCD_LISTEN_PEER_URLS": peer,
            "ETCD_INITIAL_ADVERTISE_PEER_URLS": peer,
            "ETCD_INITIAL_CLUSTER": ",".join(f"{m}={self.url(m + '.peer')}" for m in members),
            "ETCD_ARCHIVE_TO": str(self.work / "archive"),
        }

    def run(self, words: list[str]) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            words,
            cwd=self.work,
            env=self.environment("c"),
            input="",
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=TIMEOUT_S,
            check=False,
        )

    def flags(self, *command: str) -> Iterator[str]:
        """Those that the help of a command and of its subcommands lists."""
        is_list = command == ("etcdctl", "options")
        text = self.run([*command] if is_list else [*command, "--help"]).stdout
        own = text.partition("\nGlobal Flags:")[0]
        yield f"command {' '.join(command)}"
        for names in re.findall(r"^ +(?:(-\w), )?(--[\w-]+)", own, re.MULTILINE):
            yield from (f"flag {' '.join(command)} {name}" for name in names if name)
        for section in re.findall(r"^\w.*[cC]ommands:?\n((?:  .*\n)+)", own, re.MULTILINE):
            for name in re.findall(r"^  ([a-z][\w-]*)", section, re.MULTILINE):
                yield from self.flags(*command, name)

    def exit_statuses(self, lines: list[str]) -> Iterator[str]:
        for line in lines:
            with suppress(subprocess.TimeoutExpired):  # it is killed, and its status is missing
                yield f"exit {line}: {self.run(shlex.split(line)).returncode}"

    @contextmanager
    def started(self, member: str, *arguments: str) -> Iterator[Service]:
        command, env = [f"{self.programs}/etcd", *arguments], self.environment(member)
        with (self.work / "servers.log").open("a") as log:
            server = Service(
                lambda: subprocess.Popen(command, cwd=self.work, env=env, stdout=log, stderr=log),
                restarts=False,
            )
            server.start()
        try:
            yield server
        finally:
            server.stop(signal.SIGKILL)

    @contextmanager
    def cluster(self) -> Iterator[Service]:
        """Two members, so that there are metrics of peers, and a proxy. Yields member a."""
        proxy = [f"--endpoints={self.url('a.client')}", f"--listen-addr={self.url('proxy')}"]
        with (
            self.started("a", "--data-dir=a") as server,
            self.started("b", "--data-dir=b"),
            self.started("c", "grpc-proxy", "start", *proxy),
        ):
            sockets = ("a.client", "b.client", "proxy")
            if not within(TIMEOUT_S, lambda: all(map(self.answers, sockets))):
                raise TimeoutError("no cluster:\n" + (self.work / "servers.log").read_text())
            yield server

    def answers(self, socket_name: str) -> bool:
        endpoints = f"ETCDCTL_ENDPOINTS={self.url(socket_name)}"
        return self.run(["env", endpoints, "etcdctl", "get", "key"]).returncode == 0

    @contextmanager
    def ask(self, socket_name: str, method: str, path: str) -> Iterator[http.client.HTTPResponse]:
        """A POST is malformed, so that it changes nothing. A watch would not answer that."""
        body = '{"create_request":{"key":"AA=="}}' if path.endswith("/watch") else "?"
        with closing(SocketConnection(self.work / socket_name)) as connection:
            connection.request(method, path, body=body if method == "POST" else None)
            with connection.getresponse() as answer:
                yield answer

    def routes(self, paths: Iterable[str]) -> Iterator[str]:
        ports = {"client": "a.client", "peer": "a.peer", "proxy": "proxy"}
        for path, port, method in itertools.product(paths, ports, ("GET", "POST")):
            with self.ask(ports[port], method, path) as answer:
                content_type = answer.getheader("Content-Type", "").partition(";")[0]
                if answer.status not in (404, 405, 501):
                    yield f"route {path} {port} {method}: {answer.status} {content_type}".strip()

    def metrics(self) -> Iterator[str]:
        """Names, types and labels. The counters of calls also name each RPC that is served."""
        lines = []
        for socket_name in ("a.client", "b.client"):  # either may be the leader
            with self.ask(socket_name, "GET", "/metrics") as answer:
                lines += answer.read().decode().splitlines()
        name = ""
        for line in lines:
            if line.startswith("# TYPE "):
                name, kind = line.split()[2:]
                yield f"metric {name}"
                yield f"metric {name} is a {kind}"
            elif not line.startswith("#"):
                labels = dict(re.findall(r'(\w+)="((?:\\.|[^"\\])*)"', line))
                yield from (f"metric {name} has {label}" for label in labels if label != "le")
                if "grpc_method" in labels:
                    yield f"rpc {labels['grpc_service']}/{labels['grpc_method']}"
