"""The alert rules and the dashboard in packaging/monitoring, with promtool and with Prometheus.

Both programs are taken from build/prometheus, where `./dev test ci` unpacks them, or from $PATH.
"""

from __future__ import annotations

import http.client
import json
import math
import os
import re
import shutil
import signal
import subprocess
import urllib.parse
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest
import yaml  # type: ignore[import-untyped]
from harness import members
from harness.client import request
from harness.cluster import Cluster
from harness.disk import mount_tmpfs
from harness.host import Host, peer_url
from harness.network import METRICS_PORT, address
from harness.shell import Shell, background
from harness.system import NoAnswer, eventually, within

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
SEARCH_PATH = f"{ROOT}/build/prometheus/usr/bin:{os.environ['PATH']}"
PROMETHEUS = shutil.which("prometheus", path=SEARCH_PATH) or ""
PROMTOOL = shutil.which("promtool", path=SEARCH_PATH) or ""
ALERTS = ROOT / "packaging/monitoring/alerts.yaml"
DASHBOARD = ROOT / "packaging/monitoring/dashboard.json"
RULES = yaml.safe_load(ALERTS.read_text())["groups"][0]["rules"]
# A server has these only with signed tokens, --replica or --witness, or once an alarm was raised.
NOT_AT_THE_START = {
    "etcdpp_auth_key_reload_failures_total",
    "etcdpp_replica_lag_seconds",
    "etcdpp_witness_problem",
    "etcdpp_witness_since_time_seconds",
    "etcdpp_witness_state",
    "etcd_debugging_server_alarms",
}
# The test machine may be overloaded. The last alert is pending until an archive's first check.
IGNORED = "EtcdSlowDisk|EtcdManyLeaderChanges|EtcdFailedProposals|EtcdArchiveNotChecked"
TIMEOUT_S = 90

pytestmark = [
    pytest.mark.skipif(not (PROMETHEUS and PROMTOOL), reason="needs prometheus and promtool"),
    pytest.mark.cluster(auto_tls=True, restarts=False),
]


def test_passes_the_cases_of_each_alert() -> None:
    files = sorted(HERE.glob("*_test.yaml"))
    tested = {
        (check["alertname"], bool(check["exp_alerts"]))
        for file in files
        for case in yaml.safe_load(file.read_text())["tests"]
        for check in case["alert_rule_test"]
    }
    assert tested == {(rule["alert"], fires) for rule in RULES for fires in (True, False)}
    subprocess.run([PROMTOOL, "test", "rules", *files], check=True)


def test_agrees_with_the_manual(tmp_path: Path) -> None:
    """The manual must list each alert, and its prometheus.yml must load the rules."""
    page = (ROOT / "docs/operate/monitoring.md").read_text()
    assert set(re.findall(r"`(Etcd\w+)`", page)) == {rule["alert"] for rule in RULES}
    (settings,) = re.findall(r"prometheus.yml\n(.*?)```", page, re.DOTALL)
    shutil.copy(ALERTS, tmp_path)
    (tmp_path / "prometheus.yml").write_text(settings)
    subprocess.run([PROMTOOL, "check", "config", "prometheus.yml"], check=True, cwd=tmp_path)


def query(expression: str) -> list[dict[str, str]]:
    """The labels of the series whose value is a number."""
    connection = http.client.HTTPConnection("127.0.0.1", 9090, timeout=TIMEOUT_S)
    status, text = request(connection, f"/api/v1/query?query={urllib.parse.quote_plus(expression)}")
    if status != 200:
        raise NoAnswer(text)
    results = json.loads(text)["data"]["result"]
    return [one["metric"] for one in results if math.isfinite(float(one["value"][1]))]


def wait_for_data(expression: str) -> None:
    eventually(expression, partial(query, expression), TIMEOUT_S)


def instance(host: Host) -> str:
    return f"{address(host.number)}:{METRICS_PORT}"


def scrape(cluster: Cluster, **namespaces: list[Host]) -> None:
    groups = [
        {"targets": [instance(host) for host in hosts], "labels": {"namespace": namespace}}
        for namespace, hosts in namespaces.items()
    ]
    (cluster.work / "targets.new").write_text(json.dumps(groups))
    (cluster.work / "targets.new").replace(cluster.work / "targets.json")


@pytest.fixture
def prometheus(cluster: Cluster) -> Iterator[None]:
    """It runs on the router, and has one job without targets."""
    mount_tmpfs(cluster.work)
    discovery = {"files": ["targets.json"], "refresh_interval": "1s"}
    settings = {
        "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
        "rule_files": [str(ALERTS)],
        "scrape_configs": [{"job_name": "etcd", "file_sd_configs": [discovery]}],
    }
    (cluster.work / "prometheus.yml").write_text(json.dumps(settings))
    flags = ["--config.file=prometheus.yml", "--storage.tsdb.path=series"]
    with background([PROMETHEUS, "--web.listen-address=127.0.0.1:9090", *flags], cluster.work):
        yield


def start_cluster(cluster: Cluster, program: Path, size: int) -> list[Host]:
    """The members have TLS for clients and an archive, so that they have the metrics of both."""
    hosts = [cluster.new_host(program) for _ in range(size)]
    for host in hosts:
        url = host.peer_url = peer_url("http", host.number)
        host.configure(LISTEN_PEER_URLS=url, INITIAL_ADVERTISE_PEER_URLS=url, PEER_AUTO_TLS=None)
    members.plan(*hosts, ARCHIVE_TO=str(hosts[0].root / "archive"))
    for host in hosts:
        host.start()
    return hosts


