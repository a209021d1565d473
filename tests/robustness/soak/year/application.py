"""Drives the C++ client of leaping/application.cc."""

from __future__ import annotations

import select
import subprocess
from pathlib import Path

from robustness.soak.site import Violation

WORK_TIMEOUT_S = 300


class Application:
    def __init__(self, process: subprocess.Popen[bytes], log: Path) -> None:
        self.process, self.log = process, log

    def work(self, rounds: int) -> int:
        """A round writes 100 KiB. Returns the revision of the last write."""
        assert self.process.stdin and self.process.stdout
        self.process.stdin.write(b"%d\n" % rounds)
        has_answered = select.select([self.process.stdout], [], [], WORK_TIMEOUT_S)[0]
        if has_answered and (line := self.process.stdout.readline()):
            return int(line)
        raise Violation(f"the application has stopped: {self.log.read_text().splitlines()[-1:]}")

    def check_stream_ids(self) -> None:
        """If the last stream id cost a call, there would be a retry for each connection."""
        log = self.log.read_text()
        connections, retries = log.count("its last stream id"), log.count("retrying")
        print(f"{connections} connections used their last stream id; {retries} calls were retried")
        if connections <= 2 * retries:
            raise Violation("too few connections have passed their last stream id without an error")
