"""Remembers the steps that have passed, so that a run of all steps can resume."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

from harness.tiers.step import Result, Step, Verdict


def current_commit() -> str:
    """Ends with `+` if tracked files have changes."""
    command = ["git", "describe", "--always", "--exclude=*", "--dirty=+"]
    return subprocess.run(command, check=False, capture_output=True, text=True).stdout.strip()


class Journal:
    """One line of JSON for each run of a step. The last line of a step counts."""

    def __init__(self, file: Path) -> None:
        self.file = file

    def add(self, step: Step, result: Result, commit: str) -> None:
        line = [step.name, step.command, result.verdict.name, result.seconds, commit]
        self.file.parent.mkdir(parents=True, exist_ok=True)
        with self.file.open("a") as journal:
            print(json.dumps([*line, result.detail]), file=journal)

    def passed(self, steps: list[Step]) -> dict[str, Result]:
        """The steps that have passed with their present command. The detail names the commit."""
        lines = self.file.read_text().splitlines() if self.file.exists() else []
        commands = {step.name: step.command for step in steps}
        results = {}
        for name, command, verdict, seconds, commit, detail in map(json.loads, lines):
            if commands.get(name) == command:
                results[name] = Result(Verdict[verdict], seconds, f"at {commit} {detail}".strip())
        return {name: one for name, one in results.items() if one.verdict == Verdict.PASSED}

    def clear(self) -> None:
        self.file.unlink(missing_ok=True)