@pytest.mark.usefixtures("prometheus")
def test_monitors_two_clusters_of_one_job(cluster: Cluster, ours: Path) -> None:
    prod, test = start_cluster(cluster, ours, size=3), start_cluster(cluster, ours, size=1)
    scrape(cluster, prod=prod, test=test)
    send_requests(Shell(prod[0]))
    check_metric_names()
    again = "etcdctl put /registry/pods/a value && etcdctl get /registry/pods/a --rev=100000"
    with Shell(prod[0]).background(f"while sleep 10; do {again} || true; done"):
        check_dashboard(stranger=test[0])  # Its rates forget a request after a minute.

    expect_alerts()
    alarm = {"alarm": "CORRUPT", "memberID": 1}
    cluster.client.call(prod[0], "maintenance/alarm", {"action": "ACTIVATE", **alarm})
    expect_alerts(EtcdCorrupt="prod")  # No client has met the alarm.
    cluster.client.call(prod[0], "maintenance/alarm", {"action": "DEACTIVATE", **alarm})
    expect_alerts()

    # Like a pod that becomes Pending, a member stops and is not a target any more.
    scrape(cluster, prod=prod[:2], test=test)
    prod[2].crash()
    expect_alerts(EtcdMemberMissing="prod")
    scrape(cluster, prod=prod[:2])
    test[0].crash()
    expect_alerts(EtcdMemberMissing="prod", EtcdClusterMissing="test")


@pytest.mark.usefixtures("prometheus")
@pytest.mark.cluster(restarts=False)
@pytest.mark.parametrize("fault", ["paused", "killed", "cut off"])
def test_agrees_with_the_doctor_and_both_consoles(cluster: Cluster, ours: Path, fault: str) -> None:
    """The victim leads, and is the first endpoint."""
    victim, *others = hosts = [cluster.new_host(ours) for _ in range(3)]
    cluster.bootstrap_on(hosts, CONSOLE="on")
    cluster.make_leader(victim)
    scrape(cluster, prod=hosts)
    sh = Shell(others[0])
    sh.host.variables["ETCDCTL_ENDPOINTS"] = ",".join(host.client_url for host in hosts)

    def problems(line: str) -> list[str]:
        outcome = sh.attempt(line)
        if not outcome.stdout.startswith("{"):
            raise NoAnswer(str(outcome))
        findings = json.loads(outcome.stdout)["findings"]
        return [one["text"] for one in findings if one["severity"] == "problem"]

    def blames(line: str, names: set[str]) -> bool:
        return {text.split()[0] for text in problems(line)} == names

    def alerted() -> set[str]:
        alerts = query(f'ALERTS{{alertname!~"{IGNORED}|EtcdMembersDisconnected"}}')
        names = {instance(host): host.name for host in hosts}
        return {names.get(one.get("instance", ""), one["alertname"]) for one in alerts}

    with sh.background("etcdctl console --port 9000") as job:
        job.wait_for("/console/#")
        (secret,) = re.findall(r"/console/#secret=(\S+)", job.output())
        read = f"curl -s -H 'X-Etcd-Console: {secret}' {{}}/console/api/doctor".format
        judges = ["etcdctl doctor -w json", read("http://127.0.0.1:9000")]
        judges += [read(host.client_url) for host in others]

        def expect(names: set[str], lines: list[str]) -> None:
            for line in lines:
                eventually(f"{line} blames {names}", partial(blames, line, names))
            eventually(f"the alerts blame {names}", lambda: alerted() == names, TIMEOUT_S)

        wait_for_data("sum(etcd_server_has_leader) == 3")
        expect(set(), judges)
        if fault == "cut off":
            for other in others:
                cluster.network.block_between(victim.number, other.number)
            judges.append(read(victim.client_url))
        else:
            victim.service.send(signal.SIGSTOP if fault == "paused" else signal.SIGKILL)
        expect({victim.name}, judges)


def send_requests(sh: Shell) -> None:
    """Rates need a sample from before the requests, and some series begin with a request."""
    wait_for_data("sum(etcd_server_has_leader) == 4")
    for count in (1, 2):
        sh.retry("etcdctl put /registry/pods/a value")
        sh.attempt("etcdctl get /registry/pods/a --rev=1000")  # This call fails.
        wait_for_data(f'grpc_server_handled_total{{grpc_code="OutOfRange"}} >= {count}')


def check_metric_names() -> None:
    """promtool's cases invent their series, so they would not notice a metric that is gone."""
    expressions = " ".join(rule["expr"] for rule in RULES)
    names = set(re.findall(r"\b(?:etcd|etcdpp|grpc_server|process)_\w+", expressions))
    for name in sorted(names - NOT_AT_THE_START):
        wait_for_data(f"count({name})")  # The value itself may be infinite.


def check_dashboard(stranger: Host) -> None:
    """Each query must return data, and only that of the chosen cluster."""
    for panel in json.loads(DASHBOARD.read_text())["panels"]:
        for target in panel.get("targets", []):
            expression = target["expr"].replace("$__rate_interval", "1m").replace("$job", "etcd")
            wait_for_data(expression.replace("$namespace", "prod"))
            legend = set(re.findall(r"{{(\w+)}}", target["legendFormat"]))
            for labels in query(expression.replace("$namespace", "prod")):
                assert legend <= labels.keys(), panel["title"]
                assert labels.get("instance") != instance(stranger), panel["title"]
            assert not query(expression.replace("$namespace", "absent")), panel["title"]


def expect_alerts(**namespaces: str) -> None:
    """An alert that is pending counts: promtool's cases cover the time until it fires."""

    def active() -> set[tuple[str, str]]:
        alerts = query(f'ALERTS{{alertname!~"{IGNORED}"}}')
        return {(one["alertname"], one["namespace"]) for one in alerts}

    wanted = set(namespaces.items())
    assert within(TIMEOUT_S, lambda: active() == wanted), f"wanted {wanted}, found {active()}"
