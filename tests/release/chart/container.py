"""A pod without a container engine: a network namespace, and a root with only its programs."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
from pathlib import Path
from typing import Any

Json = dict[str, Any]
BRIDGE = "10.244.0.1"


def shell(commands: str) -> None:
    subprocess.run(["bash", "-ec", commands], check=True)


def make_bridge() -> None:
    shell(f"""ip link set lo up; ip link add pods type bridge; ip addr add {BRIDGE}/16 dev pods
              ip link set pods up; ip route add default dev pods""")


def expand(text: str, variables: dict[str, str]) -> str:
    """Replaces $(NAME) and $$ as Kubernetes does."""
    return re.sub(r"\$\$|\$\((\w+)\)", lambda m: variables.get(m[1], m[0]) if m[1] else "$", text)


class Container:
    """The first container of `spec`. Its root has no shell, and only root may write there."""

    def __init__(self, spec: Json, number: int, programs: Path) -> None:
        self.spec = spec["containers"][0]
        self.root = Path(f"pods/{number}").resolve()
        self.address = f"10.244.1.{number}"
        self.variables = {"PATH": "/usr/local/bin"}
        context = spec.get("securityContext", {})
        self.group = context.get("fsGroup")
        user = f"{context.get('runAsUser', 0)}:{context.get('runAsGroup', self.group or 0)}"
        self.enter = ["/usr/sbin/chroot", f"--userspec={user}", str(self.root)]
        self.process: subprocess.Popen[bytes] | None = None
        shell(f"mkdir -p {self.root}/{{etc,proc,dev}}; ln hosts resolv.conf {self.root}/etc/")
        for source, path in ((programs, "/usr/local/bin"), ("/proc", "/proc"), ("/dev", "/dev")):
            self.mount(Path(source), path, is_read_only=False)
        if not spec.get("hostNetwork"):
            self._make_network(f"pod{number}")

    def _make_network(self, name: str) -> None:
        shell(f"""ip netns add {name}; ip link add {name} type veth peer eth0 netns {name}
                  ip link set {name} master pods up; ip -n {name} link set lo up
                  ip -n {name} addr add {self.address}/16 dev eth0; ip -n {name} link set eth0 up""")
        self.enter = ["/usr/bin/nsenter", f"--net=/run/netns/{name}", *self.enter]

    def mount(self, folder: Path, path: str, *, is_read_only: bool) -> None:
        target = f"{self.root}{path}"
        shell(f"mkdir -p {target}; mount --bind {'-r' if is_read_only else ''} {folder} {target}")

    def mount_volume(self, name: str, folder: Path) -> None:
        if self.group is not None:
            # The files of a shared volume may vanish meanwhile.
            shell(f"chgrp -fR {self.group} {folder} || true; chmod -fR g+rwX {folder} || true")
        for mount in self.spec["volumeMounts"]:
            if mount["name"] == name:
                self.mount(folder, mount["mountPath"], is_read_only=mount.get("readOnly", False))

    def write_exec_script(self, path: Path) -> None:
        """bin/kubectl runs that script for `kubectl exec`."""
        variables = [f"{name}={value}" for name, value in self.variables.items()]
        command = shlex.join(["env", "-i", *variables, *self.enter])
        path.write_text(f'#!/bin/sh\nexec {command} "$@"\n')
        path.chmod(0o755)

    def start(self, log: Path) -> None:
        words = [expand(word, self.variables) for word in self.spec["command"]]
        with log.open("a") as output:
            self.process = subprocess.Popen(
                [*self.enter, *words], env=self.variables, stdout=output, stderr=output
            )

    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def stop(self, grace_seconds: int) -> None:
        if self.process is None:
            return
        self.process.terminate()
        try:
            self.process.wait(grace_seconds)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()

    def unplug(self) -> None:
        """From here on, packets to the pod's address get no answer."""
        shell(f"ip link delete pod{self.root.name}")


def write_hosts(names: dict[str, str]) -> None:
    """Overwrites the file that all pods share, in one call and without changing its size."""
    lines = [f"{address} {name}.cluster.local {name}\n" for name, address in names.items()]
    descriptor = os.open("hosts", os.O_WRONLY | os.O_CREAT, 0o644)
    os.write(descriptor, "".join(["127.0.0.1 localhost\n", *lines]).ljust(8191).encode() + b"\n")
    os.close(descriptor)
