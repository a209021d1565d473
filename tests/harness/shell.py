"""Command lines of bash on a host, as an operator types them, and jobs in the background."""

from __future__ import annotations

import os
import signal
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from harness.host import Host
from harness.system import TIMEOUT_S, NoAnswer, Outcome, eventually

BASH = ("bash", "-euo", "pipefail", "-c")


@dataclass(frozen=True)
class Job:
    process: subprocess.Popen[bytes]
    log: Path

    def output(self) -> str:
        return self.log.read_text(errors="replace")

    def wait_for(self, text: str) -> None:
        eventually(f"the job prints {text!r}", lambda: text in self.output())

    def status(self) -> int:
        """Waits until the job has exited."""
        return self.process.wait(TIMEOUT_S)


@contextmanager
def background(command: list[str], cwd: Path, env: dict[str, str] | None = None) -> Iterator[Job]:
    """Runs the command beside the block, and then kills it with its children."""
    with tempfile.NamedTemporaryFile(dir=cwd) as log:  # Some programs sync their log.
        process = subprocess.Popen(
            command,
            cwd=cwd,
            env=env,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            process_group=0,
        )
        job = Job(process, Path(log.name))
        try:
            yield job
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
            print(f"{command[-1]}: {job.output()[-500:]}")  # pytest shows it after a failure.


@dataclass(frozen=True)
class Shell:
    """Each line runs in the host's directory, with the host's `variables`."""

    host: Host
    timeout_s: float = TIMEOUT_S

    def attempt(self, line: str) -> Outcome:
        return self.host.attempt(*BASH, line, timeout_s=self.timeout_s)

    def __call__(self, line: str) -> str:
        """The standard output, without its last newline, of a line that must succeed."""
        return self.exits(0, line).stdout.removesuffix("\n")

    def exits(self, status: int, line: str, text: str = "") -> Outcome:
        """Expects the status, and the text on either output."""
        outcome = self.attempt(line)
        assert outcome.status == status and text in outcome.text, f"{line}: {outcome}"
        return outcome

    def refuses(self, line: str, text: str) -> str:
        """Expects a failure with the text. Returns both outputs."""
        outcome = self.attempt(line)
        assert outcome.status != 0 and text in outcome.text, f"{line}: {outcome}"
        return outcome.text

    def retry(self, line: str, text: str = "") -> None:
        """Runs the line until it succeeds with the text on its standard output."""

        def succeeds() -> bool:
            outcome = self.attempt(line)
            if outcome.status != 0 or text not in outcome.stdout:
                raise NoAnswer(f"wanted {text!r}, got {outcome}")
            return True

        eventually(line, succeeds, self.timeout_s)

    def background(self, line: str) -> AbstractContextManager[Job]:
        """If the line is a single command, the job's process is that command."""
        return background(self.host.command(*BASH, line), self.host.root, self.host.variables)
