"""The memory budget of the real programs. `./dev bench --only memory` has the floods."""

from __future__ import annotations

import base64
import json
import re
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.host import Host
from harness.metrics import metrics_of
from harness.shell import Shell

pytestmark = pytest.mark.cluster(restarts=False)

MIB = 2**20
BUDGET = 128 * MIB
PROXY = "127.0.0.1:23790"
CONTAINERS = {
    "v1": "mkdir memory cpu; echo 268435456 >memory/memory.limit_in_bytes; "
    "echo 50000 >cpu/cpu.cfs_quota_us; echo 100000 >cpu/cpu.cfs_period_us",
    "v2": "echo 268435456 >memory.max; echo 50000 100000 >cpu.max",
}
SNAPSHOT = "applying snapshot"


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


def pid_of(host: Host) -> int:
    assert host.service.process
    return host.service.process.pid


def private_bytes(pid: int) -> int:
    return int(re.findall(r"RssAnon:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())[0]) * 1024


def put_large(host: Host, key: str, count: int = 1) -> None:
    request = {"key": encoded(key.encode()), "value": encoded(b"v" * 1_000_000)}
    (host.root / "put").write_text(json.dumps(request))
    Shell(host)(f"curl -fsS --fail-early -d @put '{host.client_url}/v3/kv/put?[1-{count}]'")


def peak_beside(sh: Shell, pid: int, readers: str) -> int:
    with sh.background(readers + "; wait") as job:
        peak = 0
        while job.process.poll() is None:
            peak = max(peak, private_bytes(pid))
            sh("sleep 0.05")
        return peak


@pytest.mark.parametrize("version", CONTAINERS)
def test_follows_the_limits_of_its_container(cluster: Cluster, ours: Path, version: str) -> None:
    host = cluster.new_host(ours)
    host.cores = ""  # GOMAXPROCS would overrule the container.
    limit = f"mount -t tmpfs limits /sys/fs/cgroup && (cd /sys/fs/cgroup; {CONTAINERS[version]})"
    host.wrapper = ["unshare", "--mount", "sh", "-c", limit + ' && exec "$@"', "sh"]
    cluster.bootstrap_on([host])
    assert metrics_of(host)["etcdpp_memory_budget_bytes"] == 192 * MIB
    threads = [name.read_text() for name in Path(f"/proc/{pid_of(host)}/task").glob("*/comm")]
    assert sum(name.startswith("hash-") for name in threads) == 1


def test_keeps_entries_for_a_follower_as_far_as_they_fit(cluster: Cluster, ours: Path) -> None:
    leader, follower, _ = cluster.bootstrap(ours, ours, ours, MEMORY_BUDGET=str(BUDGET))
    cluster.make_leader(leader)
    follower.crash()
    put_large(leader, "0", 20)
    cluster.client.write_many(leader, 100)
    follower.start()
    cluster.client.expect(follower)
    assert follower.count_lines(SNAPSHOT) == 0

    follower.crash()
    put_large(leader, "0", 150)
    assert private_bytes(pid_of(leader)) < BUDGET
    follower.start()
    cluster.client.expect(follower)
    assert follower.count_lines(SNAPSHOT) == 1


def test_sends_whole_lists_to_slow_json_readers(cluster: Cluster, ours: Path) -> None:
    """The lists exceed the budget."""
    [host] = cluster.bootstrap(ours, MEMORY_BUDGET=str(BUDGET))
    for number in range(10):
        put_large(host, f"a{number}")
    sh = Shell(host)
    request = json.dumps({"key": encoded(b"a"), "range_end": encoded(b"b")})
    reader = f"curl -s -d '{request}' {host.client_url}/v3/kv/range | (sleep 2; wc -c >>sizes)"
    assert peak_beside(sh, pid_of(host), f"for _ in $(seq 12); do {reader} & done") < BUDGET
    sizes = sh("cat sizes").split()
    assert sizes == [sizes[0]] * 12
    assert int(sizes[0]) > 13_000_000


def test_leaves_little_in_the_sockets_of_clients_that_do_not_read(
    cluster: Cluster, ours: Path
) -> None:
    [host] = cluster.bootstrap(ours)
    for number in range(10):
        put_large(host, f"a{number}")
    sh = Shell(host)
    request = json.dumps({"key": encoded(b"a"), "range_end": encoded(b"b")})
    with sh.background(f"curl -s -d '{request}' {host.client_url}/v3/kv/range | sleep 30"):
        unsent = sh("sleep 2; ss -Htn state established '( sport = :2379 )'").split()[1::4]
    assert 0 < max(map(int, unsent)) < 200_000


def test_counts_the_sockets_of_its_container(cluster: Cluster, ours: Path) -> None:
    host = cluster.new_host(ours)
    files = f"{CONTAINERS['v2']}; printf 'file 999999999\\nsock {100 * MIB}\\n' >memory.stat"
    limit = f"mount -t tmpfs limits /sys/fs/cgroup && (cd /sys/fs/cgroup; {files})"
    host.wrapper = ["unshare", "--mount", "sh", "-c", limit + ' && exec "$@"', "sh"]
    cluster.bootstrap_on([host])
    assert 100 * MIB < metrics_of(host)['etcdpp_memory_used_bytes{kind="other"}'] < 150 * MIB


# Each is a Txn with a put, and then a range of one large value or of all ten.
RETURNING_WRITES = {
    "one key": (b"\x12\x05\x12\x03\n\x01x\x12\x06\n\x04\n\x02a0", 250),
    "a range": (b"\x12\x05\x12\x03\n\x01x\x12\x08\n\x06\n\x01a\x12\x01b", 25),
}


@pytest.mark.parametrize("kind", RETURNING_WRITES)
def test_makes_writes_wait_for_the_memory_of_their_answers(
    cluster: Cluster, ours: Path, kind: str
) -> None:
    [host] = cluster.bootstrap(ours, MEMORY_BUDGET=str(BUDGET))
    for number in range(10):
        put_large(host, f"a{number}")
    request, count = RETURNING_WRITES[kind]
    (host.root / "txn").write_bytes(b"\0" + len(request).to_bytes(4) + request)
    sh = Shell(host)
    flags = f"-n{count} -m{count} -d txn -H content-type:application/grpc"
    writer = f"h2load {flags} {host.client_url}/etcdserverpb.KV/Txn >report"
    assert peak_beside(sh, pid_of(host), writer) < BUDGET
    assert int(re.findall(r"\((\d+)\) data", sh("cat report"))[0]) > 250 * 1_000_000
    assert json.loads(sh("etcdctl get x -w json"))["kvs"][0]["version"] == count


def test_proxy_keeps_its_budget_beside_slow_readers(cluster: Cluster, ours: Path) -> None:
    [host] = cluster.bootstrap(ours)
    for number in range(10):
        put_large(host, f"a{number}")
    for number in range(40):  # The proxy would share equal requests.
        request = b"\n\x01a\x12\x02b" + bytes([number])
        (host.root / f"list{number}").write_bytes(b"\0" + len(request).to_bytes(4) + request)
    sh = Shell(host)
    flags = f"--endpoints {host.client_url} --listen-addr {PROXY} --memory-budget 128Mi"
    grpc = "--http2-prior-knowledge -H content-type:application/grpc --data-binary @$file"
    reader = f"curl -s {grpc} {PROXY}/etcdserverpb.KV/Range | (sleep 2; wc -c >>sizes)"
    with sh.background(f"etcd grpc-proxy start {flags}") as proxy:
        sh.retry(f"curl -fsS http://{PROXY}/health")
        assert peak_beside(sh, proxy.process.pid, f"for file in list*; do {reader} & done") < BUDGET
        assert min(map(int, sh("cat sizes").split())) > 10_000_000
        assert sh(f"ETCDCTL_ENDPOINTS={PROXY} etcdctl get a --prefix | wc -l") == "20"
