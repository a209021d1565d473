"""The tools that read a member's pages, at a client port that has them only over gRPC."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest
from harness import members
from harness.cluster import Cluster
from harness.network import address
from harness.shell import Shell

HTTP_PORT = 2382


def start(cluster: Cluster, program: Path, **settings: str) -> Shell:
    """Without settings, HTTP has a port of its own."""
    host = cluster.new_host(program)
    http_url = f"{cluster.scheme}://{address(1)}:{HTTP_PORT}"
    members.plan(host, **(settings or {"LISTEN_CLIENT_HTTP_URLS": http_url}))
    host.start()
    sh = Shell(host)
    sh.retry("etcdctl put /app/config/color blue")
    return sh


def skipped_checks(sh: Shell, flags: str = "") -> dict[str, str]:
    report = json.loads(sh.attempt(f"etcdctl doctor --interval 1s -w json {flags}").stdout)
    return {one["check"]: one["reason"] for one in report["skipped"]}


@pytest.mark.parametrize(
    "scheme", ["http", pytest.param("https", marks=pytest.mark.cluster(tls=True))]
)
def test_reads_all_pages(cluster: Cluster, ours: Path, scheme: str) -> None:
    sh = start(cluster, ours)
    both = ",".join(f"{scheme}://{address(1)}:{port}" for port in (HTTP_PORT, 2379))
    assert skipped_checks(sh, f"--endpoints {both} --command-timeout 2s") == {}
    run_all_tools(sh)


@pytest.mark.parametrize(
    "scheme", ["http", pytest.param("https", marks=pytest.mark.cluster(tls=True))]
)
def test_reads_all_pages_without_the_gateway(cluster: Cluster, ours: Path, scheme: str) -> None:
    run_all_tools(start(cluster, ours, ENABLE_GRPC_GATEWAY="false"))


def run_all_tools(sh: Shell) -> None:
    assert skipped_checks(sh) == {}
    with sh.background("etcdctl console --port 9000") as job:
        job.wait_for("/console/#")
        (secret,) = re.findall(r"/console/#secret=(\S+)", job.output())
        member = sh("etcdctl member list").split(",")[0]
        page = f"http://127.0.0.1:9000/console/api/page/space?member={member}"
        sh.retry(f"curl -fsS -H 'X-Etcd-Console: {secret}' '{page}'", "/app/config/")
    sh.exits(0, "etcdctl space", "/app/config/")
    sh.exits(0, "etcdctl clients", address(1))
    sh.exits(0, "etcdctl top --count 1 -w table", address(1))
    writer = "while sleep 0.2; do etcdctl put /app/followed 1; done"
    with sh.background(writer), sh.background("etcdctl requests --follow") as job:
        job.wait_for("Put /app/followed")
    sh("etcdctl del --prefix /app/")
    sh.exits(0, "etcdctl requests --deleted /app/config/color", "DeleteRange /app/")
    sh.exits(0, "etcdctl requests --deleted /app/", "add --prefix")


@pytest.mark.parametrize("settings", [{}, {"ENABLE_GRPC_GATEWAY": "false"}])
def test_asks_for_the_permissions_of_the_page(
    cluster: Cluster, ours: Path, settings: dict[str, str]
) -> None:
    sh = start(cluster, ours, **settings)
    sh("etcdctl user add root:secret && etcdctl user add bob:secret && etcdctl auth enable")
    for command in ("space", "clients", "requests --slow"):
        sh.refuses(f"etcdctl {command}", "log in with --user")
        sh.refuses(f"etcdctl {command} --user bob:secret", "this needs the role root")
        sh(f"etcdctl {command} --user root:secret")
    sh.refuses("etcdctl requests --follow --user bob:secret", "this needs the role root")
    assert skipped_checks(sh, "--user root:secret") == {}


def test_gives_the_metrics_only_to_root(cluster: Cluster, ours: Path) -> None:
    """The operator may have hidden the HTTP port, on which they need no login."""
    sh = start(cluster, ours)
    sh("etcdctl user add root:secret && etcdctl user add bob:secret && etcdctl auth enable")
    sh.exits(1, "etcdctl doctor --interval 1s", "--user")
    assert "this needs the role root" in skipped_checks(sh, "--user bob:secret")["disk"]
    login = json.dumps({"name": "root", "password": "secret"})
    url = f"http://{address(1)}:{HTTP_PORT}"
    token = json.loads(sh.attempt(f"curl -s {url}/v3/auth/authenticate -d '{login}'").stdout)["token"]
    assert "disk" not in skipped_checks(sh, f"--auth-jwt-token {token}")
    # Over HTTP alone, the doctor cannot make the member write, and so cannot measure its disk.
    assert "descriptors" not in skipped_checks(sh, f"--endpoints {url} --command-timeout 2s")


def test_says_where_gos_etcd_has_its_metrics(cluster: Cluster, theirs: Path) -> None:
    assert "--listen-client-http-urls" in skipped_checks(start(cluster, theirs))["disk"]
