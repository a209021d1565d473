"""Clusters of older releases of etcd move to etcd++, and back."""

from __future__ import annotations

import json
import re
import threading
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

import pytest
from harness.client import Json
from harness.cluster import Cluster
from harness.host import Host, initial_cluster
from harness.metrics import metrics_of, monitor_page
from harness.shell import Shell
from harness.system import NoAnswer, eventually

Older = Callable[[str], Path]

# Kubespray's variables, and the flags of Talos.
OLD_VARIABLES = {"ENABLE_V2": "true", "PROXY": "off"}
OLD_FLAGS = [
    "--experimental-initial-corrupt-check=true",
    "--experimental-watch-progress-notify-interval=5s",
    "--experimental-compact-hash-check-enabled=true",
]
FREQUENT_SNAPSHOTS = {"SNAPSHOT_COUNT": "40", "SNAPSHOT_CATCHUP_ENTRIES": "10"}
SLOW = pytest.mark.slow


def cluster_version(host: Host) -> object:
    page = Shell(host).attempt(f"curl -sfk {host.client_url}/version").stdout
    return json.loads(page or "{}").get("etcdcluster")


def wait_for_version(host: Host, version: str) -> None:
    eventually(f"the cluster runs at {version}", lambda: cluster_version(host) == version)


def found(cluster: Cluster, program: Path, count: int = 3, **settings: str) -> list[Host]:
    hosts = cluster.bootstrap(*[program] * count, **settings)
    wait_for_version(hosts[0], ".".join(program.name.removeprefix("etcd-").split(".")[:2]) + ".0")
    cluster.client.write(hosts[0])
    return hosts


def add_learner(cluster: Cluster, program: Path, **settings: str) -> tuple[Host, str]:
    host = cluster.new_host(program)
    member = cluster.add_member(cluster.hosts[0], host, is_learner=True)
    members = initial_cluster(cluster.scheme, (one.number for one in cluster.hosts))
    host.configure(INITIAL_CLUSTER=members, INITIAL_CLUSTER_STATE="existing", **settings)
    host.start()
    return host, member


def grow(cluster: Cluster, program: Path) -> Host:
    """etcd 3.5.16 records neither the promotion nor the client URLs in its db."""
    host, member = add_learner(cluster, program)
    is_voter = 'only promote a learner member"'
    cluster.client.call(cluster.hosts[0], "cluster/member/promote", {"ID": member}, done=is_voter)
    cluster.client.expect(host)
    return host


def swap(host: Host, program: Path, *, crashes: bool = False) -> None:
    host.crash() if crashes else host.stop()
    host.program = program
    host.start()


def swap_all_at_once(hosts: list[Host], program: Path) -> None:
    for host in hosts:
        host.stop()
    for host in hosts:
        swap(host, program)


def preflight(host: Host, status: int = 0) -> Json:
    line = f"etcdutl preflight -w json --settings-from {host.settings_file}"
    return dict(json.loads(Shell(host).exits(status, line).stdout))


def keep_probing(cluster: Cluster) -> None:
    """With --enable-v2, each probe of a member of 3.5 is an entry of version 2."""

    def loop() -> None:
        while not cluster.client.is_closed.wait(0.3):
            for host in cluster.hosts:
                with suppress(NoAnswer):
                    monitor_page(host, "/health")

    threading.Thread(target=loop, daemon=True).start()


