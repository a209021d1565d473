"""Block devices whose writes take a given time, like the network disks of a cloud.

Each has a real file system, so a journal commit costs as many writes as it does there. The data is
in memory: nbdkit delays the writes, nbdfuse shows its disk as a file, and a loop device serves it.
"""

from __future__ import annotations

import contextlib
import ctypes
import mmap
import os
import pathlib
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import NamedTuple

CLONE_NEWNS = 0x20000
MKFS = {
    "ext4": ["mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0,nodiscard"],
    "xfs": ["mkfs.xfs", "-q", "-K"],
}


def run(*command: str | pathlib.Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def keep_mounts_private() -> None:
    """Moves this process to a mount namespace of its own, so that no mount outlives it."""
    if ctypes.CDLL(None).unshare(CLONE_NEWNS) != 0:
        raise SystemExit("slow devices need root, to mount file systems")
    run("mount", "--make-rprivate", "/")
    # SIGTERM would otherwise leave the devices behind, and perhaps a frozen file system.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))


@contextlib.contextmanager
def slow_device(
    folder: pathlib.Path, delay_ms: int, file_system: str, *, has_slow_reads: bool = False
) -> Iterator[None]:
    """Mounts 2 GB at `folder`. All processes that use it must exit within the block.

    With slow reads, the device also has the throughput and the read-ahead of a cloud's disk.
    """
    folder.mkdir(parents=True)
    with contextlib.ExitStack() as cleanup:
        work = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
        fuse, ready = work / "fuse", work / "pid"
        fuse.mkdir()
        nbdkit = ["nbdkit", "-s", "--exit-with-parent", "-t", "16", "--filter=delay"]
        disk = ["memory", "2G", f"delay-write={delay_ms}ms"]
        if has_slow_reads:
            disk = ["--filter=rate", *disk, f"delay-read={delay_ms}ms", "rate=1000M"]
        command = [*nbdkit, *disk]
        server = subprocess.Popen(["nbdfuse", "-P", ready, fuse / "disk", "--command", *command])
        cleanup.callback(server.wait)
        while not ready.exists():
            if server.poll() is not None:
                raise SystemExit("nbdfuse failed to start")
            time.sleep(0.02)
        cleanup.callback(run, "umount", "--lazy", fuse)
        loop = run("losetup", "--find", "--show", "--direct-io=on", fuse / "disk")
        cleanup.callback(run, "losetup", "--detach", loop)
        if has_slow_reads:
            run("blockdev", "--setra", "256", loop)
        run(*MKFS[file_system], loop)
        run("mount", loop, folder)
        cleanup.callback(run, "umount", folder)
        folder.chmod(0o700)
        yield


class DeviceCounts(NamedTuple):
    read_bytes: int
    written_bytes: int


def device_counts(folder: pathlib.Path) -> DeviceCounts:
    device = folder.stat().st_dev
    stat = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
    fields = stat.read_text().split()
    return DeviceCounts(int(fields[2]) * 512, int(fields[6]) * 512)


@contextlib.contextmanager
def frozen(folder: pathlib.Path) -> Iterator[None]:
    """Blocks all writes to the file system at `folder`."""
    run("fsfreeze", "--freeze", folder)
    try:
        yield
    finally:
        run("fsfreeze", "--unfreeze", folder)


def durable_write_ms(folder: pathlib.Path) -> float:
    """Returns the median time to overwrite one block durably, which no put can beat."""
    path = folder / "probe"
    block = bytes(mmap.PAGESIZE)
    took = []
    with path.open("wb", buffering=0) as file:
        for _ in range(50):
            began = time.perf_counter()
            os.pwrite(file.fileno(), block, 0)
            os.fdatasync(file.fileno())
            took.append(time.perf_counter() - began)
    path.unlink()
    return statistics.median(took) * 1e3
