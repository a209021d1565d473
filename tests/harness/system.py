"""Runs commands that must succeed, and waits for conditions."""

from __future__ import annotations

import multiprocessing
import stat
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass
from pathlib import Path

TIMEOUT_S = 60.0


class NoAnswer(Exception):
    """A member has not answered, or has answered with an error."""


@dataclass(frozen=True)
class Outcome:
    status: int
    stdout: str
    stderr: str

    @property
    def text(self) -> str:
        return self.stdout + self.stderr


def run(*command: str | Path, stdin: str = "") -> None:
    done = subprocess.run(command, input=stdin, check=False, capture_output=True, text=True)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(map(str, command))}: {done.stderr}")


def parse_seeds(text: str) -> list[int]:
    """Takes A..B, or A,B,C."""
    ranges = [part.split("..") for part in text.split(",")]
    return [seed for ends in ranges for seed in range(int(ends[0]), int(ends[-1]) + 1)]


def process_pool(size: int) -> ProcessPoolExecutor:
    """The workers are forked, so that they share the parent's locks and its module `__main__`."""
    return ProcessPoolExecutor(size, multiprocessing.get_context("fork"))


def eventually(
    what: str, condition: Callable[[], object], timeout_s: float = TIMEOUT_S, pause_s: float = 0.25
) -> None:
    """Polls until the condition holds, or raises TimeoutError. NoAnswer counts as false."""
    end = time.monotonic() + timeout_s
    while True:
        reason = ""
        try:
            if condition():
                return
        except NoAnswer as error:
            reason = f" ({error})"
        if time.monotonic() > end:
            raise TimeoutError(f"timed out: {what}{reason}")
        time.sleep(pause_s)


def within(timeout_s: float, condition: Callable[[], object]) -> bool:
    """Whether the condition comes true in that time."""
    try:
        eventually("", condition, timeout_s)
    except TimeoutError:
        return False
    return True


def as_user(user: int) -> list[str]:
    """Returns the words to put before a program.

    If the checkout is in a private directory, such as /root, that user may read all files.
    """
    words = ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"]
    if not all(parent.stat().st_mode & stat.S_IXOTH for parent in Path(__file__).resolve().parents):
        words += ["--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search"]
    return words