@pytest.mark.cluster(tls=True)
@pytest.mark.parametrize(
    ("version", "has_users", "settings"),
    [
        ("3.5.16", False, {}),
        pytest.param("3.5.16", False, FREQUENT_SNAPSHOTS, marks=SLOW),
        pytest.param("3.5.37", False, {}, marks=SLOW),
        pytest.param("3.5.37", True, FREQUENT_SNAPSHOTS, marks=SLOW),
        pytest.param("3.6.5", False, {"CLUSTER_VERSION": "keep", **FREQUENT_SNAPSHOTS}, marks=SLOW),
    ],
)
def test_goes_there_and_back_under_load(
    cluster: Cluster,
    ours: Path,
    older: Older,
    version: str,
    has_users: bool,
    settings: dict[str, str],
) -> None:
    old = older(version)
    cluster.settings |= OLD_VARIABLES | settings
    found(cluster, old, 1)
    grow(cluster, old)
    grow(cluster, old)
    if has_users:
        cluster.client.enable_users(cluster.hosts[0])
    keep_probing(cluster)
    for host in cluster.hosts:
        host.flags = OLD_FLAGS
        host.variables |= {"ETCDCTL_USER": "root:secret"} if has_users else {}
        cluster.client.keep_writing(host, 0.05)
        assert preflight(host)["way"] == "member-by-member"
    for program in (ours, old):
        for host in cluster.hosts:
            swap(host, program, crashes=host.number == 2)
            cluster.wait_for_voters(3)
            cluster.make_leader(host)
            assert all(member["clientURLs"] for member in cluster.members(host))
        if program == ours:
            cluster.hosts[2].wait_for_line("keeping the cluster version")
            Shell(host)(f"etcdctl compact {cluster.client.revision(host)} && etcdctl defrag")
    cluster.wait_for_voters(3)


def test_checks_a_member_whose_wal_is_being_written(cluster: Cluster, older: Older) -> None:
    [host] = found(cluster, older("3.5.16"), 1)
    for _ in range(3):
        cluster.client.keep_writing(host, 0)
    for _ in range(20):
        assert preflight(host)["ready"]


def test_takes_the_members_from_a_snapshot_of_35(
    cluster: Cluster, ours: Path, older: Older
) -> None:
    old = older("3.5.16")
    cluster.settings |= {"SNAPSHOT_COUNT": "100"}
    [first] = found(cluster, old, 1)
    grow(cluster, old)
    # etcd 3.5.16 keeps 5,000 entries behind a snapshot.
    put = json.dumps({"key": "MA==", "value": "MA=="})
    Shell(first)(f"curl -sZ -d '{put}' '{first.client_url}/v3/kv/put?[1-5300]'")
    host = grow(cluster, ours)
    assert host.count_lines("applied snapshot")
    for _ in range(2):
        assert cluster.members(host) == cluster.members(first)
        swap(host, ours, crashes=True)
    cluster.wait_for_voters(3)


def test_restores_over_a_db_of_35_that_lacks_a_promotion(cluster: Cluster, older: Older) -> None:
    [first] = found(cluster, older("3.5.16"), 1)
    first.run("etcdctl", "snapshot", "save", "snapshot")
    second = grow(cluster, older("3.5.16"))
    first.stop()
    restore = ["snapshot", "restore", "snapshot", "--bump-revision", "1000", "--mark-compacted"]
    first.refuses(second.peer_url, "etcdutl", *restore, "--settings-from", first.settings_file)


def test_restores_over_a_db_of_35_in_a_cluster_without_a_version(
    cluster: Cluster, older: Older
) -> None:
    hosts = [cluster.new_host(older("3.5.16")) for _ in range(3)]
    first, second, _ = hosts
    for host in hosts:
        host.configure(INITIAL_CLUSTER=initial_cluster(cluster.scheme, (h.number for h in hosts)))
    for host in (first, second):
        host.start()
    wait_for_version(first, "3.0.0")
    first.run("etcdctl", "snapshot", "save", "snapshot")
    member, moved = cluster.member_id(second), second.peer_url.replace(":2380", ":2382")
    cluster.client.call(first, "cluster/member/update", {"ID": member, "peerURLs": [moved]})
    first.stop()
    restore = ["snapshot", "restore", "snapshot", "--bump-revision", "1000", "--mark-compacted"]
    first.refuses(moved, "etcdutl", *restore, "--settings-from", first.settings_file)


