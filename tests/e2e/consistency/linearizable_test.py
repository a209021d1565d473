"""Go's clients use each member during faults. tests/compat/cmd/linearizable judges the history."""

from __future__ import annotations

import random
import subprocess
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

import pytest
from harness.cluster import GO_ETCD, Cluster
from harness.host import Host
from harness.network import DATA
from harness.system import eventually

pytestmark = pytest.mark.cluster(restarts=False)

CLIENTS = GO_ETCD.with_name("linearizable")
CALM_S, FAULT_S, PAUSE_S = 1, 3, 10
# Only a member that takes its own data for wrong logs these.
SIGNS_OF_REPAIR = (" is damaged", "state differs from the majority", "members differ", "repair is ")
Fault = Callable[[Cluster, Host, Host, Host], None]  # It gets the leader first.


def kill(*hosts: Host, seconds: float = FAULT_S) -> None:
    for host in hosts:
        host.crash()
    time.sleep(seconds)
    for host in hosts:
        host.start()


def pause(host: Host) -> None:
    with host.service.frozen():
        time.sleep(PAUSE_S)


def cut(cluster: Cluster, *ways: tuple[Host, Host], only: str = "") -> None:
    for source, target in ways:
        cluster.network.drop(source=source.number, target=target.number, only=only)
    time.sleep(FAULT_S)
    eventually("each cut drops a packet", lambda: all(cluster.network.dropped_packets()))
    cluster.network.heal()


FAULTS: dict[str, Fault] = {
    "leader killed": lambda _, a, b, c: kill(a),
    "leader paused": lambda _, a, b, c: pause(a),
    "leader cut off": lambda cluster, a, b, c: cut(cluster, (a, b), (b, a), (a, c), (c, a)),
    "leader unheard": lambda cluster, a, b, c: cut(cluster, (a, b), (a, c), only=DATA),
    "leader deaf": lambda cluster, a, b, c: cut(cluster, (b, a), (c, a), only=DATA),
    "leader loses one link": lambda cluster, a, b, c: cut(cluster, (a, b), (b, a)),
    "follower killed": lambda _, a, b, c: kill(b),
    "follower paused": lambda _, a, b, c: pause(b),
    "follower cut off": lambda cluster, a, b, c: cut(cluster, (b, a), (a, b), (b, c), (c, b)),
    "followers lose their link": lambda cluster, a, b, c: cut(cluster, (b, c), (c, b)),
    "all killed": lambda _, a, b, c: kill(a, b, c, seconds=0),
}


def judge(cluster: Cluster, fault: Callable[[], None], cycles: int, directory: Path) -> None:
    """A history that is not linearizable is drawn into the directory."""
    endpoints = ",".join(host.client_url for host in cluster.hosts)
    command = [str(CLIENTS), f"-endpoints={endpoints}", f"-drawing={directory}/history.html"]
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True) as clients:

        def serve() -> None:
            time.sleep(CALM_S)
            print(file=clients.stdin, flush=True)
            assert clients.stdout and clients.stdout.readline() == "served\n"

        serve()
        for _ in range(cycles):
            fault()
            for host in cluster.hosts:
                cluster.client.write(host)
            serve()
        print(clients.communicate()[0])
    assert clients.returncode == 0, "the judge rejects the history"
    cluster.wait_for_voters(len(cluster.hosts))
    for host in cluster.hosts:
        assert not any(map(host.count_lines, SIGNS_OF_REPAIR)), f"{host.name} repairs sound data"


def strike(cluster: Cluster, fault: str) -> None:
    leader = cluster.leader()
    followers = [host for host in cluster.hosts if host is not leader]
    FAULTS[fault](cluster, leader, *random.sample(followers, 2))


@pytest.mark.usefixtures("theirs")
@pytest.mark.parametrize("fault", ["leader killed", "leader paused", "leader cut off"])
def test_stays_linearizable_without_the_leader(
    cluster: Cluster, ours: Path, tmp_path: Path, fault: str
) -> None:
    cluster.bootstrap(ours, ours, ours, SNAPSHOT_COUNT="1000")
    judge(cluster, partial(strike, cluster, fault), 1, tmp_path)


@pytest.mark.usefixtures("theirs")
def test_stays_linearizable_alone(cluster: Cluster, ours: Path, tmp_path: Path) -> None:
    [host] = cluster.bootstrap(ours, SNAPSHOT_COUNT="1000")
    judge(cluster, partial(kill, host, seconds=0), 1, tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize("is_mixed", [False, True], ids=["ours", "mixed"])
@pytest.mark.parametrize("fault", FAULTS)
def test_stays_linearizable_in_each_fault(
    cluster: Cluster, ours: Path, theirs: Path, tmp_path: Path, fault: str, is_mixed: bool
) -> None:
    cluster.bootstrap(theirs if is_mixed else ours, ours, ours, SNAPSHOT_COUNT="1000")
    judge(cluster, partial(strike, cluster, fault), 2, tmp_path)
