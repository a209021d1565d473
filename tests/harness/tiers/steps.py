"""Every check of the project. The tiers of `./dev test` choose from this list.

Steps start in this order, as soon as their needs have passed and their load fits.
"""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from harness.tiers.step import CORES, SLOTS, Load, Step

TEST, CI, RELEASE = ("test",), ("ci",), ("release",)

COMPUTES = Load(cores=CORES)  # Runs with `nice`, so that the steps beside it are not delayed.
ONE_CORE = Load(cores=1)
WAITS = Load(slots=1)
ALONE = Load(slots=SLOTS)  # Measures delays, or runs many clusters itself.
UNIT = Load(cores=CORES, slots=1)

BIN = "build/release/bin"
PACKAGED_BIN = "build/packaged/bin"
SERVER = f'-etcd "$PWD/{BIN}/etcd"'
SIM = f"{BIN}/etcd_sim"
PAIRS_SCENE = "--scene 29"
PROGRAMS = ("build/release",)
WITH_GO = ("build/release", "build/reference")
WITH_OLDER = (*WITH_GO, "build/older")
WITH_ALL_OLDER = (*WITH_OLDER, "build/older-more")
WITH_LAST_RELEASE = (*WITH_ALL_OLDER, "build/last-release")
WITH_GOFAIL = (*WITH_GO, "build/gofail")
WITH_KUBE = (*WITH_GO, "build/kube")
FOR_PACKAGES = ("build/older", "chart/render")  # Debian's package of etcd, and Helm.
WITH_PACKAGES = ("package/unpack", "build/reference")
HELM = 'PATH="$PATH:$PWD/build/tools/helm/bin"'
API_SERVER = 'PATH="$PATH:$PWD/build/reference"'
MANY_CORES = "GOMAXPROCS=32"
SAMPLE_SCENES = (
    f"HARNESS_NEEDS_NO_ROOT=1 tests/harness/pytest {BIN} tests -m 'sample and not slow'"
)
QUICK_SCENES = f"tests/harness/pytest {BIN} tests -m 'not slow'"
JUDGE = "tests/harness/isolate -m e2e.failover.judge"
OBJECTS = "tests/harness/isolate -m robustness.objects"
TRY_PROGRAMS = "tests/release/package/try-programs"
KUBE_STORAGE = "tests/compat/kube/storage-tests.sh"
PLANTS = ("build/plants",)
PLANTED_SIM = "build/plants/bin/etcd_sim --plants"
ARCHIVE_SEEDS = "tests/e2e/archive/seeds"
KUBERNETES = "build/tools/kube-apiserver/bin"
SOURCES = Path(__file__).parents[3] / "src"
LANGUAGES = ("go", "java", "python", "node", "rust")
FUZZERS = [
    f"{file.relative_to(SOURCES).parts[0]}_{file.stem}"
    for file in sorted(SOURCES.rglob("*_fuzz.cc"))
]
FUZZ_SECONDS = 120


def build(name: str, command: str, tiers: tuple[str, ...] = ()) -> Step:
    return Step(f"build/{name}", command, COMPUTES, (), tiers, 120)


def unit(preset: str, tiers: tuple[str, ...] = ()) -> list[Step]:
    """The reference brings the scripts of Go's raft. Without them, raft's tests skip those."""
    compiles = build(f"{preset}-tests", f"./dev build {preset}", tiers)
    needs = (compiles.name,) if tiers == TEST else (compiles.name, "build/reference")
    return [compiles, Step(f"unit/{preset}", f"./dev unit {preset}", UNIT, needs, tiers, 90)]


def compat(
    name: str,
    words: str = "",
    tiers: tuple[str, ...] = (),
    load: Load = WAITS,
    needs: tuple[str, ...] = WITH_GO,
) -> Step:
    """A tool of tests/compat, by default the one that the name ends with."""
    tool, *flags = (words or name.split("/")[-1]).split()
    work = f'-work "$PWD/build/compat/{name.removeprefix("compat/").replace("/", "-")}"'
    command = " ".join(["tests/compat/run.sh", tool, work, *flags])
    return Step(name, command, load, needs, tiers, 20 if "ci" in tiers else 120)


def suite(name: str, flags: str = "", tiers: tuple[str, ...] = (), load: Load = WAITS) -> Step:
    """A list of etcd's own tests."""
    server, needs = ("", WITH_GOFAIL) if "gofail" in flags else (SERVER, WITH_GO)
    words = f"suites -list tests/compat/suites/{name}.txt -retries 1 -compare {server} {flags}"
    return compat(f"suites/{name}", words, tiers + RELEASE, load, needs)


def kube(name: str, flags: str = "") -> Step:
    return compat(f"kube/{name}", f"kube {SERVER} {flags}", RELEASE, ALONE, WITH_KUBE)