@pytest.mark.parametrize("is_mixed", [False, True])
def test_counts_the_voters_that_35_adds_beside_an_updated_learner(
    cluster: Cluster, ours: Path, older: Older, is_mixed: bool
) -> None:
    old = older("3.5.16")
    first, second = found(cluster, old, 2, STRICT_RECONFIG_CHECK="false")
    if is_mixed:
        swap(second, ours)
    sh, gone = Shell(first), "--peer-urls http://10.0.9.2"
    sh.retry(f"etcdctl member add gone --learner {gone}:1")
    updated = sh("etcdctl member list | grep unstarted").partition(",")[0]
    sh(f"etcdctl member update {updated} {gone}:2")
    third = cluster.new_host(old)
    added = sh(f"etcdctl member add m3 --learner --peer-urls {third.peer_url}")
    members = re.findall('ETCD_INITIAL_CLUSTER="(.*)"', added)[0]
    third.configure(INITIAL_CLUSTER=members, INITIAL_CLUSTER_STATE="existing")
    third.start()
    sh.retry(f"etcdctl member promote {added.split()[1]}")
    sh(f"etcdctl member remove {updated}")
    if not is_mixed:
        second.stop()
        table = Shell(second).attempt(f"etcdutl recover {second.data_dir}").stdout
        assert re.search("m3 . +voter", table)
        swap(second, ours)
    eventually("three voters", lambda: cluster.members(second) == cluster.members(first))


@SLOW
def test_reports_a_learner_that_35_lists_as_a_voter(cluster: Cluster, ours: Path, older: Older) -> None:
    old = older("3.5.16")
    (first,) = found(cluster, old, 1, SNAPSHOT_COUNT="5")
    learner, member = add_learner(cluster, old, SNAPSHOT_COUNT="5")
    learner.wait_for_line("ready to serve client requests")
    assert preflight(first)["ready"]
    sh = Shell(first)
    sh(f"etcdctl member update {int(member):x} --peer-urls {learner.peer_url}")
    assert "listed as a voter, but is a learner" in preflight(first, 1)["first"][0]
    sh("for _ in $(seq 15); do etcdctl put a b; done")
    assert "listed as a voter, but is a learner" in preflight(first, 1)["first"][0]
    swap_all_at_once([first, learner], ours)
    Shell(learner).retry("etcdctl put still served")
    assert "m2 is listed as a voter" in sh.attempt("etcdctl doctor --interval 1s").stdout
    sh.retry(f"etcdctl member remove {int(member):x}")


def test_names_unreadable_settings_although_nobody_answers(cluster: Cluster, ours: Path) -> None:
    line = "etcdutl preflight --settings-from mistyped --dial-timeout 0.1s --command-timeout 1s"
    Shell(cluster.new_host(ours)).refuses(line, "--settings-from mistyped")


def test_keeps_the_version_by_the_variable_beside_a_configuration_file(
    cluster: Cluster, ours: Path, older: Older
) -> None:
    [host] = found(cluster, older("3.5.16"), 1)
    file = host.root / "etcd.yaml"
    file.write_text(f"data-dir: {host.data_dir}\nlogger: capnslog\n")
    host.flags = ["--config-file", str(file)]
    host.configure(CLUSTER_VERSION="3.6")
    swap(host, ours)
    host.wait_for_line('raises it","cluster-version":"3.6"')


def test_refuses_a_swap_that_authentication_makes_unsafe(
    cluster: Cluster, ours: Path, older: Older
) -> None:
    old = older("3.5.16")
    hosts = found(cluster, old)
    cluster.client.enable_users(hosts[0])
    hosts[0].variables["ETCDCTL_USER"] = "root:secret"
    assert preflight(hosts[0])["way"] == "all-at-once"
    swap(hosts[0], ours)
    hosts[0].exits_with("runs etcd 3.5.16, which writes some transactions")
    swap(hosts[0], old)
    cluster.wait_for_voters(3)
    for program in (ours, old):
        swap_all_at_once(hosts, program)
        cluster.client.write(hosts[0])
        cluster.wait_for_voters(3)


def test_keeps_a_refused_transaction_from_older_members(
    cluster: Cluster, ours: Path, older: Older
) -> None:
    hosts = found(cluster, older("3.5.16"))
    swap(hosts[0], ours)
    sh = Shell(hosts[0])
    sh.retry("etcdctl user add u:p")
    sh("etcdctl role add r && etcdctl user grant-role u r")
    sh("etcdctl role grant-permission r write 0")
    cluster.client.enable_users(hosts[0])
    hosts[0].wait_for_line("so the members may come to differ")
    login = cluster.client.post(hosts[0], "auth/authenticate", {"name": "u", "password": "p"})
    put = {"key": "MA==", "prev_kv": True}
    with pytest.raises(NoAnswer, match="permission denied"):
        cluster.client.post(hosts[0], "kv/txn", {"success": [{"request_put": put}]}, login["token"])
    cluster.wait_for_voters(3)
    assert 0 not in cluster.client.read(hosts[1])


