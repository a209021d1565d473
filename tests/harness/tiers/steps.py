"""Every check of the project. `./dev test`, `.ci/run` and `./dev test all` choose from this list.

Steps start in this order, as soon as their needs have passed and their load fits.
"""

from __future__ import annotations

from pathlib import Path

from harness.tiers.step import CORES, SLOTS, Load, Step

TEST, CI, BOTH = ("test",), ("ci",), ("test", "ci")

COMPUTES = Load(cores=CORES)  # Runs with `nice`, so that the steps beside it are not delayed.
ONE_CORE = Load(cores=1)
WAITS = Load(slots=1)
ALONE = Load(slots=SLOTS)  # Measures delays, or runs many clusters itself.
UNIT = Load(cores=CORES, slots=1)

BIN = "build/release/bin"
PROGRAMS = ("build/release",)
WITH_GO = ("build/release", "build/reference")
WITH_OLDER = (*WITH_GO, "build/older")
WITH_ALL_OLDER = (*WITH_OLDER, "build/older-more")
WITH_LAST_RELEASE = (*WITH_ALL_OLDER, "build/last-release")
WITH_GOFAIL = (*WITH_GO, "build/gofail")
WITH_KUBE = (*WITH_GO, "build/kube")
FOR_PACKAGES = ("build/older", "chart/render")  # Debian's package of etcd, and Helm.
WITH_PACKAGES = ("package/all", "build/reference")
HELM = 'PATH="$PATH:$PWD/build/tools/helm/bin"'
API_SERVER = 'PATH="$PATH:$PWD/build/reference"'
MANY_CORES = "GOMAXPROCS=32"
QUICK_SCENES = f"tests/harness/pytest {BIN} tests -m 'not slow'"
JUDGE = "tests/harness/isolate -m e2e.failover.judge"
PLANTS = ("build/plants",)
PLANTED_SIM = "build/plants/bin/etcd_sim"
KUBERNETES = "build/tools/kube-apiserver/bin"
SOURCES = Path(__file__).parents[3] / "src"
LANGUAGES = ("go", "java", "python", "node", "rust")
FUZZ_SECONDS = 120


def build(name: str, command: str, tiers: tuple[str, ...] = ()) -> Step:
    return Step(f"build/{name}", command, COMPUTES, (), tiers, 120)


def unit(preset: str, tiers: tuple[str, ...] = ()) -> list[Step]:
    """The tests of raft read the scripts of Go's raft, which come with the reference."""
    compiles = build(f"{preset}-tests", f"./dev build {preset}", tiers)
    needs = (compiles.name, "build/reference")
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
    return Step(name, command, load, needs, tiers, 20 if tiers else 120)


def suite(name: str, flags: str = "", tiers: tuple[str, ...] = (), load: Load = WAITS) -> Step:
    """A list of etcd's own tests."""
    words = f"suites -list tests/compat/suites/{name}.txt -retries 1 -compare {flags}"
    needs = WITH_GOFAIL if "gofail" in flags else WITH_GO
    return compat(f"suites/{name}", words, tiers, load, needs)


def kube(name: str, flags: str = "") -> Step:
    return compat(f"kube/{name}", f"kube {flags}", (), ALONE, WITH_KUBE)


def simulation(seeds: str, tiers: tuple[str, ...] = ()) -> Step:
    command = f"nice {BIN}/etcd_sim --seeds {seeds} --quiet"
    return Step(f"sim/{seeds}", command, ONE_CORE, ("build/sim",), tiers, 60)


def soak(preset: str, needs: str) -> Step:
    command = f"{MANY_CORES} ./dev soak 10 --bin build/{preset}/bin"
    return Step(f"soak/{preset}", command, ALONE, (needs,))


def fuzzer(file: Path) -> Step:
    name = f"{file.relative_to(SOURCES).parts[0]}_{file.stem}"
    return Step(f"fuzz/{name}", f"nice tools/fuzz {FUZZ_SECONDS} {name}", ONE_CORE, ("build/fuzz",))


