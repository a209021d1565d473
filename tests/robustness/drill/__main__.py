"""Runs seeds of the drill side by side, each in a process of its own."""

from __future__ import annotations

import argparse
import json
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass
from pathlib import Path

from harness.cluster import GO_ETCD
from harness.system import NoAnswer, parse_seeds
from harness.witness import VERSITYGW

from robustness.drill import pairs
from robustness.drill.canaries import CANARIES, Canary
from robustness.drill.judges import Violation
from robustness.drill.pair_site import PairSite
from robustness.drill.plan import draw
from robustness.drill.rounds import play
from robustness.drill.site import Site
from robustness.drill.tally import Tally, print_tallies

ISOLATE = Path(__file__).resolve().parents[2] / "harness/isolate"
BUILD_LAST_RELEASE = Path(__file__).resolve().with_name("build-last-release")
BUILD_OLDER = Path(__file__).resolve().parents[2] / "compat/build-older.sh"
SEED_TIMEOUT_S = 900
TALLY_PREFIX = "tally: "  # A child's first line has its counts.


@dataclass(frozen=True)
class Result:
    is_ok: bool
    report: str
    tally: Tally


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev drill", description=__doc__)
    task = parser.add_mutually_exclusive_group(required=True)
    task.add_argument("--seeds", type=parse_seeds, default=[], help="A..B, or A,B,C")
    task.add_argument("--canaries", action="store_true", help="check that planted faults fail")
    parser.add_argument("--pairs", action="store_true", help="draw two members with a witness")
    parser.add_argument("--bin", type=Path, help="programs to test; by default build/release/bin")
    parser.add_argument(
        "--last-release",
        type=Path,
        help="directory with the last release's etcd; without --bin, the drill builds it",
    )
    parser.add_argument("--minutes", type=float, default="inf", help="start no seed after this time")
    parser.add_argument("--jobs", type=int, default=4, help="seeds at a time")
    parser.add_argument("--verbose", action="store_true", help="print the events of every seed")
    parser.add_argument("--child", action="store_true", help=argparse.SUPPRESS)
    return parser.parse_args()


def arguments(options: argparse.Namespace, seed: int) -> list[str]:
    release = ["--last-release", str(options.last_release)] if options.last_release else []
    return ["--seeds", str(seed), "--bin", str(options.bin), *release] + ["--pairs"] * options.pairs


def report_failure(site: Site, headline: str, command: list[str]) -> None:
    print(headline, site.journal.read_text(), sep="\n", end="")
    for host in site.cluster.hosts:
        for line in host.last_warnings():
            print(line)
    print(f"The logs are in {site.cluster.work}. To repeat: ./dev drill {shlex.join(command)}")


def run_seed(options: argparse.Namespace, seed: int) -> bool:
    programs = {"ours": options.bin.resolve() / "etcd", "go": GO_ETCD}
    if options.last_release:
        programs["release"] = options.last_release.resolve() / "etcd"
    plan = pairs.draw(seed) if options.pairs else draw(seed)
    work = Path(tempfile.mkdtemp(prefix=f"drill-{seed}-"))
    if older := plan.settings.older:
        name = "etcd-last-release" if older == "3.6" else f"etcd-{older}"
        programs = {"ours": programs["ours"], "go": GO_ETCD.with_name(name)}
    site, failure = (PairSite if options.pairs else Site)(work, plan.settings, programs), None
    try:
        pairs.play(site, plan) if isinstance(site, PairSite) else play(site, plan)
    except Violation as violation:
        failure = str(violation)
    except (NoAnswer, OSError, RuntimeError, AssertionError):
        failure = "the drill cannot continue: " + traceback.format_exc()
    finally:
        took = f"{time.monotonic() - site.begun:.0f} s"
        site.close()
    print(TALLY_PREFIX + json.dumps(asdict(site.tally)))
    if failure:
        report_failure(site, f"FAILED: seed {seed} ({took}): {failure}", arguments(options, seed))
        return False
    kinds = "; ".join(", ".join(event.kind for event in events) for events in plan.rounds)
    print(f"ok: seed {seed} ({took}): {kinds}")
    if options.verbose:
        print(site.journal.read_text(), end="")
    shutil.rmtree(work)
    return True


