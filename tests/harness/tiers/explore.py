"""The steps of `./dev test explore`. Fuzzers, simulator and drill run side by side."""

from __future__ import annotations

import math
import random

from harness.tiers.step import CORES, Load, Step
from harness.tiers.steps import ALONE, FUZZERS, ONE_CORE, PAIRS_SCENE, SIM, WITH_LAST_RELEASE

NEEDS = (*WITH_LAST_RELEASE, "build/s3", "build/sim", "build/fuzz")
SHARE_OF_PAIRS = 0.25
SPARE_MINUTES = 30  # The last seed starts just before the end.


def searches(hours: float) -> list[Step]:
    minutes = 60 * hours
    for_pairs = minutes * SHARE_OF_PAIRS
    first = random.randrange(10**6, 10**9)  # The other tiers use lower seeds.
    simulate = f"nice {SIM} --quiet --from {first} --minutes"
    drill = f"./dev drill --seeds {first}..{first + math.ceil(100 * minutes)} --minutes"
    fuzz_seconds = math.ceil(60 * minutes * min(1, max(1, CORES - 1) / len(FUZZERS)))

    def search(name: str, command: str, load: Load = ONE_CORE) -> Step:
        return Step(f"explore/{name}", command, load, NEEDS, ("explore",), minutes + SPARE_MINUTES)

    return [
        search("drill", f"{drill} {minutes - for_pairs:g}", ALONE),
        search("drill-pairs", f"{drill} {for_pairs:g} --pairs", ALONE),
        search("sim", f"{simulate} {minutes - for_pairs:g}"),
        search("sim-pairs", f"{simulate} {for_pairs:g} {PAIRS_SCENE}"),
        *(search(name, f"nice tools/fuzz {fuzz_seconds} {name}") for name in FUZZERS),
    ]