STEPS = [
    Step("lint/changed", "./dev lint changed", COMPUTES, (), CI, 60),
    build("reference", "tests/compat/build.sh", BOTH),
    build("older", "tests/compat/build-older.sh 3.4 3.5.16", BOTH),
    build("release", "./dev build release programs etcdpp", BOTH),
    build("sim", "./dev build release etcd_sim", BOTH),
    build("fuzz-objects", "./dev build fuzz fuzz_objects", CI),
    simulation("1..250", BOTH),
    simulation("251..500", BOTH),
    *unit("release", TEST),
    *unit("dev", CI),
    # The built programs, beside the builds above.
    suite("one-node", "", BOTH, ALONE),
    suite("peers", "", BOTH, ALONE),
    Step("scenes/quick", QUICK_SCENES, ALONE, WITH_OLDER, BOTH),
    Step("drill/sample", f"./dev drill --seeds 2,7,11 --bin {BIN}", Load(slots=2), WITH_GO, BOTH),
    Step("failover/sample", f"{JUDGE} --only 'follower cut off$'", Load(slots=2), WITH_GO, BOTH),
    compat("compat/badinput", "", BOTH),
    Step("manual", "tests/manual/run", WAITS, WITH_OLDER, BOTH),
    *(suite(name, "-jobs 2", BOTH) for name in ("tls", "auth", "cluster-sample")),
    compat("compat/ctlcheck", "", BOTH),
    compat("compat/swap", "", BOTH),
    compat("compat/gatewaycheck", "", BOTH),
    compat("compat/lagcheck", "", BOTH),
    compat("compat/certcheck", "", BOTH),
    compat("compat/utlcheck", "", BOTH),
    compat("compat/restorecheck", "", BOTH),
    compat("compat/cachewait", "", BOTH),
    compat("compat/h2spec", "", BOTH),
    compat("compat/archive-sample", "archive -trouble gone", BOTH),
    compat("compat/killtest-sample", "killtest -cycles 10", BOTH),
    compat("compat/apicheck-sample", "apicheck -seeds 1", BOTH),
    compat("compat/encodings-sample", "encodings -requests 4000", BOTH),
    compat("compat/loglife-sample", "loglife -only one", BOTH),
    compat("compat/faults-sample", "faults -cycles 1 -only leader", BOTH),
    compat("compat/proxycheck-sample", "proxycheck -only proxy-auth -seeds 1 -faults 5", BOTH),
    Step("compat/tools", "tests/compat/test-tools.sh", WAITS, ("build/reference",), BOTH),
    Step("released", f"tests/release/released/check {BIN}", WAITS, PROGRAMS, BOTH),
    Step("chart/render", "tests/release/chart/render", WAITS, (), BOTH),
    Step("package/contents", f"packaging/check_contents --bin {BIN}", WAITS, PROGRAMS, BOTH),
    Step("console/quick", f"tests/e2e/console/run {BIN} quick", WAITS, PROGRAMS, BOTH),
    # Only `all` has the remaining steps. These compute.
    Step("build/older-more", "tests/compat/build-older.sh", COMPUTES, ("build/older",), (), 120),
    build("last-release", "tests/robustness/drill/build-last-release"),
    build("gofail", "./dev build gofail etcd"),
    build("kube", "tests/compat/kube/build.sh"),
    Step("build/s3", "tests/compat/s3/build.sh", COMPUTES, PROGRAMS, (), 120),
    *unit("tsan"),
    *unit("checks"),
    *unit("edit"),
    build("fuzz", "./dev build fuzz fuzzers"),
    *map(fuzzer, sorted(SOURCES.rglob("*_fuzz.cc"))),
    build("plants", "./dev build plants etcd_sim archive_test"),
    Step("plants/sim", f"nice {PLANTED_SIM} --plants --seeds 1..2000", ONE_CORE, PLANTS, (), 90),
    Step("plants/archive", "nice tests/e2e/archive/seeds 10000 plants", COMPUTES, PLANTS, (), 60),
    simulation("501..2000"),
    Step(
        "sim/lost-proposals",
        f"nice {BIN}/etcd_sim --scene 28 --seeds 1..10000 --quiet",
        ONE_CORE,
        ("build/sim",),
        (),
        60,
    ),
    Step("model", "nice tests/robustness/model/run", ONE_CORE),
    Step(
        "sim/pairs",
        f"nice {BIN}/etcd_sim --scene 29 --seeds 1..10000 --quiet",
        ONE_CORE,
        ("build/sim",),
        (),
        60,
    ),
    Step("mutants", "nice tests/mutants/run", ONE_CORE, ("build/edit-tests",), (), 180),
    *unit("arm64"),
    Step("package/all", f"{HELM} ./dev package arm64 --check", UNIT, FOR_PACKAGES, (), 150),
    Step("package/programs", "tests/release/package/try-programs", ALONE, WITH_PACKAGES, (), 60),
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
        load=ALONE,
        needs=WITH_GOFAIL,
    ),
    compat("compat/cluster"),
    compat("compat/killtest"),
    compat("compat/apicheck"),
    compat("compat/encodings"),
    compat("compat/loglife"),
    compat("compat/authstate"),
    compat("compat/s3"),
    compat("compat/proxycheck"),
    compat("compat/proxycheck-go", "proxycheck -go-members -seeds 1"),
    compat("compat/archive", "archive -only troubles"),
    compat("compat/traces"),
    compat("compat/faults", "faults -cycles 2"),
    compat("compat/faults-mixed", "faults -cycles 2 -mixed"),
    compat("compat/wakeup", "", (), ALONE),
    *(compat(f"clients/{language}", f"clients {language}") for language in LANGUAGES),
    Step("clients/locks", "./dev client locks", WAITS, WITH_GO),
    kube("objects"),
    kube("wait", "-wait 20s -members 3"),
    kube("quota", "-quota 300"),
    kube("restore", "-restore -members 3"),
    Step("kube/storage", "tests/compat/kube/storage-tests.sh", ALONE, PROGRAMS, (), 120),
    Step("chart/scenes", "./dev chart", ALONE, WITH_GO, (), 60),
    Step(
        "kube/put-back",
        f"tests/compat/kube/put-back {KUBERNETES}",
        WAITS,
        ("chart/scenes",),
        limit_minutes=40,
    ),
    Step("console/all", "./dev console", ALONE, WITH_KUBE, (), 60),
    Step(
        "scenes/slow",
        f"{API_SERVER} tests/harness/pytest {BIN} tests -m slow",
        ALONE,
        (*WITH_LAST_RELEASE, "build/s3", "build/kube"),
        (),
        60,
    ),
    Step("scenes/many-cores", f"{MANY_CORES} {QUICK_SCENES}", ALONE, WITH_OLDER),
    Step("drill/canaries", f"./dev drill --canaries --bin {BIN}", ALONE, WITH_ALL_OLDER),
    Step("drill/more", "./dev drill --seeds 1..40,132,134", ALONE, WITH_LAST_RELEASE, (), 120),
    Step("drill/pairs", "./dev drill --pairs --seeds 1..40", ALONE, (*WITH_GO, "build/s3"), (), 60),
    Step("failover/judge", "./dev failover judge", ALONE, WITH_GO, (), 60),
    Step("guest", "./dev guest", ALONE, PROGRAMS, (), 90),
    Step("links/calm", "./dev links calm 30", ALONE, WITH_GO, (), 60),
    soak("dev", "build/dev-tests"),
    soak("tsan", "build/tsan-tests"),
    Step("soak/year", "./dev soak year", ALONE, (*PROGRAMS, "build/s3"), (), 60),
]
