"""The quotas of prefixes, with real members and tools."""

from __future__ import annotations

import json
import random
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from harness.client import decoded, encoded
from harness.cluster import Cluster
from harness.host import Host
from harness.shell import Shell
from harness.system import NoAnswer, eventually

EXCEEDED = 'the quota of the prefix "/a/" is exceeded'
FILL = "head -c 20000 /dev/zero | tr '\\0' x | etcdctl put /a/large"
LAST_RELEASE = Path(__file__).parents[3] / "build/last-release/etcd"


def quotas_at(cluster: Cluster, host: Host) -> dict[str, int]:
    """The use of each quota, after the member has caught up."""
    cluster.client.revision(host)
    page = json.loads(Shell(host)(f"curl -s '{host.client_url}/debug/space?format=quotas'"))
    return {one["prefix"]: one["used_bytes"] for one in page.get("quotas", [])}


def expect_use(cluster: Cluster, host: Host, use: dict[str, int]) -> None:
    eventually(f"{host.name} counts {use}", lambda: quotas_at(cluster, host) == use)


def test_stops_one_prefix_until_it_is_cleaned_up(cluster: Cluster, ours: Path) -> None:
    hosts = cluster.bootstrap(ours, ours, ours)
    first, sh = Shell(hosts[0]), Shell(hosts[2])
    first(FILL)
    first.exits(1, "etcdctl quota set /a/ 10kB", "uses 20 kB already")
    first.exits(128, "etcdctl quota set /a/ 0", "not a size above 0")
    first.exits(0, "etcdctl quota set /a/ 10kB --force", "nothing seems to compact")
    (listed,) = json.loads(sh("etcdctl quota list -w json"))["quotas"]
    assert (listed["prefix"], listed["limit_bytes"], listed["used_bytes"]) == ("/a/", 10000, 20072)
    assert quotas_at(cluster, hosts[2])

    sh.refuses("etcdctl put /a/b 1", "delete keys and then compact")
    sh.refuses("etcdctl lock /a/lock true", EXCEEDED)
    sh.refuses(r"printf '\nget a\n\nput /a/b 1\n\n' | etcdctl txn", EXCEEDED)
    status, text = cluster.client.send(hosts[2], "/v3/kv/put", {"key": encoded("/a/b")}, "")
    assert (status, json.loads(text)["code"]) == (429, 8)
    proxy = f"etcd grpc-proxy start --endpoints {hosts[2].client_url} --listen-addr 127.0.0.1:2479"
    with sh.background(f"exec {proxy}"):
        sh.retry("ETCDCTL_ENDPOINTS=127.0.0.1:2479 etcdctl put /b 1")
        sh.refuses("ETCDCTL_ENDPOINTS=127.0.0.1:2479 etcdctl put /a/b 1", EXCEEDED)
    assert sh("etcdctl alarm list") == ""

    sh("etcdctl put /etcdpp/quota//c/ much")
    report = " ".join(sh("etcdctl doctor --interval 1s").split())
    assert "/a/ uses 20 kB of its quota of 10 kB" in report and "/c/ limits nothing" in report
    assert re.search(r"20 kB +10 kB +/a/", sh("etcdctl space"))
    metrics = sh(f"curl -s {hosts[2].client_url}/metrics")
    assert 'etcdpp_prefix_quota_refusals_total{prefix="/a/"} 5' in metrics
    assert "etcdpp_prefix_quota_fullest_ratio 2.0072" in metrics
    assert '"/a/"' not in sh(f"curl -s -H 'Origin: http://x' {hosts[2].client_url}/metrics")

    sh("etcdctl del --prefix /a/")
    sh.refuses("etcdctl put /a/b 1", "a compaction would free 20 kB")
    sh(f"etcdctl compaction --physical {cluster.client.revision(hosts[2])}; etcdctl put /a/b 1")
    sh("etcdctl quota remove /a/; etcdctl quota remove /c/")
    sh.exits(1, "etcdctl quota remove /a/", "has no quota")
    assert sh("etcdctl quota list; etcdctl get --prefix /etcdpp/") == ""


