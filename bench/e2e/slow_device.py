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
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator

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


@contextlib.contextmanager
def slow_device(folder: pathlib.Path, delay_ms: int, file_system: str) -> Iterator[None]:
    """Mounts 2 GB at `folder`. All processes that use it must exit within the block."""
    folder.mkdir(parents=True)
    with contextlib.ExitStack() as cleanup:
        work = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
        fuse, ready = work / "fuse", work / "pid"
        fuse.mkdir()
        nbdkit = ["nbdkit", "-s", "--exit-with-parent", "-t", "16", "--filter=delay", "memory"]
        command = [*nbdkit, "2G", f"delay-write={delay_ms}ms"]
        server = subprocess.Popen(["nbdfuse", "-P", ready, fuse / "disk", "--command", *command])
        cleanup.callback(server.wait)
        while not ready.exists():
            if server.poll() is not None:
                raise SystemExit("nbdfuse failed to start")
            time.sleep(0.02)
        cleanup.callback(run, "umount", "--lazy", fuse)
        loop = run("losetup", "--find", "--show", "--direct-io=on", fuse / "disk")
        cleanup.callback(run, "losetup", "--detach", loop)
        run(*MKFS[file_system], loop)
        run("mount", loop, folder)
        cleanup.callback(run, "umount", folder)
        folder.chmod(0o700)
        yield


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
