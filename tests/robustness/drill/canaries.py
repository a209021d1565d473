"""Faults that the drill must catch, each planted by a wrapper around the real program."""

from __future__ import annotations

import itertools
import random
import shlex
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from robustness.drill.judges import (
    CANCELED,
    KEPT,
    NO_CRASH,
    NO_REFUSAL,
    PREVIEW,
    REJOIN,
    SELF_REPAIR,
)
from robustness.drill.plan import Plan, draw
from robustness.drill.troubles import draw_rotten_part

REFUSAL = "refused by a canary"


@dataclass(frozen=True)
class Canary:
    name: str
    program: str
    script: str  # The wrapper runs this line before the program.
    fits: Callable[[Plan], bool]
    judge: str
    evidence: str  # The judge's verdict must contain this text.

    def find_seed(self) -> int:
        plans = ((seed, draw(seed)) for seed in itertools.count(1))
        return next(seed for seed, plan in plans if is_plain(plan) and self.fits(plan))

    def plant(self, real: Path, wrappers: Path) -> None:
        for name in ("etcd", "etcdctl", "etcdutl"):
            script = self.script if name == self.program else ""
            program = shlex.quote(str(real.resolve() / name))
            (wrappers / name).write_text(f'#!/bin/sh\n{script}\nexec {program} "$@"\n')
            (wrappers / name).chmod(0o755)

    def is_caught(self, verdict: str) -> bool:
        return verdict.startswith("FAILED") and self.judge in verdict and self.evidence in verdict


def is_plain(plan: Plan) -> bool:
    """Three members of ours that read their variables, and have the strict time limits."""
    settings = plan.settings
    extras = (settings.tls, settings.config_file, settings.short_of_memory, settings.service_user)
    return settings.programs == ("ours",) * 3 and settings.repair == "safe" and not any(extras)


def begins_with(plan: Plan, *kinds: str) -> bool:
    """Whether each of these events is a round of its own, in this order."""
    rounds = [[event.kind for event in events] for events in plan.rounds]
    return rounds[: len(kinds)] == [[kind] for kind in kinds]


def rots_one_database(plan: Plan) -> bool:
    event = plan.rounds[0][0]
    chance = random.Random(event.seed)
    chance.sample(plan.settings.programs, 1)  # The event draws its host first.
    return begins_with(plan, "rot") and event.scope == "one" and draw_rotten_part(chance) == "db"


def forces_every_member(plan: Plan) -> bool:
    return begins_with(plan, "force") and plan.rounds[0][0].scope == "all"


def rejoins_at_once(plan: Plan) -> bool:
    return forces_every_member(plan) and not plan.settings.cancels


def rejoins_without_wal_dir(plan: Plan) -> bool:
    return rejoins_at_once(plan) and not plan.settings.wal_dir


def cancels_a_rejoin(plan: Plan) -> bool:
    return forces_every_member(plan) and plan.settings.cancels


def restores_a_snapshot(plan: Plan) -> bool:
    return begins_with(plan, "restore_snapshot")


def restores_a_forked_archive(plan: Plan) -> bool:
    has_forked = plan.settings.archive and forces_every_member(plan)
    return has_forked and begins_with(plan, "force", "restore_archive")


def refusing(command: str, fits: Callable[[Plan], bool], judge: str) -> Canary:
    pattern = "*".join(command.split())
    script = f'case "$*" in {pattern}*) echo "Error: {REFUSAL}" >&2; exit 1;; esac'
    return Canary(f"{command} always refuses", "etcdutl", script, fits, judge, REFUSAL)


NO_REPAIRS = "export ETCD_REPAIR=never"
ABORT_ONCE = "[ -e aborted ] || { touch aborted; ulimit -c 0; kill -ABRT $$; }"
ERASE = '[ "$1 $3" != "rejoin --yes" ] || rm "$2"/member/snap/db "$2"/member/wal/*.wal'
CANARIES = (
    Canary("repairs are off", "etcd", NO_REPAIRS, rots_one_database, SELF_REPAIR, "by itself"),
    refusing("archive restore", restores_a_forked_archive, NO_REFUSAL),
    refusing("rejoin", rejoins_at_once, PREVIEW),
    refusing("rejoin --yes", rejoins_at_once, REJOIN),
    refusing("rejoin --cancel", cancels_a_rejoin, CANCELED),
    Canary("rejoin keeps nothing", "etcdutl", ERASE, rejoins_without_wal_dir, KEPT, "no file has"),
    refusing("snapshot restore", restores_a_snapshot, NO_REFUSAL),
    Canary("the first start aborts", "etcd", ABORT_ONCE, restores_a_snapshot, NO_CRASH, "SIGABRT"),
)
