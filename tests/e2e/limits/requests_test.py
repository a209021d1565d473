"""What a request without a login costs a member or the gRPC proxy."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
from harness import members
from harness.cluster import Cluster
from harness.host import Host
from harness.shell import Shell

pytestmark = pytest.mark.cluster(restarts=False)

MB = 1_000_000
MEMBER, PROXY = "10.0.1.2:2379", "127.0.0.1:23790"
CURL = "curl -s -m 30 -o /dev/null --data-binary @request"
GRPC = "--http2-prior-knowledge -H content-type:application/grpc -H te:trailers -D -"


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number: int, content: bytes = b"") -> bytes:
    return varint(number << 3 | 2) + varint(len(content)) + content


def nested(txn: bytes) -> bytes:
    return field(2, field(4, txn))


def deeply_nested(depth: int) -> bytes:
    heads, size = [], 0
    for tag in b"\x22\x12" * depth:
        heads.append(bytes([tag]) + varint(size))
        size += len(heads[-1])
    return b"".join(reversed(heads))


KEY = field(1, b"k")
READ = field(2, field(1, KEY))
IN_PIECES = field(2, field(1, KEY) * 2)


@dataclass(frozen=True)
class Server:
    sh: Shell
    address: str
    pid: int

    def call(self, method: str, message: bytes) -> str:
        """Returns the error's text."""
        (self.sh.host.root / "request").write_bytes(b"\0" + len(message).to_bytes(4) + message)
        head = self.sh.attempt(f"{CURL} {GRPC} http://{self.address}/etcdserverpb.{method}").stdout
        return "".join(re.findall(r"^grpc-message: (.*)", head, re.MULTILINE))

    def peak_bytes(self) -> int:
        status = Path(f"/proc/{self.pid}/status").read_text()
        return int(re.findall(r"^VmHWM:\s+(\d+)", status, re.MULTILINE)[0]) * 1024


@pytest.fixture
def member(cluster: Cluster, ours: Path) -> Server:
    """The request log makes the member describe refused requests, too."""
    host: Host = cluster.new_host(ours)
    members.plan(host, REQUEST_LOG="requests", REQUEST_LOG_LEVEL="all")
    members.start(host)
    Shell(host).retry("etcdctl user add root:secret")
    Shell(host)("etcdctl auth enable")
    assert host.service.process
    return Server(Shell(host), MEMBER, host.service.process.pid)


@pytest.fixture
def proxy(member: Server) -> Iterator[Server]:
    flags = f"--endpoints {MEMBER} --listen-addr {PROXY} --namespace /{'n' * 100}/"
    with member.sh.background(f"etcd grpc-proxy start {flags}") as job:
        member.sh.retry(f"curl -fsS http://{PROXY}/health")
        yield Server(member.sh, PROXY, job.process.pid)


# Each has the method, the request of 2 MB, and the error.
AT_MEMBER: dict[str, tuple[str, Callable[[], bytes], str]] = {
    "compares": ("KV/Txn", lambda: field(1) * MB, "too many operations"),
    "reads": ("KV/Txn", lambda: READ * 280_000, "too many operations"),
    "nested": ("KV/Txn", lambda: nested(field(1) * MB), "too many operations"),
    "wide": ("KV/Txn", lambda: nested(nested(nested(field(1) * 32) * 32) * 30) * 30, "key is not"),
    "pieces": ("KV/Txn", lambda: IN_PIECES + nested(field(1) * MB), "too many operations"),
    "deep": ("KV/Txn", lambda: IN_PIECES + deeply_nested(250_000), "nested too deep"),
    "repeats": ("KV/Put", lambda: KEY + b"\x18\x00" * MB, "user name is empty"),
    "urls": ("Cluster/MemberAdd", lambda: field(1) * MB, "user name is empty"),
}


@pytest.mark.parametrize("kind", AT_MEMBER)
@pytest.mark.sample
def test_member_refuses_many_small_fields_in_little_memory(member: Server, kind: str) -> None:
    method, make, error = AT_MEMBER[kind]
    before = member.peak_bytes()
    assert error in member.call(method, make())
    assert member.peak_bytes() - before < 20 * MB


def test_gateway_refuses_many_small_items_in_little_memory(member: Server) -> None:
    (member.sh.host.root / "request").write_text('{"compare":[' + "{}," * MB + "{}]}")
    before = member.peak_bytes()
    answer = member.sh(f"curl -s --data-binary @request http://{MEMBER}/v3/kv/txn")
    assert "too many operations" in answer
    assert member.peak_bytes() - before < 50 * MB


# Each has the method, the request of 20 MB, and a limit. The namespace enlarges each of the reads.
AT_PROXY: dict[str, tuple[str, Callable[[], bytes], int]] = {
    "reads": ("KV/Txn", lambda: READ * 3 * MB, 200 * MB),
    "key": ("KV/Range", lambda: field(1, b"k" * 20 * MB), 130 * MB),
    "filters": ("Watch/Watch", lambda: field(1, KEY + field(5, b"\1" * 20 * MB)), 130 * MB),
}


@pytest.mark.parametrize("kind", AT_PROXY)
def test_proxy_takes_a_few_copies_of_a_huge_request(proxy: Server, kind: str) -> None:
    method, make, limit = AT_PROXY[kind]
    assert "larger than max" in proxy.call(method, make())
    assert proxy.peak_bytes() < limit


def test_proxy_keeps_no_keys_of_refused_writes(proxy: Server) -> None:
    for method in ("KV/Put", "KV/DeleteRange") * 30:
        assert "user name is empty" in proxy.call(method, field(1, b"k" * MB))
    assert proxy.peak_bytes() < 70 * MB


def test_refused_logins_leave_short_log_lines(member: Server) -> None:
    assert "authentication failed" in member.call("Auth/Authenticate", field(1, b"\1" * MB))
    member.sh.host.wait_for_line("invalid authentication was requested")
    assert max(map(len, member.sh.host.log_lines())) < 10_000
