"""Runs three members with all features at once, and reports their resources over time."""

from __future__ import annotations

import argparse
import os
import shutil
import sys
import tempfile
import time
import traceback
from collections.abc import Callable
from functools import partial
from pathlib import Path

from harness.system import NoAnswer, eventually

from robustness.soak import chores, judges, usage, visitors
from robustness.soak.load import Load
from robustness.soak.site import Site, Violation
from robustness.soak.writer import Writer

ISOLATE = Path(__file__).resolve().parents[2] / "harness/isolate"
WRITE_PAUSE_S = 0.1
MAX_ROWS = 30


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev soak", description=__doc__)
    parser.add_argument("minutes", type=int, help="how long the clients stay")
    parser.add_argument("--bin", type=Path, default="build/release/bin", help="programs to test")
    parser.add_argument(
        "--set",
        action="append",
        default=[],
        metavar="NAME=VALUE",
        help="a setting for all members, such as SNAPSHOT_COUNT=1000",
    )
    parser.add_argument("--keep", action="store_true", help="keep the logs and heap profiles")
    return parser.parse_args()


def start_load(site: Site, writers: list[Writer]) -> Load:
    load = Load()
    for host, writer in zip(site.members, writers, strict=True):
        load.add(f"write_{host.name}", writer.write, WRITE_PAUSE_S)
    for activity, pause_s in (visitors.PAUSES_S | chores.PAUSES_S).items():
        load.add(activity.__name__, partial(activity, site), pause_s)
    return load


def observe(site: Site, load: Load, minutes: int) -> None:
    begun, step = time.monotonic(), -(-minutes // MAX_ROWS)
    for minute in range(1, minutes + 1):
        if load.is_over.wait(begun + 60 * minute - time.monotonic()):
            return
        judges.check_sanitizers(site)
        with site.restarting:
            for host in site.cluster.hosts:
                judges.check_is_running(host)
            if minute % step == 0:
                print(usage.row(site, str(minute)), flush=True)
                usage.save_heap_profile(site, site.members[0], minute)


def soak(site: Site, minutes: int) -> None:
    writers = [Writer(site, host) for host in site.members]
    levels = {host: len(usage.descriptors(host)) for host in site.cluster.hosts}
    for writer in writers:
        eventually("the keys are written", partial(has_run, writer.fill))
    print(usage.heading(site), usage.row(site, "0"), sep="\n", flush=True)
    load = start_load(site, writers)
    try:
        observe(site, load, minutes)
    finally:
        load.stop()
        print(load.summary())
    load.check()
    for writer in writers:
        writer.connection.close()
        for host in site.members:
            writer.check_all(site, host)
    judges.wait_for_equal_hashes(site)
    for host, level in levels.items():
        judges.check_descriptors(host, level)
    print(usage.row(site, "idle"))
    for host in reversed(site.cluster.hosts):
        judges.stop_cleanly(host)
    site.tool("etcdutl", "archive", "check", site.archive)


def has_run(action: Callable[[], None]) -> bool:
    action()
    return True


def main(options: argparse.Namespace) -> bool:
    site = Site(Path(tempfile.mkdtemp(prefix="soak-")), options.bin.resolve())
    failure = None
    try:
        try:
            site.start(dict(setting.split("=", 1) for setting in options.set))
            soak(site, options.minutes)
        finally:
            judges.check_sanitizers(site)  # A report explains any other failure best.
    except Violation as violation:
        failure = str(violation)
    except (NoAnswer, OSError):
        failure = "the soak cannot continue: " + traceback.format_exc()
    finally:
        site.cluster.close()
    print(f"FAILED: {failure}" if failure else f"ok: a soak of {options.minutes} min")
    if failure or options.keep:
        print(f"The logs and heap profiles are in {site.work}.")
    else:
        shutil.rmtree(site.work)
    return not failure


if __name__ == "__main__":
    parsed = parse_options()
    if "HARNESS_IS_ISOLATED" not in os.environ:
        os.execv(ISOLATE, [str(ISOLATE), "-m", "robustness.soak", *sys.argv[1:]])
    sys.exit(0 if main(parsed) else 1)
