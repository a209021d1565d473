"""Measures the memory, descriptors, threads and disk space of the servers."""

from __future__ import annotations

import os
import re
from contextlib import closing, suppress
from pathlib import Path

from harness.host import Host
from harness.system import NoAnswer

from robustness.soak.site import Connection, Site

MIB = 1 << 20


def process_directory(host: Host) -> Path:
    assert host.service.process
    return Path(f"/proc/{host.service.process.pid}")


def descriptors(host: Host) -> list[str]:
    """The files and sockets that the server has open."""
    targets = []
    for link in (process_directory(host) / "fd").iterdir():
        with suppress(FileNotFoundError):
            targets.append(os.readlink(link))
    return targets


def disk_mib(root: Path) -> float:
    blocks = 0
    for directory, _, names in os.walk(root):
        for name in names:
            with suppress(FileNotFoundError):
                blocks += Path(directory, name).stat().st_blocks
    return blocks * 512 / MIB


def process_status(pid: int) -> dict[str, int]:
    fields = re.findall(r"(?m)^(RssAnon|Threads):\s+(\d+)", Path(f"/proc/{pid}/status").read_text())
    return {name: int(number) for name, number in fields}


def describe(host: Host) -> str:
    status = process_status(host.processes[-1].pid)
    memory_mib, threads = status["RssAnon"] / 1024, status["Threads"]
    return f"{memory_mib:6.1f}{len(descriptors(host)):4}{threads:4}{disk_mib(host.data_dir):5.0f}"


def heading(site: Site) -> str:
    names = [*(host.name for host in site.members), "proxy"]
    first = " |".join([" " * 6, *(f"{name:^19}" for name in names), " archive"])
    return first + "\n" + " |".join(["minute", *["   MiB fds thr disk"] * len(names), "    disk"])


def row(site: Site, label: str) -> str:
    cells = [describe(host) for host in site.cluster.hosts]
    return " |".join([f"{label:>6}", *cells, f"{disk_mib(site.archive):8.0f}"])


def save_heap_profile(site: Site, host: Host, minute: int) -> None:
    """Saves nothing for a program with sanitizers, which has no profiler."""
    with suppress(NoAnswer), closing(Connection(site, host)) as connection:
        (host.root / f"heap-{minute}.pprof").write_bytes(connection.fetch("/debug/pprof/heap"))
