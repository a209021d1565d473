"""Makes faults in real clusters. `etcdctl doctor` must report each as its first finding, and the
commands that it prints must fix it.

SERVER=FILE examines another server, such as build/reference/etcd. RUNS=N says how often the healthy
cluster is examined. A scene is slow if an overloaded machine can cause a finding that comes first.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import signal
import socket
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import pytest
from harness import members
from harness.certificates import Identity, identity, make_certificate
from harness.client import Json
from harness.cluster import Cluster
from harness.delay import delayed, packets_between
from harness.disk import mount_tmpfs
from harness.host import Host
from harness.metrics import metrics_of, monitor_page, wait_for_metric
from harness.network import CLIENT_PORT, LARGE, PEER_PORT, address
from harness.shell import Shell
from harness.system import eventually

pytestmark = pytest.mark.cluster(restarts=False)

RUNS = int(os.environ.get("RUNS", "20"))
FILL = r"head -c 100000 /dev/zero | tr '\0' x | etcdctl put /big/key"


class Doctor:
    """Has the hosts of a scene, and examines them from the first one."""

    def __init__(self, cluster: Cluster, server: Path) -> None:
        self.cluster, self.server = cluster, server
        self.sh = Shell(cluster.new_host(server))
        self.report: Json = {}
        self.advice: dict[str, str] = {}  # By check. It is not among the report's findings.

    def hosts(self, count: int) -> list[Host]:
        while len(self.cluster.hosts) < count:
            self.cluster.new_host(self.server)
        return self.cluster.hosts[:count]

    def start(self, count: int, **settings: str) -> list[Host]:
        hosts = self.hosts(count)
        members.plan(*hosts, **settings)
        for host in hosts:
            host.start()
        for host in hosts:
            self.sh.retry("etcdctl member list", f", {host.name}, ")
        self.sh.retry("etcdctl endpoint health --cluster")
        return hosts

    def is_go(self) -> bool:
        return not any(series.startswith("etcdpp_") for series in metrics_of(self.sh.host))

    def examine(self, flags: str = "") -> int:
        outcome = self.sh.attempt(f"etcdctl doctor --interval 2s -w json {flags}")
        assert outcome.stdout, outcome
        self.report = json.loads(outcome.stdout)
        print(json.dumps(self.report["findings"]))  # pytest shows it after a failure.
        found = self.report["findings"]
        self.advice = {one["check"]: one["text"] for one in found if one["severity"] == "advice"}
        self.report["findings"] = [one for one in found if one["severity"] != "advice"]
        return outcome.status

    @property
    def first(self) -> Json:
        finding: Json = self.report["findings"][0]
        return finding

    def finds(self, severity: str, check: str, pattern: str, flags: str = "") -> None:
        status = self.examine(flags)
        assert (self.first["severity"], self.first["check"]) == (severity, check)
        assert re.search(pattern, self.first["text"])
        assert status == {"problem": 1, "warning": 0}[severity]

    def soon_finds(self, severity: str, check: str, pattern: str) -> None:
        """For a fault that the members notice one by one, within some seconds."""

        def is_found() -> bool:
            self.examine()
            return any(re.search(pattern, finding["text"]) for finding in self.report["findings"])

        eventually(f"the doctor finds {check}", is_found)
        self.finds(severity, check, pattern)

    def remedy(self) -> str:
        assert self.first["commands"]
        return "\n".join(self.first["commands"])

    def fixes_it(self) -> None:
        """The commands of the first finding must make that finding go away."""
        check = self.first["check"]
        self.sh.retry(self.remedy())
        self.examine()
        assert check in self.report["passed"]


@pytest.fixture
def doctor(cluster: Cluster, ours: Path) -> Iterator[Doctor]:
    """The doctor measures delays, so its scenes get the CPU before those that run beside them."""
    mount_tmpfs(cluster.work)
    niceness = os.getpriority(os.PRIO_PROCESS, 0)
    with suppress(PermissionError):
        os.setpriority(os.PRIO_PROCESS, 0, niceness - 10)
    yield Doctor(cluster, Path(os.environ.get("SERVER", ours)).resolve())
    os.setpriority(os.PRIO_PROCESS, 0, niceness)


@contextmanager
def slow_disk(host: Host, delay_ms: int) -> Iterator[None]:
    assert host.service.process
    delay = f"-e trace=fdatasync -e inject=fdatasync:delay_exit={delay_ms * 1000}"
    strace = f"strace -f -o /dev/null {delay} -p {host.service.process.pid}"
    with Shell(host).background(strace) as job:
        job.wait_for("attached")
        yield


def use_tls(host: Host, days: int) -> dict[str, str]:
    """The host's client URL becomes https. Returns the settings that name its certificate."""
    files = Identity(host.root / "crt", host.root / "key")
    make_certificate(files, f"/CN={host.name}", f"IP:{address(host.number)}", days=days)
    url = host.client_url = host.client_url.replace("http:", "https:")
    host.configure(LISTEN_CLIENT_URLS=url, ADVERTISE_CLIENT_URLS=url)
    host.variables.update(ETCDCTL_ENDPOINTS=url, ETCDCTL_CACERT="crt")
    return {"CERT_FILE": str(host.root / "crt"), "KEY_FILE": str(host.root / "key")}