def simulation(seeds: str, tiers: tuple[str, ...] = ()) -> Step:
    command = f"nice {SIM} --seeds {seeds} --quiet"
    return Step(f"sim/{seeds}", command, ONE_CORE, ("build/sim",), tiers, 60)


def soak(preset: str, tiers: tuple[str, ...] = ()) -> Step:
    command = f"{MANY_CORES} ./dev soak 10 --bin build/{preset}/bin"
    return Step(f"soak/{preset}", command, ALONE, (f"build/{preset}-tests",), tiers)


def fuzzer(name: str) -> Step:
    return Step(f"fuzz/{name}", f"nice tools/fuzz {FUZZ_SECONDS} {name}", ONE_CORE, ("build/fuzz",))


def with_packaged_programs(steps: list[Step]) -> list[Step]:
    """The steps of a release take the programs of `./dev package` instead of this host's build."""

    def packaged(step: Step) -> Step:
        command = step.command.replace(BIN, PACKAGED_BIN)
        return replace(step, command=command, needs=(*step.needs, "package/unpack"))

    return [packaged(s) if "release" in s.tiers and BIN in s.command else s for s in steps]


STEPS = [
    Step("lint/changed", "./dev lint changed", COMPUTES, (), CI, 60),
    build("reference", "tests/compat/build.sh", CI),
    build("older", "tests/compat/build-older.sh 3.4 3.5.16", CI),
    build("release", "./dev build release programs etcdpp", CI),
    build("sim", "./dev build release etcd_sim", CI),
    Step("portable/gcc-12", "nice tests/release/portable/gcc-12", ONE_CORE, (), CI),
    simulation("1..100", TEST),
    simulation("1..250", CI),
    simulation("251..500", CI),
    *unit("release", TEST),
    *unit("dev", CI),
    Step("build/dev-fuzzers", "./dev build dev fuzzers", COMPUTES, ("build/dev-tests",), CI),
    # The built programs, beside the builds above.
    suite("one-node", "", CI, ALONE),
    suite("peers", "", CI, ALONE),
    Step("scenes/sample", SAMPLE_SCENES, ALONE, PROGRAMS, TEST),
    Step("scenes/quick", QUICK_SCENES, ALONE, WITH_OLDER, CI),
    Step("drill/sample", f"./dev drill --seeds 2,7,11 --bin {BIN}", Load(slots=2), WITH_GO, CI),
    Step("failover/sample", f"{JUDGE} --only 'follower cut off$'", Load(slots=2), WITH_GO, CI),
    compat("compat/badinput", "", CI),
    Step("manual", "tests/manual/run", WAITS, WITH_OLDER, CI),
    *(suite(name, "-jobs 2", CI) for name in ("tls", "auth", "cluster-sample")),
    compat("compat/ctlcheck", "", CI),
    compat("compat/swap", "", CI),
    compat("compat/gatewaycheck", "", CI),
    compat("compat/lagcheck", "", CI),
    compat("compat/certcheck", "", CI),
    compat("compat/utlcheck", "", CI),
    compat("compat/restorecheck", "", CI),
    compat("compat/cachewait", "", CI),
    compat("compat/h2spec", "", CI),
    compat("compat/apicheck-sample", "apicheck -seeds 1", CI),
    compat("compat/encodings-sample", "encodings -requests 4000", CI),
    compat("compat/loglife-sample", "loglife -only one", CI),
    compat("compat/proxycheck-sample", "proxycheck -only proxy-auth -seeds 1 -faults 5", CI),
    Step("compat/tools", "tests/compat/test-tools.sh", WAITS, ("build/reference",), CI),
    Step("released", f"tests/release/released/check {BIN}", WAITS, PROGRAMS, CI + RELEASE),
    Step("chart/render", "tests/harness/python tests/release/chart/render.py", WAITS, (), CI),
    Step("package/contents", f"packaging/check_contents --bin {BIN}", WAITS, PROGRAMS, CI),
    Step("console/quick", f"tests/e2e/console/run {BIN} quick", WAITS, PROGRAMS, CI),
    # CI leaves out the remaining steps. These compute.
    Step("build/older-more", "tests/compat/build-older.sh", COMPUTES, ("build/older",), (), 120),
    build("last-release", "tests/robustness/drill/build-last-release"),
    build("gofail", "./dev build gofail etcd"),
    Step("build/s3", "tests/compat/s3/build.sh", COMPUTES, PROGRAMS, (), 120),
    Step("package/all", f"{HELM} ./dev package arm64 --check", COMPUTES, FOR_PACKAGES, (), 150),
    Step("package/unpack", f"tests/release/package/unpack {PACKAGED_BIN}", WAITS, ("package/all",)),
    Step("package/programs", f"{TRY_PROGRAMS} {PACKAGED_BIN}", ALONE, WITH_PACKAGES, RELEASE, 60),
    build("kube", "tests/compat/kube/build.sh"),
    *unit("tsan", RELEASE),
    *unit("checks"),
    *unit("edit"),
    build("fuzz", "./dev build fuzz fuzzers"),
    *map(fuzzer, FUZZERS),
    build("plants", "./dev build plants etcd_sim archive_test"),
    Step("plants/sim", f"nice {PLANTED_SIM} --seeds 1..2000", ONE_CORE, PLANTS, RELEASE, 90),
    Step("plants/archive", f"nice {ARCHIVE_SEEDS} 10000 plants", COMPUTES, PLANTS, RELEASE, 60),
    simulation("501..2000"),
    Step(
        "sim/lost-proposals",
        f"nice {SIM} --scene 28 --seeds 1..10000 --quiet",
        ONE_CORE,
        ("build/sim",),
        (),
        60,
    ),
    Step("model", "nice tests/robustness/model/run", ONE_CORE, (), RELEASE),
    Step(
        "sim/pairs",
        f"nice {SIM} {PAIRS_SCENE} --seeds 1..10000 --quiet",
        ONE_CORE,
        ("build/sim",),
        (),
        60,
    ),
    Step("mutants", "nice tests/mutants/run", ONE_CORE, ("build/edit-tests",), (), 180),
    *unit("arm64"),
    Step("portable/debian-13", "tests/release/portable/debian-13", UNIT, ("build/reference",), (), 120),
    Step("portable/conda", "tests/release/portable/conda", UNIT, ("build/reference",), (), 90),
    Step("portable/workflow", "tests/release/portable/workflow", WAITS),
    Step("lint/all", "./dev lint", COMPUTES, (), (), 120),
    build("benchmarks", "./dev build release benchmarks"),
    # These mostly wait.
    *(suite(name, "-jobs 2") for name in ("one-node-more", "three-members", "discovery")),
    *(suite(name, "-jobs 2") for name in ("variants", "behind-proxies")),
    suite("proxies"),
    suite("failpoints", "-etcd build/gofail/bin/etcd"),
    compat(
        "suites/robustness",
        "suites -list tests/compat/suites/robustness.txt -retries 2 -etcd build/gofail/bin/etcd",
        RELEASE,
        ALONE,
        WITH_GOFAIL,
    ),
    compat("compat/cluster", f"cluster {SERVER}", RELEASE),
    compat("compat/apicheck"),
    compat("compat/encodings"),
    compat("compat/loglife"),
    compat("compat/authstate"),
    compat("compat/proxycheck"),
    compat("compat/proxycheck-go", "proxycheck -go-members -seeds 1"),
    compat("compat/traces"),
    *(compat(f"clients/{language}", f"clients {language}") for language in LANGUAGES),
    Step("clients/locks", "./dev client locks", WAITS, WITH_GO),
    kube("objects"),
    kube("wait", "-wait 20s -members 3"),
    kube("quota", "-quota 300"),
    kube("restore", "-restore -members 3"),
    Step("kube/storage", f"{KUBE_STORAGE} {BIN}/etcd", ALONE, PROGRAMS, RELEASE, 120),
    Step("chart/scenes", f"tests/release/chart/run {BIN}", ALONE, WITH_GO, RELEASE, 60),
    Step(
        "kube/put-back",
        f"PATH=$PATH:$PWD/{KUBERNETES} {OBJECTS} --seeds 1..50 --bin {BIN}",
        WAITS,
        ("chart/scenes",),
        RELEASE,
        40,
    ),
    Step("console/all", "./dev console", ALONE, WITH_KUBE, (), 60),
    Step(
        "scenes/slow",
        f"{API_SERVER} tests/harness/pytest {BIN} tests -m slow",
        ALONE,
        (*WITH_LAST_RELEASE, "build/s3", "build/kube"),
        RELEASE,
        60,
    ),
    Step("scenes/many-cores", f"{MANY_CORES} {QUICK_SCENES}", ALONE, WITH_OLDER),
    Step("drill/canaries", f"./dev drill --canaries --bin {BIN}", ALONE, WITH_ALL_OLDER),
    Step("drill/more", "./dev drill --seeds 1..40,132,134", ALONE, WITH_LAST_RELEASE, (), 120),
    Step("drill/pairs", "./dev drill --pairs --seeds 1..40", ALONE, (*WITH_GO, "build/s3"), (), 60),
    Step("failover/judge", f"./dev failover judge --bin {BIN}", ALONE, WITH_GO, RELEASE, 60),
    Step("guest", "./dev guest", ALONE, PROGRAMS, (), 90),
    Step("links/wakeup", "./dev links wakeup 50", ALONE, WITH_GO),
    Step("links/calm", "./dev links calm 30", ALONE, WITH_GO, (), 60),
    soak("dev"),
    soak("tsan", RELEASE),
    Step("soak/year", "./dev soak year", ALONE, (*PROGRAMS, "build/s3"), RELEASE, 60),
]
