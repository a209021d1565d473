"""Puts the network, the hosts and the client of one scene together, and removes them again."""

from __future__ import annotations

import itertools
import ssl
from pathlib import Path

from harness.certificates import ALL_HOSTS, Identity, make_certificate
from harness.client import Client, Json, missing
from harness.disk import Disk
from harness.host import Host, initial_cluster
from harness.network import Network
from harness.system import eventually, run

GO_ETCD = Path(__file__).resolve().parents[2] / "build/reference/etcd"
BBOLT = GO_ETCD.with_name("bbolt")


class Cluster:
    """`settings` holds the variables that each new host gets, without the prefix ETCD_.

    With `auto_tls` instead of `tls`, the members make their own certificates.
    """

    def __init__(
        self, work: Path, *, tls: bool = False, auto_tls: bool = False, restarts: bool = True
    ) -> None:
        self.work, self.restarts = work, restarts
        self.scheme = "https" if tls or auto_tls else "http"
        self.certificate, self.key = work / "tls.crt", work / "tls.key"
        self.settings = {"BCRYPT_COST": "4"}
        self.hosts: list[Host] = []
        self.disk_kind = "tmpfs"  # Or "btrfs", for the disks that have a size.
        self.disk_numbers = itertools.count(1)
        self.network = Network()
        self.client = Client(self.set_up_tls() if tls else None)
        if auto_tls:
            self.settings.update(AUTO_TLS="true", PEER_AUTO_TLS="true")
            self.client.tls = ssl.create_default_context()
            self.client.tls.check_hostname, self.client.tls.verify_mode = False, ssl.CERT_NONE

    def set_up_tls(self) -> ssl.SSLContext:
        """One self-signed certificate serves both ports of all hosts."""
        make_certificate(Identity(self.certificate, self.key), "/O=test", ALL_HOSTS)
        for port in ("", "PEER_"):
            self.settings[f"{port}CERT_FILE"] = str(self.certificate)
            self.settings[f"{port}KEY_FILE"] = str(self.key)
        self.settings["PEER_TRUSTED_CA_FILE"] = str(self.certificate)
        self.settings["PEER_CLIENT_CERT_AUTH"] = "true"
        return ssl.create_default_context(cafile=self.certificate)

    def new_disk(self, *, has_wal_dir: bool = False, size_mib: int = 0) -> Disk:
        root = self.work / f"disk{next(self.disk_numbers)}"
        return Disk(root, has_wal_dir=has_wal_dir, size_mib=size_mib, kind=self.disk_kind)

    def copy_disk(self, disk: Disk) -> Disk:
        copy = self.new_disk(has_wal_dir=disk.has_wal_dir, size_mib=disk.size_mib)
        copy.copy_from(disk)
        return copy

    def new_host(self, program: Path, disk: Disk | None = None) -> Host:
        """The host's service is not started yet."""
        number = len(self.hosts) + 1
        root, disk = self.work / f"m{number}", disk or self.new_disk()
        host = Host(root, number, program, disk, scheme=self.scheme, restarts=self.restarts)
        self.hosts.append(host)
        self.network.connect(number, host.namespace)
        host.configure(**self.settings)
        if "AUTO_TLS" in self.settings:
            host.variables["ETCDCTL_INSECURE_SKIP_TLS_VERIFY"] = "true"
        elif self.scheme == "https":
            host.variables["ETCDCTL_CACERT"] = str(self.certificate)
        return host

    def bootstrap(self, *programs: Path, **settings: str) -> list[Host]:
        """Starts one cluster on new hosts, and waits until each serves. It writes no key."""
        return self.bootstrap_on([self.new_host(program) for program in programs], **settings)

    def bootstrap_on(self, hosts: list[Host], **settings: str) -> list[Host]:
        """Does the same on stopped hosts that the scene has prepared."""
        members = initial_cluster(self.scheme, (host.number for host in hosts))
        for host in hosts:
            host.configure(INITIAL_CLUSTER=members, **settings)
            host.start()
        for host in hosts:
            self.client.call(host, "kv/range", {"key": "eA=="})
        return hosts

    def member_id(self, host: Host) -> str:
        return str(self.client.call(host, "maintenance/status")["header"]["member_id"])

    def members(self, host: Host) -> list[Json]:
        """The member list, by a linearizable read."""
        answer = self.client.call(host, "cluster/member/list", {"linearizable": True})
        return list(answer["members"])

    def add_member(self, host: Host, new: Host, *, is_learner: bool = False) -> str:
        """Asks `host` to add the peer URL of `new`, and returns the new member's id."""
        request = {"peerURLs": [new.peer_url], "isLearner": is_learner}
        self.client.call(host, "cluster/member/add", request, done="Peer URLs already exists")
        listed = self.client.call(host, "cluster/member/list")["members"]
        return next(str(one["ID"]) for one in listed if new.peer_url in one["peerURLs"])

    def remove_member(self, host: Host, member_id: str) -> None:
        self.client.call(host, "cluster/member/remove", {"ID": member_id}, done="member not found")

    def wait_for_voters(self, count: int) -> None:
        """The first `count` hosts are the voters, have every acknowledged write, and one hash."""
        hosts, call = self.hosts[:count], self.client.call

        def is_whole() -> bool:
            ids = {self.member_id(host) for host in hosts}
            listed = self.members(hosts[0])
            if ids != {one["ID"] for one in listed} or any("isLearner" in one for one in listed):
                return False
            acknowledged = self.client.acknowledged.copy()
            at = {"revision": self.client.revision(hosts[0])}
            for host in hosts:
                assert not missing(acknowledged, self.client.read(host)), f"{host.name} lost data"
            hashes = {call(host, "maintenance/hashkv", at)["hash"] for host in hosts}
            assert len(hashes) == 1, "the members differ"
            return True

        eventually(f"{count} voters", is_whole)

    def leader(self) -> Host:
        """Waits until all running members follow one of them."""
        running = {self.member_id(host): host for host in self.hosts if host.service.is_running()}
        named: set[str] = set()

        def agree() -> bool:
            statuses = [self.client.call(host, "maintenance/status") for host in running.values()]
            named.clear()
            named.update(status.get("leader", "") for status in statuses)
            return len(named) == 1 and named <= running.keys()

        eventually("the members follow one leader", agree)
        return running[named.pop()]

    def make_leader(self, wanted: Host) -> None:
        def leads() -> bool:
            leader = self.client.call(wanted, "maintenance/status").get("leader")
            target = self.member_id(wanted)
            transfer = {"targetID": target}
            for host in [host for host in self.hosts if host.service.is_running()]:
                if leader != target and self.member_id(host) == leader:
                    self.client.call_once(host, "maintenance/transfer-leadership", transfer)
            return leader == target

        eventually(f"{wanted.name} leads", leads)

    def close(self) -> None:
        """The logs and the settings files stay."""
        for host in self.hosts:
            host.crash()
        self.client.close()
        mounts = [line.split()[1] for line in Path("/proc/mounts").read_text().splitlines()]
        for mount in reversed(mounts):
            if Path(mount).is_relative_to(self.work):
                run("umount", "--lazy", mount)
        refused = [host.name for host in self.hosts if host.has_made_a_refused_call()]
        assert not refused, f"the unit's system call filter has ended {refused}"