@pytest.mark.slow
@pytest.mark.time_limit(300 + 15 * RUNS)
def test_finds_nothing_in_a_healthy_cluster(doctor: Doctor) -> None:
    doctor.start(3)
    with doctor.sh.background("while etcdctl put key value; do sleep 0.1; done"):
        for _ in range(RUNS):
            assert doctor.examine("--deep") == 0
            assert doctor.report["findings"] == [] and "hashes" in doctor.report["passed"]
            assert doctor.report["facts"]["log_probes"]["committed"] > 0


def test_finds_that_nobody_answers(doctor: Doctor) -> None:
    doctor.finds("problem", "endpoints", "10.0.1.2:2379.*connection refused")


def test_finds_a_member_that_is_down(cluster: Cluster, doctor: Doctor) -> None:
    m1, _, m3 = doctor.start(3)
    cluster.make_leader(m1)
    m3.crash()
    doctor.finds("problem", "reachable", "^m3 does not answer.*connection refused")


@pytest.mark.slow
def test_finds_a_paused_member(cluster: Cluster, doctor: Doctor) -> None:
    m1, m2, _ = doctor.start(3)
    cluster.make_leader(m1)
    m2.service.send(signal.SIGSTOP)
    doctor.finds("problem", "reachable", "^m2 does not answer", "--command-timeout 2s")


def lose_quorum(doctor: Doctor) -> None:
    m1, *others = doctor.hosts(3)
    for host in others:
        host.crash()
    wait_for_metric(m1, "etcd_server_has_leader", 0)


def test_finds_no_quorum(doctor: Doctor) -> None:
    doctor.start(3)
    lose_quorum(doctor)
    doctor.finds("problem", "quorum", "only 1 of 3 voters.*Start m2 .* and m3 ")
    assert len(doctor.report["findings"]) == 1 and doctor.remedy().startswith("etcdutl recover")


def test_finds_no_quorum_with_users(doctor: Doctor) -> None:
    """A login needs a quorum."""
    doctor.start(3)
    doctor.sh("etcdctl user add root:hunter2 && etcdctl auth enable")
    lose_quorum(doctor)
    flags = "--user root:hunter2 --command-timeout 2s"
    doctor.finds("problem", "quorum", "only 1 of 3 voters", flags)
    assert "hunter2" not in json.dumps(doctor.report)


@pytest.mark.slow
def test_finds_a_partition(cluster: Cluster, doctor: Doctor) -> None:
    m1, _, m3 = doctor.start(3)
    cluster.make_leader(m1)
    for other in (1, 2):
        cluster.network.block_between(other, 3)
    wait_for_metric(m3, "etcd_server_has_leader", 0)
    doctor.finds("problem", "partition", "^m3 has no leader.*nothing from m1 and m2")


