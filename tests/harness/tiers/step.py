"""One step of a test run: a command, what it needs, and how its run has ended."""

from __future__ import annotations

import os
import re
import signal
import subprocess
import threading
import time
from contextlib import suppress
from dataclasses import dataclass
from enum import Enum
from pathlib import Path

CORES = len(os.sched_getaffinity(0))
SLOTS = 3  # So many steps that mostly wait run side by side.
GRACE_S = 10

# How scripts, the tools of tests/compat, pytest and Node.js report a check that they cannot make.
SKIP = re.compile(r"skipped: |SKIP |SKIPPED \[|\S skipped [1-9]")
FAILURE = re.compile(r"FAIL|Traceback|error:|ERROR|WARNING: ThreadSanitizer")
# How GoogleTest, the sanitizers, pytest and the tools of tests/compat name what has failed.
FAILED_CASE = re.compile(r"(?:\[ +(?:FAILED|TIMEOUT) +\]|SUMMARY:|FAILED|FAIL) +(\S.{0,119})")
TOTALS = re.compile(r"\d+ passed.*|\d+% tests passed.*")


@dataclass(frozen=True)
class Load:
    """The part of the machine that a step takes."""

    cores: int = 0
    slots: int = 0


@dataclass(frozen=True)
class Step:
    name: str
    command: str
    load: Load
    needs: tuple[str, ...] = ()  # Steps that must have passed.
    tiers: tuple[str, ...] = ()  # The tier `all` has every step.
    limit_minutes: float = 20


class Verdict(Enum):
    PASSED = "passed"
    FAILED = "FAILED"
    SKIPPED = "skipped"  # Nothing has failed, but a check could not be made here.
    BLOCKED = "not run"


@dataclass(frozen=True)
class Result:
    verdict: Verdict
    seconds: float = 0
    detail: str = ""


def read_lines(log: Path) -> list[str]:
    return log.read_text(errors="replace").splitlines()


def excerpt(log: Path) -> list[str]:
    """The first failure and the end of a log. CI keeps nothing but the run's output."""
    lines = read_lines(log)
    tail = max(0, len(lines) - 25)
    first = next((number for number, line in enumerate(lines) if FAILURE.search(line)), tail)
    head = [*lines[max(0, first - 5) : min(first + 40, tail)], "..."] if first < tail else []
    return [line[:300] for line in head + lines[tail:]]


def end_group(process: subprocess.Popen[bytes]) -> None:
    """Ends the command and all that it has left behind."""
    for how in (signal.SIGTERM, signal.SIGKILL):
        with suppress(ProcessLookupError):
            os.killpg(process.pid, how)
        with suppress(subprocess.TimeoutExpired):
            process.wait(GRACE_S)


def execute(step: Step, log: Path, is_canceled: threading.Event) -> Result:
    begun = time.monotonic()
    log.parent.mkdir(parents=True, exist_ok=True)
    with log.open("wb") as output:
        process = subprocess.Popen(
            ["bash", "-eo", "pipefail", "-c", step.command],
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            process_group=0,
        )
    deadline = begun + 60 * step.limit_minutes
    while process.poll() is None and time.monotonic() < deadline and not is_canceled.wait(0.1):
        pass
    status = process.poll()
    end_group(process)
    seconds, lines = time.monotonic() - begun, read_lines(log)
    if status is None:
        reason = "canceled" if is_canceled.is_set() else f"over {step.limit_minutes:g} minutes"
        return Result(Verdict.FAILED, seconds, reason)
    if status != 0:
        case = next((found[1] for found in map(FAILED_CASE.match, lines) if found), "")
        return Result(Verdict.FAILED, seconds, case or f"exit status {status}")
    totals = next((found.group() for found in map(TOTALS.search, reversed(lines)) if found), "")
    if skip := next((line for line in lines if SKIP.match(line)), None):
        return Result(Verdict.SKIPPED, seconds, " ".join(skip.split()))
    return Result(Verdict.PASSED, seconds, totals)
