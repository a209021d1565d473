"""The tools keep passwords and snapshots from others."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from harness import members
from harness.cluster import Cluster
from harness.host import Host
from harness.network import address
from harness.shell import Shell

pytestmark = pytest.mark.cluster(restarts=False)


@pytest.mark.cluster(tls=True, restarts=False)
def test_sends_no_password_to_a_member_without_tls(cluster: Cluster, ours: Path) -> None:
    m1, m2, m3 = cluster.bootstrap(ours, ours, ours)
    sh = Shell(m1)
    sh("etcdctl user add root:swordfish && etcdctl auth enable")
    plain = f"http://{address(m2.number)}:2379"
    members.stop(m2)
    m2.configure(LISTEN_CLIENT_URLS=plain, ADVERTISE_CLIENT_URLS=plain)
    m2.start()
    m1.variables["ETCDCTL_USER"] = "root:swordfish"
    sh.retry("etcdctl member list", plain)
    refusal = f"the login is not sent to {plain}"
    for command in ("endpoint health", "endpoint status", "endpoint hashkv", "defrag"):
        sh.refuses(f"etcdctl {command} --cluster", refusal)
    sh.refuses("etcdutl preflight", refusal)

    members.stop(m3)
    m3.variables["ETCDCTL_USER"] = "root:swordfish"
    compare = f"etcdutl rejoin {m3.data_dir}"
    Shell(m3)(compare)
    assert logins(m2) == 0
    members.stop(m1)
    assert refusal in Shell(m3).attempt(compare).text
    assert logins(m2) == 0

    m1.start()
    sh.retry(f"ETCDCTL_ENDPOINTS={m1.client_url},{plain} etcdctl endpoint health")
    assert logins(m2) > 0


def logins(host: Host) -> int:
    page = Shell(host)("curl -sS http://127.0.0.1:2381/metrics")
    counts = re.findall(r'grpc_server_started_total{grpc_method="Authenticate".*} (\d+)', page)
    return sum(map(int, counts))


@pytest.mark.parametrize(
    "save",
    [
        "touch s.db && etcdctl snapshot save s.db",
        "touch -d yesterday s.db.part && etcdctl snapshot save s.db",
        "etcdctl snapshot save - >s.db",
    ],
)
def test_saves_no_snapshot_that_others_can_read(cluster: Cluster, ours: Path, save: str) -> None:
    [host] = cluster.bootstrap(ours)
    sh = Shell(host)
    sh(f"umask 022 && {save} && etcdutl snapshot status s.db")
    assert sh("stat -c %a s.db") == "600"
