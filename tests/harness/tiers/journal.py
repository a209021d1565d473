"""Remembers the steps that have passed, so that a long run can resume."""

from __future__ import annotations

import hashlib
import json
from pathlib import Path

from harness.tiers.step import Result, Step, Verdict

SOURCES = ("src/**/*", "cmake/*", "packaging/**/*", "CMakeLists.txt", "CMakePresets.json")
OTHER_ENDINGS = (".md", "_test.cc", "_fuzz.cc", "_bench.cc")
OTHER_FOLDERS = {"testing", "testdata", "__pycache__"}


def sources_digest() -> str:
    """Covers the files from which the programs and packages are made, but no tests or docs."""
    digest = hashlib.sha256()
    for file in sorted(file for pattern in SOURCES for file in Path().glob(pattern)):
        is_other = file.name.endswith(OTHER_ENDINGS) or OTHER_FOLDERS.intersection(file.parts)
        if file.is_file() and not is_other:
            digest.update(bytes(file) + hashlib.sha256(file.read_bytes()).digest())
    return digest.hexdigest()[:12]


class Journal:
    """The first line is the digest of the sources. Each further line is a step's run, in JSON."""

    def __init__(self, file: Path) -> None:
        self.file, self.sources = file, sources_digest()
        if not file.exists() or not file.read_text().startswith(self.sources):
            self.clear()

    def add(self, step: Step, result: Result) -> None:
        line = [step.name, step.command, result.verdict.name, result.seconds, result.detail]
        with self.file.open("a") as journal:
            print(json.dumps(line), file=journal)

    def passed(self, steps: list[Step]) -> dict[str, Result]:
        """The steps whose last run with their present command has passed."""
        lines = self.file.read_text().splitlines()[1:]
        commands = {step.name: step.command for step in steps}
        results = {}
        for name, command, verdict, seconds, detail in map(json.loads, lines):
            if commands.get(name) == command:
                results[name] = Result(Verdict[verdict], seconds, detail)
        return {name: one for name, one in results.items() if one.verdict == Verdict.PASSED}

    def clear(self) -> None:
        self.file.parent.mkdir(parents=True, exist_ok=True)
        self.file.write_text(self.sources + "\n")
