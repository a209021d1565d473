"""Three members and a client, each on a host whose only route leads to tinyproxy on the router.

The second member has TLS for its peers, and the third is Go's etcd.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from harness import members
from harness.cluster import Cluster
from harness.disk import mount_tmpfs
from harness.host import Host, peer_url
from harness.shell import Job, Shell, background

pytestmark = pytest.mark.cluster(restarts=False)

SECRETS = ("swordfish", "YW5uOnN3b3JkZmlzaA")  # The second is the login in base64.


@pytest.fixture
def tinyproxy(cluster: Cluster) -> Iterator[Job]:
    mount_tmpfs(cluster.work)
    Path("/proc/sys/net/ipv4/ip_forward").write_text("0")
    settings = "Port 3128\nListen 0.0.0.0\nBasicAuth ann swordfish\nLogLevel Connect\n"
    (cluster.work / "tinyproxy.conf").write_text(settings)
    with background(["tinyproxy", "-d", "-c", "tinyproxy.conf"], cluster.work) as job:
        yield job


def host_behind_proxy(cluster: Cluster, program: Path) -> Host:
    host = cluster.new_host(program)
    host.run("ip", "route", "delete", "default")
    proxy = f"http://ann:swordfish@10.0.{host.number}.1:3128"
    host.variables = {"PATH": host.variables["PATH"], "http_proxy": proxy, "HTTPS_PROXY": proxy}
    host.wrapper = ["env", f"http_proxy={proxy}", f"HTTPS_PROXY={proxy}"]
    return host


def ctl(*hosts: Host) -> str:
    return "etcdctl --endpoints " + ",".join(one.client_url.split("//")[1] for one in hosts)


def test_works_through_a_forward_proxy(
    cluster: Cluster, tinyproxy: Job, ours: Path, theirs: Path
) -> None:
    m1, m2, m3 = hosts = [host_behind_proxy(cluster, one) for one in (ours, ours, theirs)]
    sh = Shell(host_behind_proxy(cluster, ours), timeout_s=180)

    def make_leader(host: Host) -> None:
        sh.retry(f"{ctl(*hosts)} move-leader {int(cluster.member_id(host)):x}")

    def receives(host: Host, key: str) -> None:
        sh.retry(f"{ctl(host)} get {key} --consistency s --print-value-only | grep -x v")

    m2.peer_url = peer_url("https", 2)
    members.plan(*hosts, PEER_AUTO_TLS="true", SNAPSHOT_COUNT="10", SNAPSHOT_CATCHUP_ENTRIES="10")
    for host in hosts:
        host.configure(LISTEN_PEER_URLS=host.peer_url, INITIAL_ADVERTISE_PEER_URLS=host.peer_url)
        host.start()
    sh.retry(f"{ctl(m1)} endpoint health --cluster")
    get = f"{ctl(m1)} get a"
    sh.exits(1, f"NO_PROXY=10.0.0.0/16 {get} --command-timeout 200ms", "network is unreachable")
    assert sh(f"{ctl(m1)} top --count 1").count("server=etcd") == 3
    sh(f"{ctl(m1)} space")
    assert "CONNECT 10.0.1.2:2379" in tinyproxy.output()
    assert "GET http://10.0.1.2:2379" not in tinyproxy.output()
    sh(f"env -u http_proxy HTTPS_PROXY=https://ann:swordfish@10.0.4.1:3128 {get}")
    invalid = "env -u http_proxy HTTPS_PROXY=http://ann:p@secret/x@10.0.4.1:3128"
    Shell(m1).exits(0, f"{invalid} {get}", "HTTPS_PROXY is not a valid URL")

    # Each member leads once, renews a lease for another, and sends it a snapshot.
    for leader, follower in ((m1, m2), (m2, m3), (m3, m1)):
        make_leader(leader)
        lease = sh(f"{ctl(follower)} lease grant 600").split()[1]
        sh(f"{ctl(follower)} lease keep-alive --once {lease}")
        members.stop(follower)
        put = f"{ctl(leader)} --command-timeout 30s put"
        sh(f"for i in {{1..50}}; do {put} {leader.name}-$i v; done")
        follower.start()
        receives(follower, f"{leader.name}-50")
        assert follower.count_lines("received and saved database snapshot")

    # A member joins.
    make_leader(m3)
    sh.retry(f"{ctl(m3)} member remove m1")
    m1.crash()
    m1.disk.wipe()
    sh.retry(f"{ctl(m3)} member add m1 --peer-urls {m1.peer_url}")
    m1.configure(INITIAL_CLUSTER_STATE="existing")
    m1.start()
    receives(m1, "m3-50")

    flags = "--endpoints 10.0.1.2:2379 --listen-addr 127.0.0.1:23790 --data-dir proxy"
    with sh.background(f"etcd grpc-proxy start {flags}") as relay:
        sh.retry("etcdctl --endpoints 127.0.0.1:23790 put relayed v")
        receives(m3, "relayed")
        logs = m1.log.read_text() + m2.log.read_text() + relay.output()
    assert not any(secret in logs for secret in SECRETS)
    assert m1.count_lines("peers are reached through a forward proxy")
    flags = f"--name m1 --initial-advertise-peer-urls {m1.peer_url}"
    flags += f" --initial-cluster {m1.settings()['INITIAL_CLUSTER']}"
    socks = "env -u http_proxy HTTPS_PROXY=socks5://10.0.1.1"
    sh.exits(1, f"{socks} etcd {flags}", "only http:// proxies are supported")
