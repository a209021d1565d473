"""Runs the steps of tests/harness/tiers/steps.py, and ends with the result and the time of each."""

from __future__ import annotations

import argparse
import signal
import sys
from pathlib import Path

from harness.tiers.run import Run, choose
from harness.tiers.steps import STEPS


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev test", description=__doc__)
    parser.add_argument("tier", nargs="?", default="test", choices=("test", "ci", "all"))
    parser.add_argument("names", nargs="*", metavar="NAME", help="a step, or a pattern: 'kube/*'")
    parser.add_argument("--list", action="store_true", help="print the steps and their commands")
    parser.add_argument("--fresh", action="store_true", help="do not resume an unfinished run")
    options = parser.parse_intermixed_args()
    if options.list:
        for step in choose(STEPS, options.tier, options.names):
            print(f"{step.name:36}{step.command}")
        return 0
    run = Run(STEPS, Path("build/test"))
    if options.fresh:
        run.journal.clear()
    # The steps have process groups of their own, so only this process gets these signals.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    return 0 if run.succeeds(options.tier, options.names) else 1


if __name__ == "__main__":
    sys.exit(main())