def test_finds_followers_that_do_not_reach_each_other(cluster: Cluster, doctor: Doctor) -> None:
    m1, _, _ = doctor.start(3)
    cluster.make_leader(m1)
    cluster.network.block_between(2, 3)
    doctor.soon_finds("problem", "peers", "^m2 and m3 cannot reach each other")


@pytest.mark.slow
def test_finds_a_closed_peer_port(cluster: Cluster, doctor: Doctor) -> None:
    m1, _, m3 = doctor.start(3)
    cluster.make_leader(m1)
    for other in (1, 2):
        cluster.network.block(source=other, target=3)
    text = f"^m1 and m2 cannot connect to the peer port of m3 at {m3.peer_url}"
    doctor.soon_finds("problem", "peers", text)


def drop_large_packets(cluster: Cluster, number: int) -> None:
    """Only on the peer port, since the doctor runs on a host and reads the others' pages."""
    for other in {1, 2, 3} - {number}:
        for port in ("sport", "dport"):
            only = f"tcp {port} {PEER_PORT} {LARGE}"
            cluster.network.drop_between(number, other, only=only)


@pytest.mark.slow
@pytest.mark.parametrize("number", [1, 3], ids=["leader", "follower"])
def test_finds_a_wrong_mtu(cluster: Cluster, doctor: Doctor, number: int) -> None:
    """A leader of etcd++ may hand over, and then is a follower without entries."""
    hosts = doctor.start(3)
    cluster.make_leader(hosts[0])
    drop_large_packets(cluster, number)
    doctor.sh.attempt("printf %05000d 0 | etcdctl put large")

    def blames_the_mtu() -> bool:
        hosts[1].attempt("etcdctl", "put", "large", "0" * 5000)  # A new leader lacks the first one.
        doctor.examine("--command-timeout 2s")
        assert all(finding["check"] != "disk" for finding in doctor.report["findings"])
        if not doctor.report["findings"] or "MTU" not in doctor.first["text"]:
            return False
        # Right after the leader's handover, the only finding may be a warning about it.
        return number != 1 or doctor.first["severity"] == "problem"

    eventually("the doctor blames the MTU", blames_the_mtu)
    assert doctor.first["severity"] == "problem"
    assert re.search(f"^m{number} (gets heartbeats|is not)|around m{number}", doctor.first["text"])


@pytest.mark.slow
def test_finds_a_wrong_mtu_that_blocks_no_entries(cluster: Cluster, doctor: Doctor) -> None:
    """The large value never reaches the leader, so all members keep applying."""
    m1, _, m3 = doctor.start(3)
    if doctor.is_go():
        pytest.skip("Go's etcd does not try large packets")
    cluster.make_leader(m1)
    drop_large_packets(cluster, 3)
    m3.attempt("etcdctl", "put", "large", "0" * 5000)
    doctor.soon_finds("problem", "mtu", "^m3 is not ready: its link to the leader m1 .* MTU")
    assert monitor_page(m3, "/readyz")[0] == 503


@pytest.mark.slow
def test_finds_a_handover_for_a_wrong_mtu(cluster: Cluster, doctor: Doctor) -> None:
    m1, m2, _ = doctor.start(3)
    if doctor.is_go():
        pytest.skip("Go's etcd does not hand over")
    cluster.make_leader(m1)
    drop_large_packets(cluster, 1)
    m2.attempt("etcdctl", "put", "large", "0" * 5000)
    wait_for_metric(m1, "etcd_server_is_leader", 0)
    doctor.examine()
    found = [one["text"] for one in doctor.report["findings"] if one["check"] == "mtu"]
    assert any(re.search(r"^m1 gave up the lead \d+ s ago.* MTU .* around m1", t) for t in found)


@pytest.mark.slow
def test_finds_a_followers_hanging_disk(cluster: Cluster, doctor: Doctor) -> None:
    m1, _, m3 = doctor.start(3)
    cluster.make_leader(m1)
    with slow_disk(m3, delay_ms=60_000):
        doctor.sh("etcdctl put key value")
        doctor.finds("problem", "disk", "^The disk of m3 is slow: it finished only 0 syncs")
        assert "MTU" not in json.dumps(doctor.report["findings"])


