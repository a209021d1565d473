"""Hosts that run with the files of `etcdutl init`."""

from __future__ import annotations

from pathlib import Path

from harness.cluster import Cluster
from harness.host import Host
from harness.network import address
from harness.shell import Shell


def copy_files(folder: Path, target: Path) -> None:
    """As install.sh does, it replaces each file at once."""
    target.mkdir(exist_ok=True)
    for file in folder.iterdir():
        file.copy(target / "new").replace(target / file.name)


class Site:
    """Hosts with the files of `etcdutl init`. The first is also the operator's machine."""

    def __init__(self, cluster: Cluster, *programs: Path, flags: str = "") -> None:
        self.hosts = [cluster.new_host(program) for program in programs]
        self.sh = Shell(self.hosts[0])
        self.directory = self.hosts[0].root / "cluster"
        members = " ".join(f"{host.name}={address(host.number)}" for host in self.hosts)
        self.sh(f"etcdutl init cluster {members} {flags}")
        for host in self.hosts:
            self.install(host)
            for name in ("etcd.default", "etcdctl.env"):
                text = (host.root / "etc" / name).read_text().replace("\n\n", "\n")
                (host.root / name).write_text(text.replace("/etc/etcd", str(host.root / "etc")))
            host.configure(DATA_DIR=str(host.data_dir))
            host.client_url = host.settings()["ADVERTISE_CLIENT_URLS"]
            host.peer_url = host.settings()["INITIAL_ADVERTISE_PEER_URLS"]
            words = (host.root / "etcdctl.env").read_text().split()
            host.variables |= dict(word.split("=") for word in words if word != "export")

    def install(self, *hosts: Host) -> None:
        for host in hosts:
            copy_files(self.directory / host.name, host.root / "etc")

    def bootstrap(self) -> None:
        for host in self.hosts:
            host.configure(INITIAL_CLUSTER_STATE="new")
            host.start()
            host.configure(INITIAL_CLUSTER_STATE="existing")
        self.sh.retry("etcdctl endpoint health && etcdctl put greeting hello")

    def restart_in_turn(self) -> None:
        for host in self.hosts:
            host.stop()
            host.start()
            self.sh.retry("etcdctl endpoint health")


def as_client(folder: str, name: str = "app") -> str:
    files = f"ETCDCTL_CERT={folder}/{name}.crt ETCDCTL_KEY={folder}/{name}.key"
    return f"ETCDCTL_CACERT={folder}/ca.crt {files}"
