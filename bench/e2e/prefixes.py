"""The group `prefixes` of bench/e2e/run: how fast etcd++ tells what fills its db.

The server gets --keys keys under the prefixes of a hundred resources of Kubernetes. Then a client
asks /debug/space and /metrics again and again on one connection. Go's etcd has no such figures.
"""

from __future__ import annotations

import argparse
import http.client
import json
import pathlib
import re
import statistics
import subprocess
import time
from typing import Any

# A fifth of the keys is below each of these, and their values are the largest.
LARGEST = {"/registry/pods/": 300, "/registry/events/": 200, "/registry/configmaps/": 100}
OTHERS = [f"/registry/resource-{number}/" for number in range(97)]
REQUESTS = 500


def prefixes_group(server: Any, options: argparse.Namespace) -> dict[str, float]:
    if server.binary != str(options.ours):
        return {}
    _, empty_us = timed_get(server, "/metrics")
    fill(server, options.keys)
    page, page_us = timed_get(server, "/debug/space")
    metrics, metrics_us = timed_get(server, "/metrics")
    sizes = re.findall(r'^etcdpp_prefix_bytes\{prefix="(/.*)"\} (.*)$', metrics, re.MULTILINE)
    in_metrics = [prefix for prefix, _ in sorted(sizes, key=lambda one: -float(one[1]))]
    on_page = [line.split()[-1] for line in page.splitlines()[1:]]
    if not on_page[:3] == in_metrics[:3] == list(LARGEST):
        raise SystemExit(f"the largest prefixes are not {on_page[:3]} or {in_metrics[:3]}")
    return {
        "/debug/space, us": page_us,
        "/metrics, all of them, us": metrics_us,
        "/metrics of an empty db, us": empty_us,
    }


def fill(server: Any, keys: int) -> None:
    etcdctl = pathlib.Path(server.binary).with_name("etcdctl")
    lines = (json.dumps(kubernetes_object(number)) + "\n" for number in range(keys))
    subprocess.run(
        [etcdctl, f"--endpoints={server.endpoint}", "import"],
        input="".join(lines).encode(),
        stdout=subprocess.DEVNULL,
        check=True,
    )


def kubernetes_object(number: int) -> dict[str, str]:
    fifth = number % 5
    prefix = list(LARGEST)[fifth] if fifth < len(LARGEST) else OTHERS[number % len(OTHERS)]
    key = f"{prefix}namespace-{number % 501}/object-{number}"
    return {"key": key, "value": "v" * LARGEST.get(prefix, 50)}


def timed_get(server: Any, path: str) -> tuple[str, float]:
    """The page, and the median of the microseconds from a request to the end of its answer."""
    connection = http.client.HTTPConnection(server.endpoint, timeout=10)
    times = []
    for _ in range(REQUESTS):
        began = time.perf_counter()
        connection.request("GET", path)
        page = connection.getresponse().read()
        times.append((time.perf_counter() - began) * 1e6)
    connection.close()
    return page.decode(), statistics.median(times)