def test_finds_a_member_that_waits_for_a_majority(doctor: Doctor) -> None:
    m1, *_ = hosts = doctor.start(3)
    for host in hosts:
        host.crash()
    m1.start()
    eventually("m1 listens", lambda: any("etcd_server_id" in series for series in metrics_of(m1)))
    if doctor.is_go():
        pytest.skip("Go's etcd does not answer at all")
    doctor.finds("problem", "endpoints", "waiting for a majority", "--command-timeout 15s")
    assert "https" not in doctor.first["text"]


def test_finds_two_clusters(cluster: Cluster, doctor: Doctor) -> None:
    (m1,) = doctor.start(1)
    (m2,) = cluster.bootstrap(doctor.server)
    m1.variables["ETCDCTL_ENDPOINTS"] += f",{m2.client_url}"
    doctor.finds("problem", "cluster-id", "10.0.2.2:2379 belongs to the cluster")


def test_finds_a_listed_member_in_another_cluster(doctor: Doctor) -> None:
    m1, m2, m3 = doctor.hosts(3)
    members.plan(m1, m2, m3)
    members.plan(m3)
    members.start(m1, m2, m3)
    m1.variables["ETCDCTL_ENDPOINTS"] += f",{m3.client_url}"
    doctor.finds("problem", "cluster-id", "10.0.3.2:2379 belongs to the cluster")
    assert "another cluster has its peer URL" in json.dumps(doctor.report["findings"])
    assert "started" in doctor.report["passed"]


def test_finds_the_default_peer_url_after_a_restore(doctor: Doctor) -> None:
    (m1,) = doctor.start(1)
    if doctor.is_go():
        pytest.skip("Go's etcd does not report the flag")
    doctor.sh("etcdctl snapshot save s.db && etcdutl snapshot restore s.db --data-dir restored")
    m1.stop()
    doctor.start(1, DATA_DIR="restored")
    doctor.finds("warning", "peer-urls", "^m1 is registered with .*http://localhost:2380")
    doctor.fixes_it()


def test_finds_a_member_that_never_started(doctor: Doctor) -> None:
    doctor.start(3, STRICT_RECONFIG_CHECK="false")
    doctor.sh(f"etcdctl member add m4 --peer-urls {doctor.hosts(4)[3].peer_url}")
    doctor.finds("problem", "started", "never started")
    doctor.fixes_it()


@pytest.mark.slow
def test_finds_a_forgotten_learner(doctor: Doctor) -> None:
    doctor.start(3, STRICT_RECONFIG_CHECK="false")
    *voters, m4 = doctor.hosts(4)
    doctor.sh(f"etcdctl member add m4 --learner --peer-urls {m4.peer_url}")
    members.plan(*voters, m4, INITIAL_CLUSTER_STATE="existing")
    m4.start()
    Shell(m4).retry("etcdctl endpoint status")
    doctor.finds("warning", "learners", "^m4 has caught up")
    doctor.fixes_it()
    doctor.finds("warning", "voters", "has 4 voters")


def test_finds_a_slow_disk(cluster: Cluster, doctor: Doctor) -> None:
    m1, _, m3 = doctor.start(3)
    cluster.make_leader(m1)
    with slow_disk(m3, delay_ms=200):
        doctor.finds("problem", "disk", "^The disk of m3 is slow")


@pytest.mark.slow
def test_finds_a_slow_leader(cluster: Cluster, doctor: Doctor) -> None:
    """A leader of etcd++ hands over by itself, but only after some election timeouts."""
    _, m2, _ = doctor.start(3, ELECTION_TIMEOUT="5000")
    cluster.make_leader(m2)
    with slow_disk(m2, delay_ms=150):
        doctor.finds("problem", "disk", "^m2 leads, and its disk is slow")
        doctor.sh(doctor.remedy())
        doctor.finds("problem", "disk", "^The disk of m2 is slow")


@pytest.mark.slow
def test_finds_a_hanging_disk(doctor: Doctor) -> None:
    (m1,) = doctor.start(1)
    with slow_disk(m1, delay_ms=60_000):
        text = "^The disk of m1 is slow: it finished only 0 syncs"
        doctor.finds("problem", "disk", text, "--command-timeout 2s")