def run_isolated(options: argparse.Namespace, seed: int) -> Result:
    command = [str(ISOLATE), "-m", "robustness.drill", "--child", *arguments(options, seed)]
    command += ["--verbose"] * options.verbose
    try:
        done = subprocess.run(command, timeout=SEED_TIMEOUT_S, check=False, stdout=subprocess.PIPE)
    except subprocess.TimeoutExpired:
        return Result(False, f"FAILED: seed {seed} has not ended in {SEED_TIMEOUT_S} s\n", Tally())
    counts, _, report = done.stdout.decode().partition("\n")
    if not counts.startswith(TALLY_PREFIX):
        return Result(False, f"FAILED: seed {seed} has ended without a verdict\n", Tally())
    tally = Tally(**json.loads(counts.removeprefix(TALLY_PREFIX)))
    return Result(done.returncode == 0, report, tally)


def run_seeds(options: argparse.Namespace) -> bool:
    end = time.monotonic() + 60 * options.minutes
    results: list[tuple[int, Result]] = []

    def run_and_print(seed: int) -> None:
        if time.monotonic() < end:
            result = run_isolated(options, seed)
            results.append((seed, result))
            print(result.report, end="", flush=True)

    with ThreadPoolExecutor(options.jobs) as pool:
        list(pool.map(run_and_print, options.seeds))
    print_tallies([result.tally for _, result in results])
    failed = sorted(seed for seed, result in results if not result.is_ok)
    print(f"{len(failed)} of {len(results)} seeds have failed", *failed)
    return not failed


def run_canary(options: argparse.Namespace, canary: Canary) -> bool:
    seed, wrappers = canary.find_seed(), Path(tempfile.mkdtemp(prefix="drill-canary-"))
    canary.plant(options.bin, wrappers)
    report = run_isolated(argparse.Namespace(**vars(options) | {"bin": wrappers}), seed).report
    if not canary.is_caught(report.partition("\n")[0]):
        print(f"FAILED: the drill has missed that {canary.name}\n{report}", end="", flush=True)
        return False
    print(f"ok: seed {seed} fails if {canary.name}: {canary.judge}", flush=True)
    for directory in (wrappers, *re.findall(r"(?m)^The logs are in (.+)\. To repeat", report)):
        shutil.rmtree(directory)
    return True


def run_canaries(options: argparse.Namespace) -> bool:
    with ThreadPoolExecutor(options.jobs) as pool:
        caught = list(pool.map(lambda canary: run_canary(options, canary), CANARIES))
    return all(caught)


def main() -> bool:
    options = parse_options()
    if options.child:
        return run_seed(options, options.seeds[0])
    if not GO_ETCD.exists():
        print("skipped: the drill needs Go's etcd from tests/compat/build.sh")
        return True
    if skipped := subprocess.check_output([ISOLATE, "-c", ""], text=True):
        print(skipped, end="")
        return True
    if options.pairs and not VERSITYGW.exists():
        print("skipped: the pairs need the S3 server from tests/compat/s3/build.sh")
        return True
    usual_seeds = [] if options.pairs else options.seeds
    if options.seeds and not options.bin and not options.last_release:
        if subprocess.run([BUILD_LAST_RELEASE], check=False).returncode != 0:
            return False
        options.last_release = Path("build/last-release")
    if older := {draw(seed).settings.older for seed in usual_seeds} - {"", "3.6"}:
        subprocess.run([BUILD_OLDER, *older], check=True)
    options.bin = options.bin or Path("build/release/bin")
    return run_canaries(options) if options.canaries else run_seeds(options)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
