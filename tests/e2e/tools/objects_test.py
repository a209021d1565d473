"""The rules of `put-back` and `import` for Kubernetes' objects, and `etcdutl export`.

The objects are imitations. robustness/objects has a real API server and controllers.
"""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.host import Host
from harness.shell import Shell

pytestmark = pytest.mark.cluster(restarts=False)

LEASE = "leases/kube-system/kube-controller-manager"
TOKEN_TYPE = "kubernetes.io/service-account-token"


def put_object(
    host: Host, key: str, metadata: dict[str, object] | None = None, **fields: object
) -> None:
    value = {"apiVersion": "v1", "metadata": {"uid": key, **(metadata or {})}, **fields}
    host.run("etcdctl", "put", key, json.dumps(value))


def renewing(key: str) -> str:
    return f"while etcdctl put {key} k8s:enc:; do sleep 0.5; done"


@pytest.fixture
def host(cluster: Cluster, ours: Path) -> Host:
    return cluster.bootstrap(ours, ARCHIVE_TO=str(cluster.work / "archive"))[0]


def lose_all(host: Host) -> dict[str, str]:
    """Deletes all keys, and returns each tool's command for the keys below $P."""
    Shell(host)("etcdctl snapshot save old.db; etcdctl del --prefix /")
    return {
        "put-back": "etcdutl put-back $P --from old.db --write --overwrite",
        "import": "etcdutl export $P --from old.db | etcdctl import",
    }


@pytest.mark.parametrize("tool", ["put-back", "import"])
@pytest.mark.parametrize("root", ["/registry/", "/registry/tenants/a/"])
def test_writes_objects_only_while_no_controller_runs(host: Host, tool: str, root: str) -> None:
    sh = Shell(host)
    for name in ("pods/team/web", "configmaps/team/a", "example.org/secrets/team/a", LEASE):
        put_object(host, root + name)
    sh(f"etcdctl put {root}secrets/team/a k8s:enc:")
    command = lose_all(host)[tool]
    with sh.background(renewing(root + LEASE)) as controller:
        controller.wait_for("OK")
        for refused in ("pods/", "example.org/", ""):
            sh.exits(1, f"P={root}{refused}; {command} --controllers-stopped", "renews its Lease")
        assert sh("etcdctl get --prefix / --keys-only").split() == [root + LEASE]
        for harmless in ("configmaps/", "secrets/"):
            sh(f"P={root}{harmless}; {command}")
        put_object(host, f"{root}configmaps/team/a", {"labels": {"changed": "yes"}})
        sh.exits(1, f"P={root}configmaps/; {command}", "renews its Lease")
    sh(f"P={root}; {command}")
    assert len(sh("etcdctl get --prefix / --keys-only").split()) == 5
    assert sh(f"etcdctl get {root}{LEASE} --print-value-only") == "k8s:enc:"


@pytest.mark.parametrize("tool", ["put-back", "import"])
@pytest.mark.parametrize("sign", ["masterleases/10.0.0.1", "leases/kube-system/apiserver-a"])
def test_needs_a_flag_beside_an_api_server_without_that_lease(
    host: Host, tool: str, sign: str
) -> None:
    sh = Shell(host)
    put_object(host, "/k/pods/team/web")
    command = f"P=/k/; {lose_all(host)[tool]}"
    with sh.background(renewing(f"/k/{sign}")) as server:
        server.wait_for("OK")
        sh.exits(1, command, "--controllers-stopped")
        assert sh("etcdctl get /k/pods/team/web") == ""
        sh(f"{command} --controllers-stopped")
    assert sh("etcdctl get /k/pods/team/web") != ""


def test_mentions_the_controllers_and_the_added_keys_in_a_dry_run(host: Host) -> None:
    sh = Shell(host)
    put_object(host, "/registry/pods/team/web")
    lose_all(host)
    sh("etcdctl put /registry/new 1; etcdctl put /other 1")
    report = sh("etcdutl put-back /registry/ /registry/n --from old.db")
    assert "Stop kube-controller-manager" in report and "Keys added since then: 1." in report
    sh.exits(0, "etcdutl export --from old.db | etcdctl import --dry-run", "Stop kube-controller")


def test_brings_a_token_back_only_with_its_account(host: Host) -> None:
    sh, token = Shell(host), "/registry/secrets/team/token"
    account = "/registry/serviceaccounts/team/robot"
    annotations = {"kubernetes.io/service-account.name": "robot"}
    put_object(host, token, {"annotations": annotations}, type=TOKEN_TYPE)
    put_object(host, account)
    commands = lose_all(host)
    put_object(host, "/registry/namespaces/team")
    sh.exits(1, f"P={token}; {commands['put-back']}", f"{account} is missing")
    sh.exits(0, f"P={token}; {commands['import']}", f"Warning: {account} is missing")
    for command in commands.values():
        sh(f"etcdctl del --prefix /; P=/; {command}")
        assert sh("etcdctl get --prefix / --keys-only --sort-by MODIFY").split() == [account, token]