def test_leaves_members_of_34_unharmed_and_replaces_them_at_once(
    cluster: Cluster, ours: Path, older: Older
) -> None:
    old = older("3.4")
    hosts = found(cluster, old)
    assert preflight(hosts[0])["way"] == "all-at-once"
    swap(hosts[0], ours)
    hosts[0].exits_with("which cannot work beside etcd++")
    swap(hosts[0], old)
    cluster.client.expect(hosts[0])
    # The others are down when it starts, so it learns of their version when they connect.
    for host in hosts:
        host.stop()
    swap(hosts[0], ours)
    hosts[0].wait_for_line("serving peer traffic")
    for host in hosts[1:]:
        host.start()
    hosts[0].wait_for_line("incompatible")
    cluster.client.write_many(hosts[1], 5)
    assert not any(host.count_lines("panic") for host in hosts)
    swap_all_at_once(hosts, ours)
    cluster.wait_for_voters(3)
    assert cluster_version(hosts[0]) == "3.5.0"


def test_opens_a_directory_of_34_without_any_write(
    cluster: Cluster, ours: Path, older: Older
) -> None:
    [host] = cluster.bootstrap(older("3.4"))
    wait_for_version(host, "3.4.0")
    swap(host, ours)
    cluster.client.write(host)


@pytest.mark.parametrize("snapshot_count", ["5", "10000"])
def test_drops_v2_keys_only_with_consent(
    cluster: Cluster, ours: Path, older: Older, snapshot_count: str
) -> None:
    old = older("3.5.16")
    [host] = found(cluster, old, 1, ENABLE_V2="true", SNAPSHOT_COUNT=snapshot_count)
    sh, key = Shell(host), f"{host.client_url}/v2/keys/service/config"
    sh(f"curl -sf -X PUT -d value=precious {key}")
    cluster.client.write_many(host, 15)
    assert '"/service/config"' in preflight(host, 1)["first"][0]
    swap(host, ours)
    host.exits_with("the v2 store has keys")
    swap(host, old)
    sh.retry(f"curl -sf {key}", "precious")
    if snapshot_count == "5":
        sh(f"curl -sf -X DELETE {key}")
    else:
        host.configure(V2_DEPRECATION="write-only-drop-data")
    assert preflight(host)["ready"]
    swap(host, ours)
    cluster.client.expect(host)


def test_skips_and_counts_v2_writes_through_an_older_member(
    cluster: Cluster, ours: Path, older: Older
) -> None:
    hosts = found(cluster, older("3.5.16"), 3, ENABLE_V2="true")
    swap(hosts[0], ours)
    cluster.client.expect(hosts[0])
    Shell(hosts[1]).retry(f"curl -sf -X PUT -d value=9.9.9 {hosts[1].client_url}/v2/keys/0/version")
    hosts[0].wait_for_line("skipped a write of the v2 API")
    assert metrics_of(hosts[0])["etcdpp_skipped_v2_writes_total"] == 1
    swap(hosts[0], ours)
    cluster.wait_for_voters(3)
    assert cluster_version(hosts[0]) == "3.5.0"


def test_raises_the_version_only_when_told(cluster: Cluster, ours: Path, older: Older) -> None:
    old = older("3.5.16")
    [host] = found(cluster, old, 1)
    swap(host, ours)
    host.wait_for_line("keeping the cluster version")
    sh = Shell(host)
    sh.retry("etcdctl snapshot save kept.db")
    host.stop()
    sh(f"etcdutl snapshot restore kept.db --settings-from {host.settings_file}")
    for program in (ours, old):
        swap(host, program)
        cluster.client.expect(host)
        wait_for_version(host, "3.5.0")
    for version in ("3.6", "3.7"):
        host.configure(CLUSTER_VERSION=version)
        swap(host, ours)
        wait_for_version(host, f"{version}.0")
    host.stop()
    migrated = sh.exits(0, f"etcdutl migrate --data-dir {host.data_dir} --target-version 3.5")
    assert "etcd 3.5 will refuse" in migrated.text


