"""Watches and observations that are open while permissions change."""

from __future__ import annotations

import json
import time
from contextlib import ExitStack, closing
from pathlib import Path

import pytest
from harness.callers import GoCaller
from harness.client import ROOT_USER, encoded
from harness.cluster import Cluster
from harness.network import address
from harness.shell import Shell
from harness.system import eventually

PROXY = "127.0.0.1:23790"
AS_ROOT = "etcdctl --user {name}:{password}".format(**ROOT_USER)


def add_reader(sh: Shell, name: str) -> None:
    sh(f"etcdctl role add {name} && etcdctl role grant-permission {name} --prefix read /app/")
    sh(f"etcdctl user add {name}:pw && etcdctl user grant-role {name} {name}")


@pytest.mark.parametrize("way", ["direct", "proxy"])
def test_ends_only_the_watch_that_has_lost_its_permission(
    cluster: Cluster, ours: Path, way: str
) -> None:
    """The tokens expire first, so the other watch would not survive a reconnection."""
    hosts = cluster.bootstrap(ours, ours, AUTH_TOKEN_TTL="3")
    sh = Shell(hosts[0])
    add_reader(sh, "leaves")
    add_reader(sh, "stays")
    cluster.client.enable_users(hosts[0])
    urls = ",".join(host.client_url for host in hosts)
    with ExitStack() as jobs:
        if way == "proxy":
            jobs.enter_context(sh.background(f"etcd grpc-proxy start --endpoints {urls}"))
            sh.retry(f"curl -fsS http://{PROXY}/health")
        watch = f"etcdctl --endpoints {PROXY if way == 'proxy' else urls} watch /app/key --rev 1"
        login = json.dumps({"name": "stays", "password": "pw"})
        answer = sh(f"curl -fsS {hosts[0].client_url}/v3/auth/authenticate -d '{login}'")
        token = json.loads(answer)["token"]
        stays = jobs.enter_context(sh.background(f"{watch} --auth-jwt-token {token}"))
        leaves = jobs.enter_context(sh.background(f"{watch} --user leaves:pw"))
        sh(f"{AS_ROOT} put /app/key first")
        for job in (stays, leaves):
            job.wait_for("first")
        time.sleep(5)
        sh.refuses(f"etcdctl get /app/key --auth-jwt-token {token}", "invalid auth token")
        sh(f"{AS_ROOT} user revoke-role leaves leaves && {AS_ROOT} put /app/key second")
        leaves.wait_for("etcdserver: permission denied")
        assert "second" not in leaves.output()
        sh(f"{AS_ROOT} put /app/key third")
        stays.wait_for("third")
        assert stays.output().split()[2::3] == ["first", "second", "third"]


def test_ends_anonymous_streams_of_the_gateway_when_auth_is_enabled(
    cluster: Cluster, ours: Path
) -> None:
    (host,) = cluster.bootstrap(ours)
    sh = Shell(host)
    sh("etcdctl put app/1 public")
    requests = {
        "watch": {"create_request": {"key": encoded("app/1"), "start_revision": 1}},
        "election/observe": {"name": encoded("app")},
    }
    with ExitStack() as stack:
        jobs = [
            stack.enter_context(
                sh.background(f"curl -sN {host.client_url}/v3/{path} -d '{json.dumps(body)}'")
            )
            for path, body in requests.items()
        ]
        for job in jobs:
            job.wait_for(encoded("public"))
        cluster.client.enable_users(host)
        for job in jobs:
            job.wait_for("etcdserver: server stopped")
            job.status()


@pytest.mark.parametrize(
    ("program", "way"), [("ours", "direct"), ("ours", "proxy"), ("theirs", "direct")]
)
def test_gos_client_with_credentials_continues_when_auth_is_enabled(
    cluster: Cluster, theirs: Path, request: pytest.FixtureRequest, program: str, way: str
) -> None:
    hosts = cluster.bootstrap(*[request.getfixturevalue(program)] * 3)
    urls = [host.client_url for host in hosts]
    with ExitStack() as stack:
        if way == "proxy":
            sh, proxy = Shell(hosts[0]), f"{address(1)}:23790"
            start = f"etcd grpc-proxy start --listen-addr {proxy} --endpoints {','.join(urls)}"
            stack.enter_context(sh.background(start))
            sh.retry(f"curl -fsS http://{proxy}/health")
            urls = [f"http://{proxy}"]
        caller = stack.enter_context(closing(GoCaller(cluster, urls, "key", logs_in=True)))
        eventually("the watch has events", lambda: len(caller.of_kind("event")) > 10)
        cluster.client.enable_users(hosts[0])
        enabled_s = time.time()
        eventually("the client continues", lambda: len(caller.calls(enabled_s)) > 100)
        caller.stop_calling()
        caller.wait_until_idle()
        assert caller.failures(enabled_s) == []
        assert caller.stream_faults() == []
