"""Lets three members, and then a pair with a witness, live through a year with leaping clocks."""

from __future__ import annotations

import argparse
import os
import shutil
import sys
import tempfile
import time
import traceback
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

from harness.system import NoAnswer

from robustness.soak import judges
from robustness.soak.site import Violation
from robustness.soak.year.growth import Growth
from robustness.soak.year.pair import Pair
from robustness.soak.year.peaks import Peaks
from robustness.soak.year.site import YearSite
from robustness.soak.year.trio import Trio

SITES: dict[str, Callable[[Path, Path], YearSite]] = {"trio": Trio, "pair": Pair}


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev soak year", description=__doc__)
    parser.add_argument("--days", type=int, default=365, help="the length of the year")
    parser.add_argument("--only", choices=SITES, help="run only this cluster")
    parser.add_argument(
        "--bin", type=Path, default="build/release/leaping", help="leaping programs to test"
    )
    parser.add_argument("--keep", action="store_true", help="keep the logs")
    return parser.parse_args()


def live_year(site: YearSite, days: int) -> None:
    site.set_up()
    growth = Growth(site)
    with closing(Peaks(site)) as peaks:
        try:
            for day in range(1, days + 1):
                if day % 30 == 10:
                    site.renew_certificate()
                site.live(day)
                growth.count_day()
                peaks.check()
                if day % 30 == 0 or day == days:
                    print(growth.row(), flush=True)
        finally:
            print(f"after {len(growth.days)} days, {peaks.summary()}", flush=True)
    site.finish()
    judges.wait_for_equal_hashes(site)
    site.application.check_stream_ids()
    growth.check()
    for host in reversed(site.members):
        judges.stop_cleanly(host)


def main(options: argparse.Namespace) -> bool:
    work, begun = Path(tempfile.mkdtemp(prefix="soak-")), time.monotonic()
    failure = None
    try:
        for name in [options.only] if options.only else SITES:
            print(f"== {name}", flush=True)
            (work / name).mkdir()
            with closing(SITES[name](work / name, options.bin.resolve())) as site:
                live_year(site, options.days)
    except (Violation, TimeoutError) as violation:
        failure = str(violation)
    except (NoAnswer, OSError, AssertionError):
        failure = "the soak cannot continue: " + traceback.format_exc()
    print(f"It took {time.monotonic() - begun:.0f} s, and {sum(os.times()[:4]):.0f} s of CPU time.")
    print(f"FAILED: {failure}" if failure else f"ok: a soak of {options.days} days")
    if failure or options.keep:
        print(f"The logs are in {work}.")
    else:
        shutil.rmtree(work)
    return not failure


if __name__ == "__main__":
    sys.exit(0 if main(parse_options()) else 1)
