"""Passwords in settings, and what the monitoring ports show to whom."""

from __future__ import annotations

from pathlib import Path

import pytest
from harness import members
from harness.certificates import Identity, make_certificate
from harness.cluster import Cluster
from harness.host import Host
from harness.shell import Shell

pytestmark = pytest.mark.cluster(restarts=False)


@pytest.fixture
def host(cluster: Cluster, ours: Path) -> Host:
    return cluster.new_host(ours)


def test_one_secret_with_a_line_break_serves_the_server_and_the_tools(host: Host) -> None:
    (host.root / "password").write_text("swordfish\n")
    members.plan(host, ROOT_PASSWORD_FILE="password")
    members.start(host)
    host.variables.update(ETCDCTL_USER="root", ETCDCTL_PASSWORD="swordfish\n")
    Shell(host).retry("etcdctl put key value")
    del host.variables["ETCDCTL_PASSWORD"]
    host.refuses("authentication failed", "etcdctl", "--password", "swordfish\n", "get", "key")


@pytest.mark.parametrize(
    "start",
    [
        "ETCD_ARCHIVE_TO=s3://key:sword/fish@bucket/prefix etcd",
        "etcd --archive-to https://key:swordfish@host/bucket",
        "etcd --archive-to 's3://bucket?endpoint=ftp://key:swordfish@host'",
        "ETCD_LISTEN_CLIENT_URLS=ftp://user:swordfish@host:1 etcd",
        "etcd --listen-client-urls ftp://user:swordfish@host:1",
    ],
)
def test_logs_no_password_of_an_invalid_url(host: Host, start: str) -> None:
    assert "sword" not in Shell(host).refuses(start, ":(secret)@")


def test_proxy_serves_no_profiles_on_its_metrics_port(host: Host) -> None:
    sh = Shell(host)
    with sh.background("etcd grpc-proxy start --enable-pprof --metrics-addr http://127.0.0.1:9"):
        sh.retry("curl -fsS http://127.0.0.1:23790/debug/pprof/cmdline")
        sh.retry("curl -fsS http://127.0.0.1:9/proxy/metrics", "grpc_server_started_total")
        sh.refuses("curl -fsS http://127.0.0.1:9/debug/pprof/cmdline", "404")


def test_waiting_member_checks_the_address_in_a_monitors_certificate(host: Host) -> None:
    sh = Shell(host)
    for name, address in (("near", "127.0.0.1"), ("far", "10.9.9.9")):
        file = host.root / name
        make_certificate(Identity(file, file), f"/O={name}", f"IP:{address}")
    sh("cat near far > trusted")
    host.configure(
        JOIN="http://127.0.0.1:1",
        LISTEN_METRICS_URLS="https://127.0.0.1:2381",
        CERT_FILE="near",
        KEY_FILE="near",
        TRUSTED_CA_FILE="trusted",
        CLIENT_CERT_AUTH="true",
    )
    host.start()
    ask = "curl -sS --cacert near https://127.0.0.1:2381/readyz --cert"
    sh.retry(f"{ask} near", "not part of a cluster")
    sh.refuses(f"{ask} far", "curl: (")