def test_returns_to_35_after_a_restored_member_has_set_30(
    cluster: Cluster, ours: Path, older: Older
) -> None:
    hosts = first, second, last = found(cluster, older("3.5.16"))
    snapshot = cluster.work / "snapshot"
    first.run("etcdctl", "snapshot", "save", snapshot)
    for host in hosts:
        host.stop()
    for host in hosts:
        host.run("etcdutl", "snapshot", "restore", snapshot, "--settings-from", host.settings_file)
    swap_all_at_once([first, second], ours)
    cluster.client.expect(first)
    cluster.make_leader(first)
    last.start()
    cluster.client.expect(last)
    second.stop()
    cluster.make_leader(last)
    wait_for_version(first, "3.0.0")
    assert metrics_of(first)['etcd_cluster_version{cluster_version="3.0"}'] == 1

    second.start()
    wait_for_version(first, "3.5.0")
    swap(last, ours)
    cluster.make_leader(last)
    last.wait_for_line('raises it","cluster-version":"3.5"')


def test_raises_no_alarm_as_a_learner(cluster: Cluster, ours: Path, older: Older) -> None:
    [first] = found(cluster, older("3.5.16"), 1)
    learner, member = add_learner(cluster, ours, QUOTA_BACKEND_BYTES="1000")
    learner.wait_for_line("ready to serve client requests")
    cluster.client.write_many(first, 20)
    learner.wait_for_line("this learner exceeds its quota")
    cluster.client.write_many(first, 20)
    assert "alarms" not in cluster.client.call(first, "maintenance/alarm")
    cluster.remove_member(first, member)


def test_refuses_what_older_members_would_apply_otherwise(
    cluster: Cluster, ours: Path, older: Older
) -> None:
    [host] = found(cluster, older("3.5.16"), 1)
    host.configure(MAX_LEARNERS="2")
    swap(host, ours)
    sh, spare = Shell(host), cluster.new_host(ours)
    member = int(cluster.add_member(host, spare, is_learner=True))
    sh.refuses("etcdctl member add b --learner --peer-urls http://10.0.9.2:1", "too many learner")
    sh.refuses(f"etcdctl member update {member:x} --peer-urls http://10.0.9.2:1", "as a voter")
    sh.refuses("etcdctl downgrade enable 3.4", "invalid downgrade target version")


def test_starts_no_empty_member_beside_the_data_of_a_package(cluster: Cluster, ours: Path) -> None:
    host = cluster.new_host(ours)
    host.configure(DATA_DIR=str(host.data_dir / "default.etcd"))
    cluster.bootstrap_on([host])
    host.configure(DATA_DIR=str(host.data_dir))
    swap(host, ours)
    host.exits_with("refusing to start an empty member")
    assert not (host.data_dir / "member").exists()


@pytest.mark.cluster(restarts=False)
@pytest.mark.parametrize("obstacle", ["v2", "permission"])
@pytest.mark.parametrize("has_had_trial", [False, True])
def test_refuses_a_second_swap_like_the_first(
    cluster: Cluster, ours: Path, older: Older, obstacle: str, has_had_trial: bool
) -> None:
    old = older("3.5.16")
    first, _, host = found(cluster, old, 3, **OLD_VARIABLES)
    for program in (ours, old) if has_had_trial else ():
        swap(host, program, crashes=True)
        cluster.client.write(host)
    if obstacle == "v2":
        Shell(first)(f"curl -sf -XPUT {first.client_url}/v2/keys/config -d value=1")
    else:
        cluster.client.enable_users(first)
    for _ in range(2):
        cluster.client.write(host)
        swap(host, ours)
        host.exits_with(obstacle)
        swap(host, ours)  # The service restarts it.
        host.exits_with(obstacle)
        swap(host, old)
    cluster.client.write(host)
    host.stop()
    host.run("etcdutl", "defrag", "--data-dir", host.data_dir)
    swap(host, ours)
    host.exits_with(obstacle)
    swap(host, old)
    cluster.wait_for_voters(3)