@pytest.mark.slow
def test_finds_a_slow_link(cluster: Cluster, doctor: Doctor) -> None:
    m1, _, _ = doctor.hosts(3)
    with delayed(0.15, *packets_between(3, 1, 2)):
        doctor.start(3)
        cluster.make_leader(m1)
        doctor.finds("warning", "links", "between m3 and the leader m1")


@pytest.mark.slow
def test_finds_many_elections(cluster: Cluster, doctor: Doctor) -> None:
    for host in doctor.start(3) * 2:
        cluster.make_leader(host)
    doctor.finds("warning", "elections", "The leader changed")


@pytest.mark.slow
def test_finds_a_nearly_full_db(cluster: Cluster, doctor: Doctor) -> None:
    (m1,) = doctor.start(1, QUOTA_BACKEND_BYTES="8000000")
    while int(cluster.client.call(m1, "maintenance/status")["dbSizeInUse"]) <= 6_600_000:
        doctor.sh(f"{FILL} && sleep 0.1")  # The size grows only with the next commit.
    doctor.finds("warning", "quota", "of its quota of 8.0 MB")
    assert doctor.is_go() or "keys that begin with /big/" in doctor.first["text"]
    doctor.fixes_it()


def test_finds_a_full_db(doctor: Doctor) -> None:
    doctor.start(1, QUOTA_BACKEND_BYTES="4000000")
    doctor.sh(f"while {FILL}; do :; done")
    doctor.finds("problem", "alarms", "NOSPACE")
    doctor.fixes_it()
    doctor.sh(FILL)


def test_advises_no_compaction_for_keys_that_were_written_once(doctor: Doctor) -> None:
    doctor.start(1, QUOTA_BACKEND_BYTES="4000000")
    doctor.sh(f"count=0; while {FILL}$count; do count=$((count + 1)); done")
    doctor.finds("problem", "alarms", "delete keys.* raise --quota-backend-bytes")
    assert doctor.is_go() or doctor.first["commands"] == []


@pytest.mark.slow
def test_knows_that_auto_compaction_is_set(doctor: Doctor) -> None:
    (m1,) = doctor.start(1, AUTO_COMPACTION_RETENTION="1h")
    if doctor.is_go():
        pytest.skip("Go's etcd does not show its variables")
    doctor.sh("""seq -f '{"key":"/many/%g","value":""}' 35000 >keys""")
    doctor.sh("for _ in 1 2 3; do etcdctl import keys; done")
    doctor.examine()
    assert "compaction" in doctor.report["passed"]
    m1.stop()
    doctor.start(1, AUTO_COMPACTION_RETENTION="0")
    doctor.finds("warning", "compaction", "^Nothing compacts")


def test_finds_too_little_disk_space(cluster: Cluster, doctor: Doctor) -> None:
    (m1,) = doctor.hosts(1)
    m1.mount(cluster.new_disk(has_wal_dir=True, size_mib=400))
    doctor.start(1, WAL_DIR=str(m1.mount_point / "log/wal"))
    if doctor.is_go():
        pytest.skip("Go's etcd does not report its disks")
    doctor.finds("warning", "free-space", "^The data disk of m1 .* lower --quota-backend-bytes")
    volume = m1.disk.volumes[1]
    doctor.sh(f"fallocate --length {shutil.disk_usage(volume).free - 3_000_000} {volume}/ballast")
    doctor.finds("problem", "free-space", r"^The WAL disk of m1 has only [\d.]+ MB", "--interval 4s")


@pytest.mark.slow
def test_finds_an_archive_that_each_host_has_for_itself(doctor: Doctor) -> None:
    hosts = doctor.start(3, ARCHIVE_TO="archive")  # Each host has its own working directory.
    if doctor.is_go():
        pytest.skip("Go's etcd has no archive")
    doctor.soon_finds("problem", "archive", "missing or unreadable on m")
    for host in hosts:
        host.stop()
    doctor.start(3, ARCHIVE_TO=str(hosts[0].root / "shared"))

    def passes() -> bool:
        doctor.examine()
        return "archive" in doctor.report["passed"]

    eventually("the archive passes", passes)


