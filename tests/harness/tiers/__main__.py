"""Runs the steps of a tier (see tests/README.md), and ends with the result and the time of each."""

from __future__ import annotations

import argparse
import re
import signal
import sys
from pathlib import Path

from harness.tiers.explore import searches
from harness.tiers.run import Run, choose
from harness.tiers.steps import STEPS, with_packaged_programs
from harness.tiers.tier import TIERS


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev test", description=__doc__)
    parser.add_argument("tier", nargs="?", default="test", choices=TIERS)
    parser.add_argument("names", nargs="*", metavar="NAME", help="a step, or a pattern: 'kube/*'")
    parser.add_argument("--list", action="store_true", help="print the steps and their commands")
    parser.add_argument("--fresh", action="store_true", help="do not resume an unfinished run")
    options = parser.parse_intermixed_args()
    options.hours = ""
    if options.tier == "explore":
        options.hours, *options.names = options.names or [""]
        if not re.fullmatch(r"\d{0,3}\.?\d{1,3}", options.hours) or float(options.hours) == 0:
            parser.error("explore needs a number of hours, such as 1 or 0.5")
    return options


def main() -> int:
    options = parse_options()
    steps = STEPS
    if options.tier == "release":
        steps = with_packaged_programs(STEPS)
    elif options.tier == "explore":
        steps = STEPS + searches(float(options.hours))
    if options.list:
        for step in choose(steps, options.tier, options.names):
            print(f"{step.name:35} {step.command}")
        return 0
    if not options.names:
        tier = TIERS[options.tier]
        print(f"{tier.purpose}. On two cores, expect {tier.duration.format(hours=options.hours)}.")
    run = Run(steps, Path("build/test"))
    if options.fresh:
        run.journal.clear()
    # The steps have process groups of their own, so only this process gets these signals.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    return 0 if run.succeeds(options.tier, options.names) else 1


if __name__ == "__main__":
    sys.exit(main())
