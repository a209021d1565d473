"""Passwords in settings, and what the monitoring ports show to whom."""

from __future__ import annotations

from pathlib import Path

import pytest
from harness import members
from harness.certificates import Identity, make_certificate
from harness.cluster import Cluster
from harness.host import Host
from harness.network import METRICS_PORT, address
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
    for name, ip in (("near", "127.0.0.1"), ("far", "10.9.9.9")):
        file = host.root / name
        make_certificate(Identity(file, file), f"/O={name}", f"IP:{ip}")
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


def has_names(sh: Shell, url: str) -> bool:
    page = sh(f"curl -fsS {url}/metrics")
    assert "etcd_server_has_leader" in page
    names_client = f'client="{address(1)}"' in page or f'@{address(1)}"' in page
    assert names_client == ("/customers/" in page)
    return names_client


@pytest.mark.parametrize("is_trusted", [False, True])
def test_metrics_port_names_keys_and_clients_only_if_trusted(host: Host, is_trusted: bool) -> None:
    members.plan(host, TRUST_METRICS_URLS=str(is_trusted))
    members.start(host)
    sh, metrics_url = Shell(host), f"http://{address(1)}:{METRICS_PORT}"
    sh("etcdctl put /customers/acme/plan gold")
    assert has_names(sh, host.client_url)
    assert has_names(sh, metrics_url) == is_trusted
    sh("etcdctl user add root:secret && etcdctl auth enable")
    assert not has_names(sh, host.client_url)
    assert has_names(sh, metrics_url) == is_trusted


def test_proxy_names_no_keys_or_clients(host: Host) -> None:
    members.plan(host)
    members.start(host)
    sh = Shell(host)
    sh("etcdctl put /customers/acme/plan gold")
    flags = f"--endpoints {host.client_url} --namespace /own/ --metrics-addr http://127.0.0.1:9"
    with sh.background(f"etcd grpc-proxy start {flags}"):
        sh.retry("curl -fsS http://127.0.0.1:9/health")
        assert has_names(sh, host.client_url)
        assert not has_names(sh, "http://127.0.0.1:23790")
        assert not has_names(sh, "http://127.0.0.1:9")


def test_serves_no_keys_over_http_without_the_gateway(host: Host) -> None:
    members.plan(host, ENABLE_GRPC_GATEWAY="false", CONSOLE="on")
    members.start(host)
    sh = Shell(host)
    sh("etcdctl put /customers/acme/plan gold")
    assert not has_names(sh, host.client_url)
    for page in ("space", "clients", "watches", "requests", "requests?list=follow"):
        sh.refuses(f"curl -sm 5 --fail-with-body '{host.client_url}/debug/{page}'", "over gRPC")
    for page in ("", "api/page/space", "api/call/KV/Range -d ''"):
        ask = f"curl -s --fail-with-body -H 'X-Etcd-Console: 1' {host.client_url}/console/{page}"
        sh.refuses(ask, "etcdctl console")


def test_proxy_refuses_to_ignore_a_leasing_prefix(host: Host) -> None:
    start = "timeout 10 etcd grpc-proxy start --experimental-leasing-prefix leases/"
    Shell(host).exits(1, start, "--experimental-leasing-prefix is not supported")
