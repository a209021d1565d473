"""Measures how long each fault stops two members with a witness. m1 leads."""

from __future__ import annotations

import signal
import time
from pathlib import Path

from harness.cluster import Cluster
from harness.system import eventually
from harness.witness import Directory, are_paired, use_witness

from e2e.links import cuts

WATCHED_S = 20
# A paused member stands for a machine that has lost power: it refuses no connection.
LOSSES = {
    "the leader is killed": (0, signal.SIGKILL),
    "the follower is killed": (1, signal.SIGKILL),
    "the leader is paused": (0, signal.SIGSTOP),
    "the follower is paused": (1, signal.SIGSTOP),
}
CUTS = {f"links of the leader: {kind}": kind for kind in cuts.KINDS}
FAULTS = [*LOSSES, *CUTS]


def measure(cluster: Cluster, program: Path, fault: str) -> str:
    cluster.restarts = False
    hosts, storage = (
        [cluster.new_host(program) for _ in range(2)],
        Directory(cluster.work / "witness"),
    )
    for host in hosts:
        use_witness(host, storage.location)
    cluster.bootstrap_on(hosts)
    probes = cuts.prepare(cluster)
    eventually("the members are paired", lambda: are_paired(*hosts))

    def wait() -> None:
        if fault in LOSSES:
            index, how = LOSSES[fault]
            hosts[index].service.send(how)
        time.sleep(WATCHED_S)

    outcomes = probes.run(cuts.Fault(1, (CUTS.get(fault, "nothing"), "nothing")), wait)
    times = [[since or float("inf") for since in one.works_from.values()] for one in outcomes]
    best = min((0, 1), key=lambda index: max(times[index]))
    shown = " / ".join(f"{seconds:.1f}".replace("inf", "never") for seconds in times[best])
    return f"{shown} | {hosts[best].name} | {outcomes[1 - best]}"