@pytest.mark.slow
def test_finds_damage_in_the_archive(doctor: Doctor) -> None:
    (m1,) = doctor.start(1, ARCHIVE_TO="archive")
    if doctor.is_go():
        pytest.skip("Go's etcd has no archive")
    doctor.sh.retry("rm archive/*/*/base/*/base.json")
    doctor.soon_finds("warning", "archive", "^m1 found damaged or missing objects")
    assert metrics_of(m1)["etcdpp_archive_damage_found_total"] == 1


def test_finds_a_corrupt_member(cluster: Cluster, doctor: Doctor) -> None:
    m1, m2, _ = doctor.start(3)
    alarm = {"action": "ACTIVATE", "alarm": "CORRUPT", "memberID": cluster.member_id(m2)}
    cluster.client.call(m1, "maintenance/alarm", alarm)
    doctor.examine()
    assert "m2" in doctor.first["text"]
    assert doctor.first["manual"] == "docs/emergencies/recover.md#the-alarm-corrupt"


def test_finds_a_certificate_that_expires(doctor: Doctor) -> None:
    doctor.start(1, **use_tls(doctor.sh.host, days=2))
    doctor.finds("warning", "certificates", "certificate of m1 expires at")


@pytest.mark.parametrize("side", ["client", "peer"])
def test_finds_a_ca_that_expires(doctor: Doctor, side: str) -> None:
    m1 = doctor.sh.host
    settings, ca = use_tls(m1, days=365), identity(m1.root / "ca")
    make_certificate(ca, "/CN=ca", days=1)
    make_certificate(identity(m1.root / "signed"), "/CN=m1", f"IP:{address(1)}", ca=ca, days=365)
    files = {"CERT_FILE": "signed.crt", "KEY_FILE": "signed.key"}
    if side == "client":  # The server does not have that CA; only its clients do.
        settings, m1.variables["ETCDCTL_CACERT"] = files, "ca.crt"
    else:
        settings |= {f"PEER_{name}": file for name, file in files.items()}
        settings["PEER_TRUSTED_CA_FILE"] = "ca.crt"
    doctor.start(1, **settings)
    if side == "peer" and doctor.is_go():
        pytest.skip("Go's etcd does not report its CAs")
    place = {"client": "in --cacert", "peer": "of m1 for peers"}[side]
    doctor.finds("warning", "ca-certificates", f"^A CA certificate {place} expires at")
    doctor.sh("openssl req -x509 -key ca.key -days 365 -subj /CN=ca -out new && mv new ca.crt")
    doctor.examine("--interval 4s")
    assert all(finding["check"] != "ca-certificates" for finding in doctor.report["findings"])


def test_finds_a_peer_certificate_that_was_renewed_without_client_auth(doctor: Doctor) -> None:
    m1 = doctor.sh.host
    settings = {f"PEER_{name}": file for name, file in use_tls(m1, days=365).items()}
    doctor.sh("cp crt old.crt")
    m1.variables["ETCDCTL_CACERT"] = "old.crt"
    url = m1.peer_url = m1.peer_url.replace("http:", "https:")
    m1.configure(LISTEN_PEER_URLS=url, INITIAL_ADVERTISE_PEER_URLS=url, **settings)
    doctor.start(1, CERT_FILE="old.crt", KEY_FILE="key", PEER_TRUSTED_CA_FILE="old.crt")
    if doctor.is_go():
        pytest.skip("Go's etcd does not report its peer certificate")
    usage = "-addext extendedKeyUsage=serverAuth"
    doctor.sh(f"openssl req -x509 -key key -days 365 -subj /CN=m1 {usage} -out new && mv new crt")
    m1.wait_for_line("the certificate lacks an extended key usage")
    doctor.finds("warning", "key-usage", "^The peer certificate of m1 lacks .* clientAuth")


