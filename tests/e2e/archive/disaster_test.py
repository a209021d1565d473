"""All members are destroyed, and restored from a directory or from a real S3 server."""

from __future__ import annotations

import random
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path

import pytest
from e2e.repair.steps import crash, start
from harness.client import Json, encoded, exchange, missing
from harness.cluster import BBOLT, GO_ETCD, Cluster
from harness.disk import mount_tmpfs
from harness.host import Host, initial_cluster
from harness.ledger import Ledger
from harness.members import connect
from harness.shell import Shell
from harness.system import NoAnswer, eventually, run
from harness.witness import KEYS, ROUTER, Bucket, use_s3

pytestmark = pytest.mark.cluster(restarts=False)

BILLION = 1_000_000_000
MAX_LOSS_S = 1.0
WRITERS = 20
OBJECTS = 250  # In each namespace. They do not fit into one transaction.
S3_TEST = GO_ETCD.parents[1] / "release/test-bin/s3_test"


def restore_on_new_hosts(cluster: Cluster, program: Path, count: int, *flags: str) -> list[Host]:
    """Restores the archive of m1 with one command for all members, and starts them."""
    first, hosts = cluster.hosts[0], [cluster.new_host(program) for _ in range(count)]
    members, root = initial_cluster("http", (host.number for host in hosts)), hosts[0].root / "new"
    restore = "etcdutl", "archive", "restore", first.settings()["ARCHIVE_TO"]
    first.run(*restore, f"--data-dir={root}", f"--initial-cluster={members}", *flags)
    for host in hosts:
        host.configure(DATA_DIR=str(root / host.name))
        host.run(BBOLT, "check", root / host.name / "member/snap/db")
    return cluster.bootstrap_on(hosts)


def test_restores_the_same_data_for_our_server_and_for_go(
    cluster: Cluster, ours: Path, theirs: Path
) -> None:
    archive, call = cluster.work / "archive", cluster.client.call
    [host] = cluster.bootstrap(ours, ARCHIVE_TO=str(archive))
    host.wait_for_line("stored a copy")
    ledger = Ledger(cluster.client, host)
    with ledger.writing_until_a_crash():
        eventually("1,000 writes", lambda: len(ledger.acknowledged) > 1000 and ledger.compacted)
    host.start()
    call(host, "kv/deleterange", {"key": encoded("0/"), "range_end": encoded("1/")})
    for lease in range(1, 6):
        call(host, "lease/grant", {"ID": lease, "TTL": 1_000_000}, done="already exists")
        put = {"key": encoded(f"leased{lease}"), "value": "AP8A/w==", "lease": lease}
        call(host, "kv/txn", {"success": [{"request_txn": {"success": [{"request_put": put}]}}]})
    before = cluster.client.state(host)
    Shell(host).retry(f"etcdutl archive get {archive} leased5 --at {before['revision']}")
    host.crash()
    assert "The archive restores up to revision" in host.run("etcdutl", "archive", "check", archive)
    for count in (1, 3):
        states: list[Json] = []
        for program in (ours, theirs):
            hosts = restore_on_new_hosts(cluster, program, count)
            states += map(cluster.client.state, hosts)
            crash(*hosts)
        after = states[0]
        assert (after["keys"], after["leases"]) == (before["keys"], before["leases"])
        assert states == [after] * 2 * count
        assert after["revision"] >= BILLION and after["revision"] % BILLION == 0


def write_until_a_crash(cluster: Cluster, host: Host) -> None:
    """It keeps its connection, so that all writers reach up to 2,000 puts a second."""

    def call(_: Host, path: str, body: Json) -> Json:
        status, text = exchange(connection, f"/v3/{path}", body)
        if status != 200:
            raise NoAnswer(text)
        return {}

    with closing(connect(host)) as connection:
        while host.service.is_running():
            with suppress(NoAnswer):
                cluster.client.write(host, call)
            time.sleep(0.01)


@pytest.mark.usefixtures("theirs")
@pytest.mark.parametrize("turn", range(3))
def test_loses_at_most_the_last_second(cluster: Cluster, ours: Path, turn: int) -> None:
    mount_tmpfs(cluster.work)
    hosts = [cluster.new_host(ours) for _ in range(3)]
    for host in hosts:
        host.wrapper = ["nice", "--adjustment=-15"]  # Other scenes must not delay the archive.
    cluster.bootstrap_on(hosts, ARCHIVE_TO=str(cluster.work / "archive"))
    eventually("a copy is stored", lambda: any(host.count_lines("stored a copy") for host in hosts))
    seconds = random.uniform(2, 4)
    with ThreadPoolExecutor(WRITERS) as pool:
        for writer in range(WRITERS):
            pool.submit(write_until_a_crash, cluster, hosts[writer % 3])
        time.sleep(seconds)
        killed_s = time.monotonic()
        crash(*hosts)
    [restored] = restore_on_new_hosts(cluster, ours, 1)
    writes = cluster.client.acknowledged
    lost = missing(writes, cluster.client.read(restored))
    loss_s = max((killed_s - writes[key].time_s for key in lost), default=0)
    print(f"{len(writes) / seconds:.0f} puts a second; the last {loss_s:.2f} s are lost")
    assert len(lost) < len(writes) and loss_s <= MAX_LOSS_S


