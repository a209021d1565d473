"""`put-back`: its sources and its target. objects_test.py has its rules for Kubernetes."""

from __future__ import annotations

import json
import signal
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.host import Host
from harness.shell import Shell

pytestmark = pytest.mark.cluster(restarts=False)

POD = "/registry/pods/team/web"
MARKED = {"deletionTimestamp": "2027-01-31T10:14:59Z"}


def put_object(host: Host, key: str, uid: str, **fields: object) -> str:
    value = json.dumps({"apiVersion": "v1", "metadata": {"uid": uid, **fields}})
    host.run("etcdctl", "put", key, value)
    return value


@pytest.mark.sample
def test_takes_the_version_before_the_deletion_from_each_source(
    cluster: Cluster, ours: Path
) -> None:
    archive = cluster.work / "archive"
    (host,) = cluster.bootstrap(ours, ARCHIVE_TO=str(archive))
    sh = Shell(host)
    put_object(host, POD, "1")
    alive = put_object(host, POD, "1", name="web")
    put_object(host, POD, "1", **MARKED)
    sh.retry(f"etcdutl archive get {archive} {POD} --at 4")
    put_object(host, POD, "1", name="web", **MARKED)
    sh("etcdctl snapshot save old.db")
    sh.retry(f"etcdutl archive get {archive} {POD} --at 5")
    command = "etcdutl put-back /registry/ --write"
    for source in ("--at 5", "--from old.db", f"--archive {archive} --at 5"):
        sh(f"etcdctl del {POD}")
        sh.exits(0, f"{command} {source}", "This is the state at revision 5 of")
        assert sh(f"etcdctl get {POD} --print-value-only") == alive

    recreated = put_object(host, POD, "2")
    result = json.loads(sh.exits(1, f"{command} --at 5 --overwrite -w json").stdout)
    assert result["keys"][0]["skipped"] == "the live object has another UID"
    assert sh(f"etcdctl get {POD} --print-value-only") == recreated
    sh(f"etcdctl del {POD}; etcdctl compaction 4")
    sh.exits(1, f"{command} --at 5", f"skipped  {POD}  the source has no version")
    assert sh(f"etcdctl get {POD}") == ""


def test_finds_that_version_before_the_last_full_copy(cluster: Cluster, ours: Path) -> None:
    archive = str(cluster.work / "archive")
    (host,) = cluster.bootstrap(ours, ARCHIVE_TO=archive)
    sh = Shell(host)
    alive = put_object(host, POD, "1")
    sh.retry(f"etcdutl archive get {archive} {POD} --at 2")
    put_object(host, POD, "1", **MARKED)
    sh.retry(f"etcdutl archive get {archive} {POD} --at 3")
    for place in (None, archive):  # A compaction during a pause of archiving forces a new copy.
        host.stop()
        host.configure(ARCHIVE_TO=place)
        host.start()
        sh.retry("etcdctl put a 1 && etcdctl put a 2")
        if place is None:
            put_object(host, f"{POD}-2", "2", **MARKED)
            sh(f"etcdctl compaction --physical {cluster.client.revision(host)}")
    good = cluster.client.revision(host)
    sh.retry(f"etcdutl archive get {archive} a --at {good}")
    sh(f"etcdctl del --prefix {POD}")
    sh.exits(1, f"etcdutl archive put-back {archive} / --at {good} --write", f"skipped  {POD}-2")
    assert sh(f"etcdctl get --prefix {POD} --print-value-only") == alive


def test_finds_the_last_state_of_a_deleted_namespace(cluster: Cluster, ours: Path) -> None:
    archive, namespace = cluster.work / "archive", "/registry/namespaces/team"
    (host,) = cluster.bootstrap(ours, ARCHIVE_TO=str(archive))
    sh = Shell(host)
    put_object(host, namespace, "1")
    sh.retry(f"etcdutl archive get {archive} {namespace} --at 2")
    put_object(host, POD, "2")
    put_object(host, namespace, "1", **MARKED)
    sh(f"etcdctl del {POD}; etcdctl del {namespace}; etcdctl put a 1; etcdctl snapshot save new.db")
    sh.retry(f"etcdutl archive get {archive} a --at 7")
    for source in ("--at 5", "--from new.db", f"--archive {archive}"):
        listing = sh(f"etcdutl put-back --namespace team {source}")
        assert "Revision 3 is the last" in listing and "missing now: 2," in listing


def test_writes_from_a_snapshot_while_the_archive_is_lost(cluster: Cluster, ours: Path) -> None:
    (host,) = cluster.bootstrap(ours)
    sh = Shell(host)
    sh("etcdctl put key old; etcdctl snapshot save old.db; etcdctl del key")
    host.configure(ARCHIVE_TO=str(cluster.work / "lost"))
    target = f"--settings-from {host.settings_file} --endpoints {host.client_url.split('//')[1]}"
    sh.exits(0, f"etcdutl put-back key --from old.db --write {target}", "was not compared")
    assert sh("etcdctl get key --print-value-only") == "old"


