"""One run: chooses the steps of a tier, runs them, and prints each result and its time."""

from __future__ import annotations

import threading
import time
from collections import Counter
from contextlib import closing
from fnmatch import fnmatchcase
from pathlib import Path

from harness.tiers.journal import Journal, sources_digest
from harness.tiers.schedule import run_all, with_needs
from harness.tiers.step import Result, Step, Verdict, excerpt, execute
from harness.tiers.tier import TIERS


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
        self.begun = time.monotonic()

    def log(self, step: Step) -> Path:
        return self.directory / f"{step.name}.log"

    def say(self, text: str) -> None:
        print(f"[{clock(time.monotonic() - self.begun)}] {text}\n", end="", flush=True)

    def execute(self, step: Step, is_canceled: threading.Event) -> Result:
        self.say(f"{'started':16}{step.name}")
        return execute(step, self.log(step), is_canceled)

    def succeeds(self, tier: str, patterns: list[str]) -> bool:
        """A tier that resumes leaves out the steps that have passed, unless they are named."""
        rules, wanted = TIERS[tier], choose(self.steps, tier, patterns)
        results = self.journal.passed(with_needs(wanted, self.steps)) if rules.resumes else {}
        due = [step for step in wanted if patterns or step.name not in results]
        # Builds are repeated, because the tests may have changed.
        done = {name for name in results if not name.startswith("build/")}
        steps = with_needs(due, self.steps, done - {step.name for step in due})
        earlier = results.keys() - {step.name for step in steps}
        with closing(run_all(steps, self.execute)) as ended:
            for step, result in ended:
                results[step.name] = result
                self.say(row(step, result))
                if rules.resumes and sources_digest() == self.journal.sources:
                    self.journal.add(step, result)
                elif rules.resumes and not patterns:
                    print("FAILED: the programs' sources have changed during the run.")
                    return False
        allowed = {Verdict.PASSED, Verdict.SKIPPED} if rules.allows_skips else {Verdict.PASSED}
        verdicts = {result.verdict for result in results.values()}
        self.report(results)
        if earlier:
            print(f"{len(earlier)} steps passed earlier with these sources; --fresh repeats them.")
        if Verdict.SKIPPED in verdicts - allowed:
            print(f"FAILED: in the tier {tier}, no check may be skipped.")
        if rules.resumes and not patterns and verdicts <= allowed:
            self.journal.clear()
        return verdicts <= allowed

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
