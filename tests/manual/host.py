"""Hosts to type commands on: copies of this machine's files, in networks of their own."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

ADDRESSES = {f"etcd-{number}": f"10.0.0.{number}" for number in range(1, 6)} | {"admin": "10.0.0.9"}
FOUNDERS = ("etcd-1", "etcd-2", "etcd-3")  # The other hosts are for growing the cluster.
PATH = "/hosts/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
HOME = "home/admin"
END = "end of the block"
# The manual begins with hosts that have no etcd, but this machine may have one installed.
FORGET_ETCD = """
rm -rf /etc/default/etcd /etc/etcd /var/lib/etcd
sed -i /^etcd:/d /etc/passwd /etc/shadow /etc/group /etc/gshadow
"""


class Host:
    """A shell as root. It keeps its variables and its folder from one block to the next.

    What it writes to files goes to memory. Every host sees the files of the others in /hosts.
    """

    def __init__(self, name: str, number: int, hosts: Path) -> None:
        self.name, self.root = name, hosts / name
        enter = ["unshare", "--net", "--uts", "chroot", str(self.root), "bash"]
        self.shell = subprocess.Popen(
            enter,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            env={"PATH": PATH, "HOME": f"/{HOME}", "LANG": "C.UTF-8"},
        )
        self.type("true")  # the shell is in its own network when it answers
        (hosts / f"{name}.pid").write_text(str(self.shell.pid))  # For bin/ssh.
        link, address = f"host{number}", ADDRESSES[name]
        run(f"ip link add {link} type veth peer name eth0 netns {self.shell.pid}")
        run(f"ip link set {link} master hosts up")
        self.type(
            f"set -e -o pipefail; hostname {name}; ip link set lo up; ip link set eth0 up\n"
            f"ip addr add {address}/24 dev eth0; cd"
        )
        self.type(FORGET_ETCD)

    def type(self, commands: str) -> str:
        """Returns what the commands print. Raises RuntimeError with it if one of them fails."""
        assert self.shell.stdin and self.shell.stdout
        (self.root / "run/block").write_text(commands)
        self.shell.stdin.write(f". /run/block </dev/null\necho; echo {END}\n")
        self.shell.stdin.flush()
        printed = ""
        for line in self.shell.stdout:
            if line == f"{END}\n":
                return printed
            printed += line
        raise RuntimeError(f"{self.name}: {printed}")

    def log(self) -> str:
        log = self.root / "var/log/etcd.log"
        return log.read_text() if log.exists() else ""


def make_hosts(folder: Path) -> dict[str, Host]:
    """`folder` must be in memory. Its `bin` has programs, its `home` the first files of HOME."""
    run("ip link add hosts type bridge")
    run("ip link set hosts up")
    names = "".join(f"{address} {name}\n" for name, address in ADDRESSES.items())
    for name in ADDRESSES:
        changes, root = folder / f"changes-{name}", folder / name
        shutil.copytree(folder / "home", changes / "files" / HOME, copy_function=os.link)
        for path in (changes / "work", root):
            path.mkdir()
        layers = f"lowerdir=/,upperdir={changes}/files,workdir={changes}/work"
        run(f"mount -t overlay overlay -o {layers} {root}")
        (root / "etc/hosts").write_text(f"127.0.0.1 localhost\n{names}")
        (root / "hosts").mkdir()
        (folder / ADDRESSES[name]).symlink_to(name)
        (folder / f"{ADDRESSES[name]}.pid").symlink_to(f"{name}.pid")
    for name in ADDRESSES:
        root = folder / name
        run(f"mount --rbind /dev {root}/dev")
        run(f"mount -t proc proc {root}/proc")
        run(f"mount -t tmpfs tmpfs {root}/run")
        run(f"mount --rbind {folder} {root}/hosts")
    return {name: Host(name, number, folder) for number, name in enumerate(ADDRESSES)}


def run(command: str) -> None:
    subprocess.run(command.split(), check=True)