def test_asks_no_member_without_tls(doctor: Doctor) -> None:
    m1, m2, _ = doctor.start(3, **use_tls(doctor.sh.host, days=365))
    reason = f"not asked, because --endpoints uses TLS and {m2.client_url} does not"
    doctor.examine()
    assert any(reason in finding["text"] for finding in doctor.report["findings"])
    assert f"error={reason}" in doctor.sh.attempt("etcdctl top --count 1").stdout
    m1.variables["ETCDCTL_ENDPOINTS"] += f",{m2.client_url}"
    assert f"error={reason}" not in doctor.sh.attempt("etcdctl top --count 1").stdout


def test_advises_a_backup(doctor: Doctor) -> None:
    doctor.start(1)
    assert doctor.examine() == 0
    assert "no backup" in doctor.advice["archive"] and "archive" not in doctor.report["passed"]
    doctor.sh("etcdctl snapshot save s.db")
    doctor.examine()
    assert "archive" not in doctor.advice and "archive" not in doctor.report["passed"]


def test_finds_a_join_that_names_no_member(doctor: Doctor) -> None:
    m1, m2, _, retired = doctor.hosts(4)
    doctor.start(3)
    if doctor.is_go():
        pytest.skip("Go's etcd has no ETCD_JOIN")
    doctor.examine()
    assert "at the start of m1, m2 and m3" in doctor.advice["cluster-state"]
    m2.stop()
    m2.configure(JOIN=retired.peer_url, INITIAL_CLUSTER_STATE="existing")
    members.start(m2)
    doctor.soon_finds("warning", "join", f"^ETCD_JOIN of m2 names no .* Set it to {m1.peer_url},")
    assert "at the start of m1 and m3" in doctor.advice["cluster-state"]


def test_finds_a_founder_that_would_start_afresh(cluster: Cluster, doctor: Doctor) -> None:
    m1, m2 = doctor.hosts(2)
    doctor.start(1)
    if doctor.is_go():
        pytest.skip("Go's etcd does not report its flags")
    m2.configure(JOIN=m1.peer_url, INITIAL_CLUSTER=None)
    members.start(m2)

    def warnings() -> list[str]:
        doctor.examine()
        return [one["text"] for one in doctor.report["findings"] if one["check"] == "cluster-state"]

    (warning,) = warnings()
    assert "'new' at the start of m1. " in warning and "cluster-state" not in doctor.advice
    m1.stop()
    m1.configure(INITIAL_CLUSTER_STATE="existing")
    members.start(m1)
    cluster.client.write(m1)
    assert warnings() == [] and "cluster-state" in doctor.report["passed"]


def test_finds_no_fsync(doctor: Doctor) -> None:
    doctor.start(1, UNSAFE_NO_FSYNC="true")
    doctor.finds("warning", "fsync", "is set on m1")


@pytest.mark.slow
def test_finds_few_descriptors(doctor: Doctor) -> None:
    (m1,) = doctor.start(1)
    with ExitStack() as stack:
        for _ in range(780):
            connection = stack.enter_context(socket.create_connection((address(1), CLIENT_PORT)))
            connection.sendall(b"GET /version HTTP/1.1\r\nHost: m1\r\n\r\n")
        assert m1.service.process
        doctor.sh(f"prlimit --pid {m1.service.process.pid} --nofile=900")
        doctor.finds("warning", "descriptors", "^m1 uses")


@pytest.mark.slow
def test_finds_a_flooding_reader(doctor: Doctor) -> None:
    (m1,) = doctor.start(1)
    if doctor.is_go():
        pytest.skip("Go's etcd does not count by client")
    doctor.sh("""seq -f '{"key":"/many/%g","value":"x"}' 20000 | etcdctl import""")
    body = json.dumps({"key": "Lw==", "range_end": "MA==", "limit": 1, "sort_target": "VALUE"})
    curl = f"curl -fsS --interface 127.0.0.7 '{m1.client_url}/v3/kv/range?[1-100]' -d '{body}'"
    with doctor.sh.background(f"for _ in 1 2 3 4; do while {curl}; do :; done & done; wait") as job:
        job.wait_for("header")
        doctor.finds("warning", "clients", "client 127.0.0.7 keeps m1 busy")
        doctor.sh.exits(0, doctor.remedy(), "127.0.0.7")
