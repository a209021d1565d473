"""Tries the packages and the image on a booted Debian under QEMU. Needs root."""

from __future__ import annotations

import argparse
import os
import platform
import shutil
import sys
import time
from collections import Counter
from pathlib import Path

from harness.system import run

from robustness.guest import inputs
from robustness.guest.checks import CHECKS, Skipped
from robustness.guest.machine import Failure, Machine

WORK = inputs.ROOT / "build/guest/work"


def parse_arguments() -> tuple[list[str], Path]:
    """Returns the names of the chosen checks, and the directory with the packages."""
    parser = argparse.ArgumentParser(prog="./dev guest", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help=", ".join(CHECKS))
    parser.add_argument("--dist", type=Path, required=True, help="the output of ./dev package")
    arguments = parser.parse_intermixed_args()
    names_of = {check: {check, check.partition("/")[0]} for check in CHECKS}
    if unknown := set(arguments.names).difference(*names_of.values()):
        parser.error(f"unknown: {', '.join(sorted(unknown))}; the checks are {', '.join(CHECKS)}")
    wanted = set(arguments.names or CHECKS)
    return [check for check in CHECKS if names_of[check] & wanted], arguments.dist


def run_check(name: str, machine: Machine) -> str:
    print(f"== {name}", flush=True)
    begun = time.monotonic()
    try:
        CHECKS[name](machine)
    except Skipped as reason:
        print(f"skipped: {name}: {reason}")
        return "skipped"
    except (Failure, RuntimeError) as failure:
        print(*str(failure).splitlines()[-40:], f"FAILED {name}", sep="\n")
        machine.power_off()  # The next check gets a fresh guest.
        return "failed"
    print(f"passed in {time.monotonic() - begun:.0f} s")
    return "passed"


def run_checks(checks: list[str]) -> int:
    run("ip", "link", "set", "lo", "up")
    machine = Machine(inputs.IMAGE, WORK)
    try:
        verdicts = Counter(run_check(name, machine) for name in checks)
    finally:
        machine.power_off()
    if not verdicts["failed"]:
        shutil.rmtree(WORK)
    print(f"{verdicts['passed']} passed, {verdicts['failed']} failed")
    return 1 if verdicts["failed"] else 0


def main() -> int:
    checks, dist = parse_arguments()
    if "HARNESS_IS_ISOLATED" in os.environ:
        return run_checks(checks)
    if os.geteuid() != 0 or platform.machine() != "x86_64":
        print("skipped: the guest needs root on an amd64 host")
        return 0
    # Only this part needs the network.
    shutil.rmtree(WORK, ignore_errors=True)
    inputs.collect(checks, dist, WORK / "shared")
    isolate = str(inputs.ROOT / "tests/harness/isolate")
    os.execv(isolate, [isolate, "-u", "-m", "robustness.guest", *sys.argv[1:]])


if __name__ == "__main__":
    sys.exit(main())
