"""Two clusters and a Prometheus that scrapes them. The caller provides a network namespace."""

from __future__ import annotations

import json
import math
import subprocess
import time
import urllib.parse
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any, Self, TypeVar

MEMBERS = ("127.0.0.1", "127.0.0.2", "127.0.0.3")  # These are in the namespace "prod".
OTHER_CLUSTER = "127.0.0.9"  # This single member is in the namespace "test".
PROMETHEUS = "127.0.0.1:9090"
TIMEOUT_SECONDS = 90

T = TypeVar("T")


def wait_until(description: str, attempt: Callable[..., T], *arguments: Any) -> T:
    """Returns the first result that is true. A server that does not answer yet is retried."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while time.monotonic() < deadline:
        try:
            if result := attempt(*arguments):
                return result
        except OSError:
            pass
        time.sleep(0.2)
    raise SystemExit(f"FAILED: {description}")


class ScrapedClusters:
    """The members have TLS and an archive, so that they have the metrics of both."""

    def __init__(self, folder: Path, rules: Path) -> None:
        self.folder = folder
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        self.members = {host: self._start_member(host, MEMBERS) for host in MEMBERS}
        self.members[OTHER_CLUSTER] = self._start_member(OTHER_CLUSTER, (OTHER_CLUSTER,))
        self._write_targets()
        discovery = {"files": ["targets.json"], "refresh_interval": "1s"}
        settings = {
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": [str(rules)],
            "scrape_configs": [{"job_name": "etcd", "file_sd_configs": [discovery]}],
        }
        (folder / "prometheus.yml").write_text(json.dumps(settings))
        flags = ["--config.file=prometheus.yml", "--storage.tsdb.path=series"]
        self.prometheus = self._start("prometheus", f"--web.listen-address={PROMETHEUS}", *flags)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for process in (self.prometheus, *self.members.values()):
            process.kill()
            process.wait()

    def query(self, query: str) -> list[dict[str, str]]:
        """The labels of the series whose value is a number."""
        body = urllib.parse.urlencode({"query": query}).encode()
        with urllib.request.urlopen(f"http://{PROMETHEUS}/api/v1/query", body) as response:
            results = json.load(response)["data"]["result"]
        return [one["metric"] for one in results if math.isfinite(float(one["value"][1]))]

    def send_requests(self) -> None:
        """Rates need a sample from before the requests, and some series begin with a request."""
        wait_until("all members lead or follow", self.query, "sum(etcd_server_has_leader) == 4")
        for count in (1, 2):
            wait_until("a put succeeds", self._etcdctl, "put", "/registry/pods/a", "value")
            self._etcdctl("get", "/registry/pods/a", "--rev=1000")  # This call fails.
            failed = f'grpc_server_handled_total{{grpc_code="OutOfRange"}} >= {count}'
            wait_until("the requests are scraped", self.query, failed)

    def set_alarm(self, action: str, alarm: str) -> None:
        request = json.dumps({"action": action, "alarm": alarm, "memberID": 1})
        url = f"https://{MEMBERS[0]}:2379/v3/maintenance/alarm"
        curl = ["curl", "--fail", "--silent", "--insecure", "--data", request, url]
        wait_until(f"{action} {alarm}", _succeeds, curl)

    def vanish(self, host: str) -> None:
        """Like a pod that becomes Pending, the member stops and is not a target any more."""
        member = self.members.pop(host)
        self._write_targets()
        member.kill()
        member.wait()

    def _etcdctl(self, *words: str) -> bool:
        flags = [f"--endpoints=https://{MEMBERS[0]}:2379", "--insecure-skip-tls-verify"]
        return _succeeds(["etcdctl", *flags, *words])

    def _write_targets(self) -> None:
        groups = [
            {
                "targets": [f"{host}:2381"],
                "labels": {"namespace": "prod" if host in MEMBERS else "test"},
            }
            for host in self.members
        ]
        (self.folder / "targets.new").write_text(json.dumps(groups))
        (self.folder / "targets.new").replace(self.folder / "targets.json")

    def _start_member(self, host: str, cluster: tuple[str, ...]) -> subprocess.Popen[bytes]:
        return self._start(
            "etcd",
            f"--name={host}",
            f"--initial-cluster={','.join(f'{one}=http://{one}:2380' for one in cluster)}",
            f"--listen-peer-urls=http://{host}:2380",
            f"--initial-advertise-peer-urls=http://{host}:2380",
            f"--listen-client-urls=https://{host}:2379",
            f"--advertise-client-urls=https://{host}:2379",
            f"--listen-metrics-urls=http://{host}:2381",
            f"--archive-to={self.folder}/archive-{cluster[0]}",
            "--auto-tls",
        )

    def _start(self, *command: str) -> subprocess.Popen[bytes]:
        return subprocess.Popen(command, cwd=self.folder, stderr=subprocess.DEVNULL)


def _succeeds(command: list[str]) -> bool:
    return subprocess.run(command, check=False, capture_output=True).returncode == 0