@pytest.mark.parametrize(("limit", "size"), [(3_000_000, 2000), (300_000, 50_000)])
def test_bounds_the_overshoot_of_a_thousand_writers(
    cluster: Cluster, ours: Path, limit: int, size: int
) -> None:
    hosts = cluster.bootstrap(ours, ours, ours)
    Shell(hosts[0])(f"etcdctl quota set /a/ {limit}")
    assert all(quotas_at(cluster, host) for host in hosts)
    key, value = b"/a/k", b"x" * size
    length = bytes([0x80 | size & 127, 0x80 | size >> 7 & 127, size >> 14])
    message = b"\x0a\x04" + key + b"\x12" + length + value

    def flood(host: Host) -> None:
        (host.root / "put").write_bytes(b"\0" + len(message).to_bytes(4) + message)
        url = f"{host.client_url}/etcdserverpb.KV/Put"
        Shell(host, 120)(f"h2load -n 3000 -c 6 -m 56 -H content-type:application/grpc -d put {url}")

    with ThreadPoolExecutor(len(hosts)) as pool:
        list(pool.map(flood, hosts))
    used = quotas_at(cluster, hosts[0])["/a/"]
    print(f"{used} bytes of {limit}")
    assert limit <= used <= limit + max(limit // 10, 3 * (size + len(key) + 64))


def test_counts_as_a_model_does_across_compactions_restarts_and_snapshots(
    cluster: Cluster, ours: Path
) -> None:
    settings = {"SNAPSHOT_COUNT": "10", "SNAPSHOT_CATCHUP_ENTRIES": "1"}
    writer, _, other = hosts = cluster.bootstrap(ours, ours, ours, **settings)
    cluster.make_leader(writer)
    prefixes, chance, call = ("", "/a/", "/a/1"), random.Random(1), cluster.client.call_once
    for prefix in prefixes:
        Shell(writer)(f"etcdctl quota set '{prefix}' 1GB")
    revisions: dict[str, list[int | None]] = {}  # The sizes of the values; None is a deletion.

    def put(key: str, size: int) -> None:
        call(writer, "kv/put", {"key": encoded(key), "value": encoded("v" * size)})
        revisions.setdefault(key, []).append(size)

    for round_ in range(4):
        other.crash()
        for _ in range(60):
            key = f"/{chance.choice('ab')}/{chance.randrange(15)}"
            if chance.random() < 0.7:
                put(key, chance.randrange(3000))
            elif call(writer, "kv/deleterange", {"key": encoded(key)}).get("deleted"):
                revisions[key].append(None)
        if round_ % 2:
            put("/last", 1)
            call(writer, "kv/compaction", {"revision": cluster.client.revision(writer)})
            revisions = {key: sizes[-1:] for key, sizes in revisions.items() if sizes[-1] is not None}
        other.start()
        taken = {key: sum(len(key) + (n or 0) + 64 for n in ns) for key, ns in revisions.items()}
        model = {p: sum(n for key, n in taken.items() if key.startswith(p)) for p in prefixes}
        for host in hosts:
            expect_use(cluster, host, model)
    assert other.count_lines("applied snapshot")


def check_mixed_cluster(cluster: Cluster, *programs: Path) -> None:
    first, *others = hosts = cluster.bootstrap(*programs)
    sh, root = Shell(first), "--user root:secret"
    sh("etcdctl role add all; etcdctl role grant-permission all readwrite --prefix ''")
    sh("etcdctl user add app:app; etcdctl user grant-role app all")
    cluster.client.enable_users(first)
    sh.refuses("etcdctl --user app:app quota set /a/ 1MB", "permission denied")
    for host in hosts:
        sh.exits(0, f"etcdctl {root} quota set /a/ 1MB; etcdctl {root} put /a/b 1", "m2 does not enforce")
        delete = f"ETCDCTL_ENDPOINTS={host.client_url} etcdctl --user app:app del --prefix ''"
        if host is first:
            sh.refuses("etcdctl --user app:app quota remove /a/", "permission denied")
            sh.refuses(delete, "permission denied")
            report = " ".join(sh(f"etcdctl {root} doctor --interval 1s").split())
            assert "not enforced by m2 and m3" in report
        else:
            assert sh(delete) == "2"
    sh(f"etcdctl {root} quota set /a/ 1MB")
    at = {"revision": cluster.client.revision(first)}
    assert len({cluster.client.call(host, "maintenance/hashkv", at)["hash"] for host in hosts}) == 1
    first.stop()
    first.program = others[0].program
    first.start()
    found = cluster.client.call(first, "kv/range", {"key": encoded("/etcdpp/quota//a/")})
    assert decoded(found["kvs"][0]["value"]) == "1000000"


def test_keeps_equal_hashes_beside_gos_members(cluster: Cluster, ours: Path, theirs: Path) -> None:
    check_mixed_cluster(cluster, ours, theirs, theirs)


@pytest.mark.slow
@pytest.mark.skipif(not LAST_RELEASE.exists(), reason="needs the programs of the last release")
def test_keeps_equal_hashes_beside_the_last_release(
    cluster: Cluster, ours: Path, theirs: Path
) -> None:
    check_mixed_cluster(cluster, ours, theirs, LAST_RELEASE)


def test_copies_quotas_only_on_request(cluster: Cluster, ours: Path) -> None:
    (source,), (target,) = cluster.bootstrap(ours), cluster.bootstrap(ours)
    sh, there = Shell(source), f"ETCDCTL_ENDPOINTS={target.client_url}"
    sh("etcdctl quota set /a/ 1MB; etcdctl quota set /x/ 1MB; etcdctl put /a/b 1")
    sh("etcdctl snapshot save saved.db")
    for export in ("etcdctl export", "etcdutl export --from saved.db"):
        assert sh.exits(0, export, "are left out").stdout.count("\n") == 1
    sh.exits(0, f"etcdctl export /etcdpp/quota/ | {there} etcdctl import", "imported 0 keys")
    sh.exits(0, f"{there} etcdutl put-back '' --from saved.db --write", "are left out")
    with sh.background(f"exec etcdctl make-mirror {target.client_url}"):
        sh("etcdctl quota set /b/ 1MB; etcdctl put /a/c 1")
        sh.retry(f"{there} etcdctl get /a/c", "/a/c")
    assert quotas_at(cluster, target) == {}
    sh(f"{there} etcdutl put-back / /etcdpp/quota//a/ --from saved.db --write")
    assert list(quotas_at(cluster, target)) == ["/a/"]


@pytest.mark.parametrize("prefix", ["/registry/example.com/", "/registry/pods/"])
def test_advises_a_quota_unless_kubernetes_needs_the_prefix(
    cluster: Cluster, ours: Path, prefix: str
) -> None:
    (host,) = cluster.bootstrap(ours, QUOTA_BACKEND_BYTES="10000000")
    sh = Shell(host)
    # A commit rewrites the last values. Large ones would leave enough free pages to raise the alarm.
    for key in ("/registry/leases/a/b", *(f"{prefix}default/{n}" for n in range(172))):
        cluster.client.call(host, "kv/put", {"key": encoded(key), "value": encoded("v" * 47_000)})

    def commands() -> list[str]:
        findings = json.loads(sh("etcdctl doctor --interval 1s -w json"))["findings"]
        if not any(one["check"] == "quota" and prefix in one["text"] for one in findings):
            raise NoAnswer(findings)
        return [line for one in findings for line in one["commands"] or [] if " quota " in line]

    eventually("the database is nearly full", lambda: commands() is not None)
    if "pods" in prefix:
        assert commands() == []
        sh.exits(0, f"etcdctl quota set {prefix} 1GB", "leases, nodes or pods")
    else:
        sh(*commands())
        assert list(quotas_at(cluster, host)) == [prefix]
