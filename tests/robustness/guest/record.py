"""python3 -m robustness.guest.record DATA_DIR ROUNDS [FLAG...]: keeps a member busy, inside the guest.

It marks each acknowledged write and each notable event in the log of the device "logged", which
inside/record.sh has made. replay.py reads the marks.
"""

from __future__ import annotations

import ctypes
import fcntl
import os
import signal
import struct
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from robustness.guest.workload import STEPS_IN_ROUND, WRITERS, call_with_retries, write

DM_TARGET_MSG = 0xC138FD0E
DM_IOCTL = struct.Struct("=5I28x128s136x")  # The version, the size, the data's offset, the name.
IN_MOVED_TO, IN_DELETE = 0x80, 0x200
INOTIFY_EVENT = struct.Struct("=4xI4xI")  # The mask, and the length of the name that follows.
# The member writes snapshots and index files, and removes old files, within a short run.
FLAGS = ("--snapshot-count=60", "--max-wals=1", "--index-file=always")


def mark(text: str) -> None:
    """Does what `dmsetup message` does, without the delay of a new process."""
    message = bytes(8) + f"mark {text}\0".encode()  # The first bytes are the target's sector.
    head = DM_IOCTL.pack(4, 0, 0, DM_IOCTL.size + len(message), DM_IOCTL.size, b"logged")
    with open("/dev/mapper/control", "rb", buffering=0) as control:
        fcntl.ioctl(control, DM_TARGET_MSG, head + message)


def mark_renames_and_removals(member: Path) -> None:
    libc = ctypes.CDLL(None)
    watches = libc.inotify_init1(os.O_CLOEXEC)
    for directory in ("wal", "snap"):
        libc.inotify_add_watch(watches, bytes(member / directory), IN_MOVED_TO | IN_DELETE)
    while events := os.read(watches, 4096):
        while events:
            mask, length = INOTIFY_EVENT.unpack_from(events)
            end = INOTIFY_EVENT.size + length
            kind = events[INOTIFY_EVENT.size : end].rstrip(b"\0").decode().rpartition(".")[2]
            mark(f"{'remove' if mask & IN_DELETE else 'rename'}-{kind}")
            events = events[end:]


def mark_shrinking(member: Path) -> None:
    last_size = 0
    while True:
        size = (member / "snap/db").stat().st_size
        if size < last_size:
            mark("shrink")
        last_size = size
        time.sleep(0.1)


class Member:
    def __init__(self, data_dir: Path, flags: list[str]) -> None:
        self.command = ["etcd", f"--data-dir={data_dir}", *FLAGS, *flags]
        self.start()

    def start(self) -> None:
        mark("start")
        self.server = subprocess.Popen(self.command)
        self.revision()
        mark("started")

    def stop(self, how: signal.Signals) -> None:
        mark("stop")
        self.server.send_signal(how)
        self.server.wait()

    def revision(self) -> str:
        answer = call_with_retries(self.server, "kv/range", {"key": "AA=="})
        return str(answer["header"]["revision"])

    def write_round(self, writer: int, number: int) -> None:
        for step in range(number * STEPS_IN_ROUND, (number + 1) * STEPS_IN_ROUND):
            write(self.server, writer, step)
            mark(f"ack,{writer},{step}")

    def run_round(self, number: int, *, defragments: bool) -> None:
        with ThreadPoolExecutor(WRITERS) as pool:
            writers = [pool.submit(self.write_round, writer, number) for writer in range(WRITERS)]
            if defragments:
                mark("defragment")
                call_with_retries(self.server, "maintenance/defragment", {})
        for writer in writers:
            writer.result()
        mark("compact")
        compaction = {"revision": self.revision(), "physical": True}
        call_with_retries(self.server, "kv/compaction", compaction)


def main(data_dir: Path, rounds: int, flags: list[str]) -> None:
    member = Member(data_dir, flags)
    for observer in (mark_renames_and_removals, mark_shrinking):
        threading.Thread(target=observer, args=[data_dir / "member"], daemon=True).start()
    for number in range(rounds):
        member.run_round(number, defragments=number == rounds - 1)
        if number == 0:
            member.stop(signal.SIGKILL)
            member.start()
        if number == 2:
            time.sleep(5)  # The large values are compacted, and the idle member shrinks its file.
    member.stop(signal.SIGTERM)


if __name__ == "__main__":
    main(Path(sys.argv[1]), int(sys.argv[2]), sys.argv[3:])