@pytest.mark.parametrize("taken", [{"ports": [{"nodePort": 30080}]}, {"clusterIP": "10.96.0.9"}])
def test_skips_a_service_whose_port_or_address_is_taken(host: Host, taken: object) -> None:
    old = {"clusterIP": "10.96.0.9", "ports": [{"port": 80, "nodePort": 30080}]}
    put_object(host, "/registry/services/specs/team/web", spec=old)
    command = f"P=/; {lose_all(host)['put-back']}"
    put_object(host, "/registry/services/specs/other/stopgap", spec=taken)
    Shell(host).exits(1, command, "is taken by /registry/services/specs/other/stopgap")
    Shell(host)(f"etcdctl del --prefix /; {command}")


def test_imports_a_volume_unchanged(host: Host) -> None:
    sh, volume = Shell(host), "/registry/persistentvolumes/disk"
    put_object(host, volume, spec={"persistentVolumeReclaimPolicy": "Delete"})
    before = sh("etcdctl export")
    commands = lose_all(host)
    assert sh(f"P=/; {commands['import']} >&2; etcdctl export") == before
    sh.exits(0, f"etcdctl del {volume}; P=/; {commands['put-back']}", "stays Retain")
    assert "Retain" in sh(f"etcdctl get {volume}")


def test_exports_the_past_as_the_cluster_did(cluster: Cluster, host: Host) -> None:
    sh, archive = Shell(host), cluster.work / "archive"
    sh.retry(f"etcdutl archive list {archive} | grep -i history")
    lease = sh("etcdctl lease grant 600").split()[1]
    sh(f"etcdctl put /a/leased 1 --lease {lease}; printf '\\377' | etcdctl put /a/binary")
    put_object(host, "/a/terminating")
    put_object(host, "/a/terminating", {"deletionTimestamp": "2027-01-31T10:14:59Z"})
    sh("etcdctl put /b other")
    then, revision = sh("etcdctl export /a/"), cluster.client.revision(host)
    sh("etcdctl del /a/binary; etcdctl put /a/new 1; etcdctl snapshot save old.db")
    now = sh("etcdctl export /a/")
    sh.retry(f"etcdutl archive get {archive} /a/new --at newest")
    host.crash()
    settings = f"--settings-from {host.settings_file}"
    for source in (f"--archive {archive}", "--from old.db", f"--from {host.data_dir}", settings):
        assert sh(f"etcdutl export /a/ {source} --at {revision}") == then
        assert sh(f"etcdutl export /a/ {source}") == now
    sh.exits(128, "etcdutl export /a/", "requires --archive or --from")
    sh.exits(128, "etcdutl export /a/ /b --from old.db", "unexpected argument")
    sh.exits(128, "etcdutl export --from old.db --at '1m ago'", "must be a revision")
    sh.exits(1, "etcdutl export --from old.db --at 99", "is not in old.db")
    sh.exits(1, "etcdutl export --from old.db >/dev/full", "no space left")


def test_keeps_large_values_out_of_memory(host: Host) -> None:
    """The limit is for private memory."""
    sh, count = Shell(host, timeout_s=300), 160
    with (host.root / "all.jsonl").open("w") as file:
        for number in range(count):
            key, value = f"/registry/secrets/a/{number:03}", "k8s:enc:" + f"{number:03}" * 333_333
            print(json.dumps({"key": key, "value": value}, separators=(",", ":")), file=file)
    limited = "ulimit -d 120000;"
    sh(f"{limited} etcdctl import all.jsonl; etcdctl export | cmp - all.jsonl")
    sh("etcdctl snapshot save old.db; etcdctl del --prefix /")
    sh(f"{limited} etcdutl export --from old.db | cmp - all.jsonl")
    sh(f"{limited} etcdutl put-back / --at {count + 1} --write; etcdctl export | cmp - all.jsonl")
    sh.exits(1, f"TMPDIR=/proc etcdutl put-back / --at {count + 1}", "set TMPDIR")


def test_exports_many_keys_with_leases_of_their_own(host: Host) -> None:
    """The stream pauses for their TTLs."""
    sh, value = Shell(host), "v" * 100_000
    with (host.root / "all.jsonl").open("w") as file:
        for number in range(1, 121):
            line = {"key": f"{number:03}", "value": value, "lease": f"{number}", "ttl": 500 + number}
            print(json.dumps(line), file=file)
    sh("etcdctl import all.jsonl")
    exported = [json.loads(line) for line in sh("etcdctl export").splitlines()]
    assert [(one["key"], one["ttl"]) for one in exported] == [
        (f"{number:03}", 500 + number) for number in range(1, 121)
    ]
