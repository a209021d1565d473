"""One run: chooses the steps of a tier, runs them, and prints each result and its time."""

from __future__ import annotations

import threading
import time
from collections import Counter
from fnmatch import fnmatchcase
from pathlib import Path

from harness.tiers.journal import Journal, current_commit
from harness.tiers.schedule import run_all, with_needs
from harness.tiers.step import Result, Step, Verdict, excerpt, execute


def choose(steps: list[Step], tier: str, patterns: list[str]) -> list[Step]:
    steps = [step for step in steps if tier == "all" or tier in step.tiers]
    for pattern in patterns:
        if not any(fnmatchcase(step.name, pattern) for step in steps):
            raise SystemExit(f"no step is named {pattern}; `./dev test all --list` lists them")
    return [s for s in steps if not patterns or any(fnmatchcase(s.name, p) for p in patterns)]


def clock(seconds: float) -> str:
    return f"{round(seconds) // 60:3}:{round(seconds) % 60:02}"


def row(step: Step, result: Result) -> str:
    return f"{result.verdict.value:8}{clock(result.seconds)}  {step.name:36}{result.detail}".strip()


class Run:
    """Keeps a log for each step, and the journal, in `directory`."""

    def __init__(self, steps: list[Step], directory: Path) -> None:
        self.steps, self.directory = steps, directory
        self.journal = Journal(directory / "journal")
        self.commits: dict[str, str] = {}  # At the start of each step.
        self.begun = time.monotonic()

    def log(self, step: Step) -> Path:
        return self.directory / f"{step.name}.log"

    def say(self, text: str) -> None:
        print(f"[{clock(time.monotonic() - self.begun)}] {text}\n", end="", flush=True)

    def execute(self, step: Step, is_canceled: threading.Event) -> Result:
        self.say(f"{'started':16}{step.name}")
        self.commits[step.name] = current_commit()
        return execute(step, self.log(step), is_canceled)

    def succeeds(self, tier: str, patterns: list[str]) -> bool:
        """The whole tier `all` leaves out the steps that have passed since it last succeeded."""
        wanted = choose(self.steps, tier, patterns)
        resumes = tier == "all" and not patterns
        results = self.journal.passed(wanted) if resumes else {}
        steps = with_needs([step for step in wanted if step.name not in results], self.steps)
        earlier = results.keys() - {step.name for step in steps}
        for step, result in run_all(steps, self.execute):
            results[step.name] = result
            self.say(row(step, result))
            if tier == "all":
                self.journal.add(step, result, self.commits.get(step.name, ""))
        allowed = {Verdict.PASSED} if tier == "ci" else {Verdict.PASSED, Verdict.SKIPPED}
        is_success = all(result.verdict in allowed for result in results.values())
        self.report(results)
        if earlier:
            print(f"{len(earlier)} steps have passed in earlier runs; --fresh repeats them.")
        if tier == "ci" and any(one.verdict == Verdict.SKIPPED for one in results.values()):
            print("FAILED: in CI, no check may be skipped.")
        if resumes and is_success:
            self.journal.clear()
        return is_success

    def report(self, results: dict[str, Result]) -> None:
        ended = [(step, results[step.name]) for step in self.steps if step.name in results]
        for step, result in ended:
            if result.verdict == Verdict.FAILED:
                print(f"\n== {step.name}: {step.command}\n== {self.log(step)}")
                print(*excerpt(self.log(step)), sep="\n")
        print("", *(row(step, result) for step, result in ended), sep="\n")
        count = Counter(result.verdict for result in results.values())
        print(
            f"{count[Verdict.PASSED]} passed,",
            f"{count[Verdict.FAILED] + count[Verdict.BLOCKED]} failed,",
            f"{count[Verdict.SKIPPED]} skipped in {clock(time.monotonic() - self.begun).strip()}",
        )
