"""Both tools read the ETCDCTL_* variables in the same way."""

from __future__ import annotations

import time
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.shell import Shell

COMMANDS = ("etcdctl get key", "etcdutl preflight", "etcdutl put-back key --at 2")


@pytest.mark.cluster(tls=True, restarts=False)
def test_takes_every_spelling_of_a_switch(cluster: Cluster, ours: Path) -> None:
    [host] = cluster.bootstrap(ours, TRUSTED_CA_FILE="", CLIENT_CERT_AUTH="false")
    sh = Shell(host)
    sh("etcdctl put key value")
    for command in COMMANDS:
        line = "env -u ETCDCTL_CACERT ETCDCTL_INSECURE_SKIP_TLS_VERIFY={} " + command
        sh(line.format("1"))
        sh.refuses(line.format("0"), "certificate")
        sh.refuses(line.format("1") + " --insecure-skip-tls-verify=false", "certificate")
        sh.refuses(line.format("perhaps"), "environment variable whose value is invalid")


@pytest.mark.cluster(restarts=False)
def test_gives_up_after_the_timeout_of_the_variable(cluster: Cluster, ours: Path) -> None:
    [host] = cluster.bootstrap(ours)
    with host.service.frozen():
        for command in COMMANDS:
            begun = time.monotonic()
            Shell(host).refuses(f"ETCDCTL_COMMAND_TIMEOUT=200ms {command}", "deadline exceeded")
            assert time.monotonic() - begun < 4
