"""What may happen to one member of three while the others stay sound, or to the quorum."""

from __future__ import annotations

import itertools
import signal
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from pathlib import Path

from harness.client import ROOT_USER, encoded
from harness.cluster import GO_ETCD, Cluster
from harness.disk import LoopDisk
from harness.host import Host, initial_cluster
from harness.network import PEER_PORT
from harness.system import eventually, run

SNAPSHOT_MB = 20
FULL_DISK_MIB = 200
LOGIN = "{name}:{password}".format(**ROOT_USER)


@dataclass(frozen=True)
class Stage:
    cluster: Cluster
    troubled: Host
    sound: list[Host]

    def enable_users(self) -> None:
        self.cluster.client.enable_users(self.sound[0])
        self.sound[0].variables["ETCDCTL_USER"] = LOGIN


@dataclass(frozen=True)
class Trouble:
    name: str
    happen: Callable[[Stage], AbstractContextManager[None]]  # It lasts as long as the context.
    hits_leader: bool = False
    lasts_s: int = 20

    def __str__(self) -> str:
        return self.name

    def set_up(self, cluster: Cluster, program: Path) -> Stage:
        disk = None
        if self.happen is fill_disk:
            disk = cluster.new_disk(size_mib=FULL_DISK_MIB)
        elif self.happen is hang_disk:
            disk = LoopDisk(cluster.work / "loop")
        hosts = [cluster.new_host(program, one) for one in (disk, None, None)]
        if self.happen is send_snapshot:
            for host in hosts:
                host.configure(SNAPSHOT_COUNT="100", SNAPSHOT_CATCHUP_ENTRIES="50")
        cluster.bootstrap_on(hosts)
        cluster.make_leader(hosts[0 if self.hits_leader else 1])
        stage = Stage(cluster, hosts[0], hosts[1:])
        if self.happen is send_snapshot:
            write_megabytes(stage, SNAPSHOT_MB)
        return stage


def write_megabytes(stage: Stage, count: int) -> None:
    for number in range(count):
        put = {"key": encoded(f"large{number}"), "value": encoded("x" * 1_000_000)}
        stage.cluster.client.call(stage.sound[0], "kv/put", put)


@contextmanager
def restart_each(stage: Stage) -> Iterator[None]:
    for host in stage.cluster.hosts:
        host.stop()
        host.start()
        stage.cluster.client.revision(host)
        time.sleep(2)  # The clients connect again.
    yield


@contextmanager
def kill(stage: Stage) -> Iterator[None]:
    stage.troubled.crash()
    yield
    stage.troubled.start()


@contextmanager
def pause(stage: Stage) -> Iterator[None]:
    stage.troubled.service.send(signal.SIGSTOP)
    yield
    stage.troubled.service.send(signal.SIGCONT)


@contextmanager
def lose_host(stage: Stage) -> Iterator[None]:
    """The host sends nothing, not even the end of its connections."""
    chain = "chain out { type filter hook output priority 0; policy drop; }"
    run(*stage.troubled.command("nft", f"table ip lost {{ {chain}; }}"))
    stage.troubled.crash()
    yield
    run(*stage.troubled.command("nft", "delete table ip lost"))
    stage.troubled.start()


@contextmanager
def cut_off(stage: Stage) -> Iterator[None]:
    for other in stage.sound:
        stage.cluster.network.block_between(stage.troubled.number, other.number)
    yield
    stage.cluster.network.heal()


@contextmanager
def cut_all(stage: Stage) -> Iterator[None]:
    for source, target in itertools.permutations(stage.cluster.hosts, 2):
        stage.cluster.network.block(source=source.number, target=target.number)
    yield
    stage.cluster.network.heal()


@contextmanager
def kill_others(stage: Stage) -> Iterator[None]:
    for host in stage.sound:
        host.crash()
    yield
    for host in stage.sound:
        host.start()


@contextmanager
def fill_disk(stage: Stage) -> Iterator[None]:
    """Another program takes all free space, and also what the member gives back."""
    for _ in range(24):
        stage.troubled.disk.fill()
        write_megabytes(stage, 1)
    yield
    stage.troubled.disk.free()


@contextmanager
def fence(stage: Stage) -> Iterator[None]:
    """An operator restores a snapshot on this host alone."""
    host, file = stage.troubled, stage.cluster.work / "old.db"
    tools = stage.sound[0].variables | {"ETCDCTL_ENDPOINTS": stage.sound[0].client_url}
    host.run("etcdctl", "snapshot", "save", file, **tools)
    host.stop()
    host.disk.wipe()
    members = initial_cluster("http", (one.number for one in stage.cluster.hosts))
    flags = ["--name", host.name, "--initial-advertise-peer-urls", host.peer_url]
    flags += ["--initial-cluster", members, "--data-dir", str(host.data_dir)]
    flags += ["--bump-revision=1000000", "--mark-compacted"]
    host.run("etcdutl", "snapshot", "restore", file, *flags)
    stage.cluster.make_leader(stage.sound[1])  # Under the old leader, the member would exit.
    host.start()
    if host.program != GO_ETCD:
        host.wait_for_line("member is fenced")
    yield


@contextmanager
def hang_disk(stage: Stage) -> Iterator[None]:
    assert isinstance(stage.troubled.disk, LoopDisk)
    with stage.troubled.disk.frozen():
        yield


@contextmanager
def send_snapshot(stage: Stage) -> Iterator[None]:
    """After a short cut, the member needs a snapshot, which takes 40 s."""
    device = f"dev host{stage.troubled.number}"
    limit = f"""qdisc add {device} root handle 1: htb
        class add {device} parent 1: classid 1:3 htb rate 4mbit quantum 1500
        filter add {device} parent 1: u32 match ip dport {PEER_PORT} 0xffff flowid 1:3\n"""
    run("tc", "-batch", "-", stdin=limit)
    with cut_off(stage):
        stage.cluster.client.write_many(stage.sound[0], 300)
        time.sleep(6)  # The leader gives up its connections, with the entries in them.
    eventually("a snapshot", lambda: stage.troubled.count_lines("receiving database snapshot"))
    yield
    run("tc", "qdisc", "del", *device.split(), "root")


TROUBLES = (
    Trouble("rolling restart", restart_each, hits_leader=True),
    Trouble("leader killed", kill, hits_leader=True),
    Trouble("leader paused", pause, hits_leader=True),
    Trouble("leader's host lost", lose_host, hits_leader=True),
    Trouble("follower cut off", cut_off),
    Trouble("follower full", fill_disk),
    Trouble("follower fenced", fence),
    Trouble("follower's disk hangs", hang_disk),
    Trouble("follower gets a snapshot", send_snapshot),
)
LOST_QUORUMS = tuple(
    Trouble(f"{name} for {lasts_s} s", happen, lasts_s=lasts_s)
    for lasts_s in (210, 10)
    for name, happen in (("all links cut", cut_all), ("two members killed", kill_others))
)
