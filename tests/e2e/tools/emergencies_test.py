"""Commands for emergencies: they do what they say, or say what they need."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.shell import Shell

pytestmark = pytest.mark.cluster(restarts=False)


def stored(sh: Shell, key: str) -> dict[str, object]:
    return dict(json.loads(sh(f"etcdctl get {key} -w json"))["kvs"][0])


@pytest.mark.sample
def test_undoes_a_deletion_from_the_history_and_then_from_the_archive(
    cluster: Cluster, ours: Path
) -> None:
    (host,) = cluster.bootstrap(ours, ARCHIVE_TO=str(cluster.work / "archive"))
    sh = Shell(host)
    lease = sh("etcdctl lease grant 600").split()[1]
    sh("""seq -f '{"key":"/app/%g","value":"old"}' 250 | etcdctl import""")
    sh(f"etcdctl put /app/lock holder --lease {lease}")
    good = cluster.client.revision(host)
    sh(f"etcdctl del --prefix /app/1; etcdctl put /app/2 new --lease {lease}")
    lock = stored(sh, "/app/lock")

    command = f"etcdutl put-back /app/ /app/1 --at {good}"
    assert sh(command).count("missing  /app/1") == 111
    assert sh("etcdctl get --prefix /app/1") == ""
    assert "Keys put back: 111" in sh(f"{command} --write")
    assert sh("etcdctl get /app/2 --print-value-only") == "new"
    sh(f"{command} --write --overwrite")
    assert sh("etcdctl get /app/2 --print-value-only") == "old"
    assert stored(sh, "/app/2")["lease"] == lock["lease"]
    assert stored(sh, "/app/lock") == lock

    sh(f"etcdctl del /app/7; etcdctl compaction {cluster.client.revision(host)}")
    sh.exits(1, f"{command} --write", "give --archive")
    sh.exits(128, "etcdutl put-back /app/ --at -1", "must be a revision")
    sh.retry(f"{command} --write --archive {cluster.work}/archive")
    assert sh("etcdctl get /app/7 --print-value-only") == "old"


def test_imports_without_taking_a_key_off_its_lease(cluster: Cluster, ours: Path) -> None:
    (host,) = cluster.bootstrap(ours)
    sh = Shell(host)
    first, second, ended = (sh("etcdctl lease grant 600").split()[1] for _ in range(3))
    sh(f"for key in same deleted moved; do etcdctl put $key 1 --lease {first}; done")
    sh(f"etcdctl put plain 1; etcdctl put ended 1 --lease {ended}; etcdctl export >keys")
    sh(f"for key in moved plain; do etcdctl put $key 2 --lease {second}; done")
    sh(f"etcdctl del deleted; etcdctl lease revoke {ended}; etcdctl import keys")
    leases = {key: stored(sh, key)["lease"] for key in ("same", "deleted", "moved", "plain")}
    assert list(leases.values()) == [int(lease, 16) for lease in (first, first, second, second)]
    assert stored(sh, "ended")["lease"] not in [*leases.values(), int(ended, 16)]
    assert sh("etcdctl get plain --print-value-only") == "1"


def test_takes_endpoint_and_certificates_of_a_running_member(cluster: Cluster, ours: Path) -> None:
    cluster.scheme, cluster.client.tls = "https", cluster.set_up_tls()
    (host,) = cluster.bootstrap(ours, TRUSTED_CA_FILE="", CLIENT_CERT_AUTH="false")
    host.stop()
    host.configure(TRUSTED_CA_FILE=str(cluster.certificate))
    host.start()
    assert host.service.process
    sh, source = Shell(host), f"--settings-from process:{host.service.process.pid}"
    alone = "env -u ETCDCTL_ENDPOINTS -u ETCDCTL_CACERT"
    sh.retry(f"{alone} etcdutl preflight {source}")
    found = f"m1, with the data directory {host.data_dir}"
    sh.exits(0, f"{alone} etcdutl preflight {source}", found)
    sh.exits(1, f"etcdutl rejoin {source}", "the server runs and is not fenced")
    host.stop()
    sh.exits(0, f"etcdutl rejoin --settings-from {host.settings_file}", f"{host.data_dir}/member")


def test_does_not_judge_another_cluster(cluster: Cluster, ours: Path) -> None:
    (first,) = cluster.bootstrap(ours)
    (second,) = cluster.bootstrap(ours)
    line = f"etcdutl preflight --settings-from {second.settings_file}"
    Shell(first).exits(1, line, "has no member m2")


def test_says_what_preflight_cannot_check(cluster: Cluster, ours: Path) -> None:
    (host,) = cluster.bootstrap(ours)
    sh = Shell(host)
    sh.exits(0, "etcdutl preflight", "not checked without --settings-from")
    sh.exits(1, "etcdutl preflight --settings-from mistyped", "First: correct the settings")
    host.configure(DATA_DIR=f"{host.root}/elsewhere")
    sh.exits(0, f"etcdutl preflight --settings-from {host.settings_file}", "cannot look for")
    sh("etcdctl member add late --learner --peer-urls http://127.0.0.1:1")
    sh.exits(1, "etcdutl preflight", "it has never started")


def test_recovers_with_the_paths_of_the_settings(cluster: Cluster, ours: Path) -> None:
    hosts = [cluster.new_host(ours, cluster.new_disk(has_wal_dir=True)) for _ in range(2)]
    m1, m2 = cluster.bootstrap_on(hosts)
    cluster.client.write(m1)
    m2.crash()
    m1.crash()
    Shell(m1)(f"etcdutl recover --yes --settings-from {m1.settings_file}")
    m1.start()
    cluster.client.expect(m1)


def test_bumps_a_restored_snapshot_above_the_old_directory(cluster: Cluster, ours: Path) -> None:
    [host] = cluster.bootstrap(ours)
    sh = Shell(host)
    sh("etcdctl put key value && etcdctl snapshot save backup.db")
    host.stop()
    host.disk.wipe()
    host.start_with("--restore-from=backup.db", f"--join={host.peer_url}")
    assert 10**12 < cluster.client.revision(host) < 10**14
    host.stop()
    bump = f"--bump-revision={3 * 10**15} --mark-compacted"
    sh(f"etcdutl snapshot restore backup.db --settings-from {host.settings_file} {bump}")
    (host.data_dir / "member").rename(host.data_dir / "member.old")
    host.start()
    assert cluster.client.revision(host) > 3 * 10**15 + 2


def test_says_how_much_space_a_restore_needs(cluster: Cluster, ours: Path) -> None:
    [host] = cluster.bootstrap(ours)
    sh, small = Shell(host), cluster.new_disk(size_mib=30)
    sh("etcdctl snapshot save backup.db")
    sh.exits(1, f"etcdutl snapshot restore backup.db --data-dir {small.data}", "needs about 81 MB")


def test_explains_each_command_with_an_example(cluster: Cluster, ours: Path) -> None:
    sh = Shell(cluster.new_host(ours))
    of_archive = ("check", "follow", "get", "list", "log", "put-back", "remove", "restore")
    names = ["export", "put-back", "check", "space", "snapshot restore", "snapshot status"]
    names += [f"archive {name}" for name in of_archive]
    of_etcdctl = ["etcdctl import", "etcdctl snapshot restore"]
    for command in [*of_etcdctl, *(f"etcdutl {name}" for name in names)]:
        assert f".\n\nExamples:\n  {command} " in sh(f"{command} --help")