def use_encrypted_bucket(cluster: Cluster, bucket: Bucket, hosts: list[Host]) -> None:
    key_file = cluster.work / "key"
    run("age-keygen", "-o", key_file)
    for host in hosts:
        use_s3(host)
        host.configure(ARCHIVE_TO=bucket.location, ARCHIVE_KEY_FILE=str(key_file))


def with_settings(host: Host, line: str) -> str:
    """etcdutl finds the credentials only in the settings."""
    settings = host.root / "with-credentials"
    variables = {f"ETCD_{name}": value for name, value in host.settings().items()} | KEYS
    settings.write_text("".join(f"{name}='{value}'\n" for name, value in variables.items()))
    return f"env -u {' -u '.join(KEYS)} etcdutl archive {line} --settings-from {settings}"


@pytest.mark.parametrize("storage", ["directory", pytest.param("bucket", marks=pytest.mark.slow)])
def test_restores_each_host_after_two_leaders_have_died(
    cluster: Cluster, ours: Path, request: pytest.FixtureRequest, storage: str
) -> None:
    cluster.settings["ARCHIVE_TO"] = str(cluster.work / "archive")
    hosts = [cluster.new_host(ours) for _ in range(3)]
    if storage == "bucket":
        use_encrypted_bucket(cluster, request.getfixturevalue("bucket"), hosts)
    cluster.bootstrap_on(hosts)
    for _ in range(2):
        leader = cluster.leader()
        key, sh = cluster.client.write_many(leader, 50)[-1], Shell(leader)
        sh.retry(with_settings(leader, f"get {key} --at {cluster.client.revision(leader)}"))
        sh.refuses(with_settings(leader, "restore"), "stop the server")
        leader.crash()
    crash(*hosts)
    hosts[0].disk.wipe()
    for host in hosts:
        Shell(host)(with_settings(host, "restore"))
    assert [len([*host.data_dir.glob("before-*/snap/db")]) for host in hosts] == [0, 1, 1]
    start(*hosts)
    cluster.wait_for_voters(3)
    assert cluster.client.revision(hosts[0]) >= BILLION


@pytest.mark.slow
def test_puts_back_and_restores_a_namespace_from_s3(
    cluster: Cluster, ours: Path, bucket: Bucket
) -> None:
    host = cluster.new_host(ours)
    use_encrypted_bucket(cluster, bucket, [host])
    cluster.bootstrap_on([host])
    sh, team = Shell(host), "/registry/configmaps/team/"
    for name in ("team", "other"):
        objects = {f"/registry/configmaps/{name}/{n:03}": str(n) for n in range(OBJECTS)}
        for key, value in (objects | {f"/registry/namespaces/{name}": name}).items():
            cluster.client.call(host, "kv/put", {"key": encoded(key), "value": encoded(value)})
    values = f"etcdctl get --prefix {team} --print-value-only"
    expected, before = sh(values), sh("date -Ins")
    sh(f"etcdctl del --prefix {team}; etcdctl del /registry/namespaces/team; etcdctl put last 1")
    sh.retry(with_settings(host, "get last --at newest"))
    logs = [*bucket.folder.glob("*/*/log/*")]
    assert logs and all(".zst.age" in file.name for file in logs)

    put_back = with_settings(host, f"put-back --namespace team --at {before} --write")
    sh.exits(0, put_back, f"Keys put back: {OBJECTS + 1}.")
    assert sh(values) == expected
    assert sh(with_settings(host, f"get {team}007 --at {before}")) == f"{team}007\n7"
    host.crash()
    host.disk.wipe()
    sh(with_settings(host, f"restore --to {before}"))
    host.start()
    sh.retry(values, expected)
    assert sh("etcdctl get last") == ""


@pytest.mark.slow
def test_passes_the_unit_tests_that_need_an_s3_server(cluster: Cluster, bucket: Bucket) -> None:
    target = bucket.location.replace(ROUTER, "127.0.0.1")
    variables = KEYS | {"S3_TEST_TARGET": target, "HOME": str(cluster.work)}
    tests = [str(S3_TEST), "--gtest_filter=StorageTest.*"]
    output = subprocess.check_output(tests, env=variables, text=True)
    assert "[       OK ]" in output, output
