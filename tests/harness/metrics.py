"""Reads the pages of a member's metrics port."""

from __future__ import annotations

import http.client
import re

from harness.client import request
from harness.host import Host
from harness.network import METRICS_PORT, address
from harness.system import eventually

DIFFERS = 'etcdpp_condition{condition="differs"}'


def monitor_page(host: Host, path: str) -> tuple[int, str]:
    """Returns the status and the text."""
    connection = http.client.HTTPConnection(address(host.number), METRICS_PORT, timeout=20)
    return request(connection, path)


def metrics_of(host: Host) -> dict[str, float]:
    """A key is a series as the page spells it: `name{label="value"}`."""
    samples = re.findall(r"(?m)^(\w.*) (\S+)$", monitor_page(host, "/metrics")[1])
    return {series: float(value) for series, value in samples}


def wait_for_metric(host: Host, series: str, value: float) -> None:
    eventually(f"{host.name} has {series} {value}", lambda: metrics_of(host).get(series) == value)