def test_says_what_it_cannot_find_or_check(cluster: Cluster, ours: Path) -> None:
    (host,) = cluster.bootstrap(ours)
    sh = Shell(host)
    put_object(host, "/kubernetes.io/namespaces/team", "1")
    sh("etcdctl put /app/a k8s:enc:aescbc; etcdctl snapshot save old.db; etcdctl del --prefix /")
    for selection in ("/app/ --at 4", "'/app/*' --at 3", "--namespace taem --from old.db"):
        assert sh.exits(7, f"etcdutl put-back {selection}", "no key matches").stdout == ""
    sh.exits(7, "etcdutl put-back /app/ --at 4", "revision 4 itself deleted keys")
    sh.exits(0, "etcdutl put-back /app/ app/ --at 3", "Warning: no key matches app/")
    sh.exits(0, "etcdutl put-back /kubernetes.io --namespace team --at 3", "missing now: 1,")
    for flag in ("--from", "--archive", "--namespace", "--settings-from"):
        sh.exits(128, f"etcdutl put-back /app/ --at 3 --write {flag} ''", f"{flag} is empty")
    sh.exits(128, "etcdutl put-back /app/ --from old.db --at ''", "--at is empty")
    sh.exits(128, "etcdutl archive put-back . / --at 3 --settings-from ''", "is empty")
    for flag in ("", "--write"):
        sh.exits(0, f"etcdutl put-back /app/ --at 3 {flag}", "Warning: encrypted values")
    assert sh("etcdctl get /app/a --print-value-only") == "k8s:enc:aescbc"


def test_stops_at_the_first_signal(cluster: Cluster, ours: Path) -> None:
    (host,) = cluster.bootstrap(ours)
    sh = Shell(host)
    put_object(host, "/registry/namespaces/team", "1")
    sh(f"etcdctl put {POD} k8s:enc:; etcdctl del --prefix /")
    put_object(host, "/registry/leases/kube-system/kube-controller-manager", "2")
    with sh.background("env --default-signal etcdutl put-back / --at 3 --write") as job:
        job.wait_for("Warning: encrypted")  # The wait for the controllers' Lease follows.
        job.process.send_signal(signal.SIGINT)
        assert job.status() == -signal.SIGINT
    assert sh("etcdctl get /registry/namespaces/team") == ""


@pytest.mark.parametrize("has_wal_dir", [False, True])
def test_reads_the_last_write_of_kept_files(
    cluster: Cluster, ours: Path, has_wal_dir: bool
) -> None:
    (host,) = cluster.bootstrap_on(
        [cluster.new_host(ours, cluster.new_disk(has_wal_dir=has_wal_dir))]
    )
    sh, settings = Shell(host), f"--settings-from {host.settings_file}"
    sh("etcdctl snapshot save old.db; etcdctl put last acknowledged")
    host.crash()
    restore = f"etcdutl snapshot restore old.db {settings} --bump-revision 9 --mark-compacted"
    kept = json.loads(sh(f"{restore} -w json"))["kept"]
    host.start()
    sh.retry("etcdctl endpoint health")
    listing = f"find {' '.join(kept)} -printf '%p %s %T@ %C@\\n'"
    before = sh(listing)
    sh.exits(0, f"etcdutl check {kept[0]}", "db: sound")
    sh(f"etcdutl put-back '' --from {kept[0]} {settings} --write")
    assert sh("etcdctl get last --print-value-only") == "acknowledged"
    assert sh(listing) == before


def test_writes_to_the_cluster_of_the_settings(cluster: Cluster, ours: Path) -> None:
    (staging,) = cluster.bootstrap(ours, ARCHIVE_TO=str(cluster.work / "archive"))
    production = cluster.new_host(ours)
    production.start()
    sh, settings = Shell(staging), f"--settings-from {staging.settings_file}"
    sh("etcdctl put debug on; etcdctl snapshot save old.db")
    sh.retry(f"etcdutl archive get debug --at 2 {settings}")
    Shell(production).retry("etcdctl endpoint health")
    source = json.loads(sh("etcdctl member list -w json"))["header"]["cluster_id"]
    for name in ("archive put-back", "put-back --from old.db"):
        command = f"etcdutl {name} debug --at 2 --write {settings}"
        stale = f"ETCDCTL_ENDPOINTS={production.client_url} {command}"
        sh.exits(1, stale, "has no history in the archive")
        sh.exits(1, f"{stale} --cluster nonsense", "hexadecimal")
        sh.exits(1, f"{stale} --cluster {source ^ 1:x}", "has no history in the archive")
        sh("etcdctl del debug")
        target = f"The target is cluster {source:x} at {staging.client_url}"
        sh.exits(0, f"env -u ETCDCTL_ENDPOINTS {command}", target)
        assert sh("etcdctl get debug --print-value-only") == "on"
        assert Shell(production)("etcdctl get debug") == ""
        sh.exits(0, f"{stale} --cluster {source:x}", "ETCDCTL_ENDPOINTS overrides --settings-from")
        assert Shell(production)("etcdctl del debug") == "1"


@pytest.mark.cluster(tls=True, restarts=False)
def test_uses_the_plain_local_port_of_a_member_with_tls(cluster: Cluster, ours: Path) -> None:
    host = cluster.new_host(ours)
    cluster.bootstrap_on([host], LISTEN_CLIENT_URLS=f"{host.client_url},http://127.0.0.1:2379")
    host.run("etcdctl", "put", "key", "value")
    host.configure(TRUSTED_CA_FILE=str(cluster.certificate))
    command = f"etcdutl put-back key --at 2 --settings-from {host.settings_file}"
    for flag, endpoint in (("", "http://127"), ("--endpoints=127.0.0.1:2379", "127")):
        line = f"env -u ETCDCTL_ENDPOINTS -u ETCDCTL_CACERT {command} {flag}"
        Shell(host).exits(0, line, f" at {endpoint}")
