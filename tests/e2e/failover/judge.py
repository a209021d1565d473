"""Runs the same applications against Go's etcd and etcd++, and fails if any fares worse here."""

from __future__ import annotations

import argparse
import os
import re
import sys
from collections import Counter
from concurrent.futures import Executor
from dataclasses import replace
from pathlib import Path

from harness.cluster import GO_ETCD
from harness.system import process_pool

from e2e.failover.applications import Setting, observe
from e2e.failover.outcomes import THREE_ENDPOINTS, Outcome, controls_of, is_no_worse
from e2e.failover.troubles import LOST_QUORUMS, TROUBLES, kill

# Status and HashKV dial a connection of their own, and gRPC dials again 13 to 16 s and 18 to 24 s
# into the trouble. If a killed member returned within such a span, chance would delay some by 10 s.
KILL_LASTS_S = 18


def read_accepted() -> dict[str, str]:
    """Returns the pattern of each accepted difference, with its reason."""
    lines = Path(__file__).with_name("accepted.txt").read_text().splitlines()
    return dict(line.split(" # ") for line in lines if line and not line.startswith("#"))


def compare(setting: Setting, ours: list[Outcome], theirs: list[Outcome]) -> list[Outcome]:
    """Prints the differences, and returns the outcomes that are worse and not accepted."""
    accepted, reasons, worse = read_accepted(), Counter[str](), {}
    for one in ours:
        if is_no_worse(one, theirs, setting.trouble.lasts_s):
            continue
        line = f"{setting}; {one.route}; {one.program}; {one.kind} at {one.at_s:.0f} s"
        if pattern := next((known for known in accepted if re.fullmatch(known, line)), None):
            reasons[accepted[pattern]] += 1
        else:
            worse[line] = one
    print(f"{setting}: {len(ours)} outcomes, {len(worse)} worse", flush=True)
    for reason, count in reasons.items():
        print(f"  accepted {count}: {reason}")
    for line, one in sorted(worse.items()):
        controls = {f"{other.kind} at {other.at_s:.0f} s" for other in controls_of(one, theirs)}
        print(f"  {line}, but with Go's etcd {' or '.join(sorted(controls))}")
    return list(worse.values())


def passes(setting: Setting, ours: list[Outcome], theirs: list[Outcome], pool: Executor) -> bool:
    """Gives Go's etcd a second run if an outcome looks worse. etcd++ never gets a second run.

    That run is only for clients with a login and three endpoints. A login takes a turn of the
    endpoints, so chance decides whether any copy of a stream meets the troubled member.
    """
    worse = compare(setting, ours, theirs)
    if worse and setting.logs_in and all(one.route == THREE_ENDPOINTS for one in worse):
        print(f"{setting}: running Go's etcd again, to compare the worse outcomes", flush=True)
        worse = compare(setting, worse, pool.submit(observe, setting, GO_ETCD).result())
    return not worse


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev failover judge", description=__doc__)
    parser.add_argument("--bin", type=Path, default="build/release/bin", help="programs to test")
    parser.add_argument("--jetcd", default="", help="a class path with jetcd")
    parser.add_argument("--haproxy", action="store_true", help="add the route through HAProxy")
    parser.add_argument("--only", default="", help="the troubles that match this regular expression")
    parser.add_argument("--jobs", type=int, default=4, help="clusters at a time")
    return parser.parse_args()


def main() -> None:
    options = parse_options()
    server = options.bin.resolve() / "etcd"
    os.environ["PATH"] = f"{server.parent}:{os.environ['PATH']}"
    os.nice(-15)  # Other work on the machine must not shift the times of outcomes.
    troubles = [replace(one, lasts_s=KILL_LASTS_S) if one.happen is kill else one for one in TROUBLES]
    settings = [
        Setting(trouble, logs_in, server, options.haproxy, options.jetcd)
        for trouble in (*LOST_QUORUMS, *troubles)
        for logs_in in (False, True)
    ]
    with process_pool(options.jobs) as pool:
        runs = [
            (setting, pool.submit(observe, setting, server), pool.submit(observe, setting, GO_ETCD))
            for setting in settings
            if re.search(options.only, str(setting))
        ]
        passed = [passes(setting, ours.result(), go.result(), pool) for setting, ours, go in runs]
    print(f"{passed.count(True)} passed, {passed.count(False)} failed")
    sys.exit(not passed or not all(passed))


if __name__ == "__main__":
    main()
