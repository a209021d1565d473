"""Draws the settings and the events of a seed. Timing is the only other input of a run."""

from __future__ import annotations

import random
from dataclasses import dataclass, replace
from typing import TypeVar

Choice = TypeVar("Choice")

# The numbers are weights.
FAULTS = {"kill": 2, "pause": 1, "partition": 2, "rot": 2, "fill": 1}
ACCIDENTS = {"wipe": 3, "roll_back": 3, "mount_late": 3, "force": 3, "swap": 1, "clone": 1}
ACCIDENTS |= {"stage": 1, "restore_in_turn": 1}
PROCEDURES = {"replace": 2, "grow": 2, "shrink": 1, "restore_snapshot": 2, "restore_archive": 2}
PROCEDURES |= {"recover": 3, "upgrade": 1, "go_back": 1}
MISTAKES = {"stage_settings": 1, "leave_restore": 1, "leave_bootstrap": 1}
SERIES = "restore_repeatedly"
RESTARTS = {"rot": 5, "wipe": 3, "mount_late": 3, "roll_back": 1, "force": 1}


@dataclass(frozen=True)
class Settings:
    programs: tuple[str, ...]  # For each founder: "ours", "go" or "release".
    tls: bool
    users: bool
    archive: bool
    join: bool
    wal_dir: bool
    repair: str
    state: str  # The value of ETCD_INITIAL_CLUSTER_STATE after the first start.
    snapshot_count: int
    config_file: bool = False
    churn: bool = False
    older: str = ""  # If set, all programs but ours are this release of etcd.
    priorities: tuple[int, ...] = (0,)  # The hosts take these in turn.
    short_of_memory: bool = False
    cores: str = ""  # The servers' GOMAXPROCS.
    service_user: bool = False  # If not, the servers run as root, like the commands.
    witness: str = ""  # "bucket" or "directory", in the seeds of --pairs.
    replica: bool = False
    cancels: bool = False  # The operator cancels each rejoin once.
    zeroes_fences: bool = False  # A fenced member starts with a zeroed note before its rejoin.

    @property
    def has_35(self) -> bool:
        return self.older.startswith("3.5")


@dataclass(frozen=True)
class Event:
    kind: str
    scope: str  # "one", "most" or "all" hosts.
    seed: int  # For the event's own choices, such as its hosts.


@dataclass(frozen=True)
class Plan:
    settings: Settings
    rounds: list[list[Event]]  # Each begins and ends with one whole cluster.


def pick(chance: random.Random, weights: dict[Choice, int]) -> Choice:
    return chance.choices(list(weights), list(weights.values()))[0]


def draw_settings(chance: random.Random) -> Settings:
    size, is_mixed = pick(chance, {1: 1, 3: 8, 5: 1}), chance.random() < 0.3
    others = {"ours": 1, "go": 2, "release": 1} if is_mixed else {"ours": 1}
    return Settings(
        programs=("ours", *(pick(chance, others) for _ in range(size - 1))),
        tls=chance.random() < 0.3,
        users=chance.random() < 0.3,
        archive=chance.random() < 0.4,
        join=chance.random() < 0.6,
        wal_dir=chance.random() < 0.3,
        repair=pick(chance, {"safe": 8, "lossy": 1, "never": 1}),
        state=pick(chance, {"new": 2, "existing": 1}),
        snapshot_count=pick(chance, {50: 1, 10000: 2}),
    )


def draw_event(chance: random.Random, kinds: dict[str, int]) -> Event:
    scope = pick(chance, {"one": 2, "most": 2, "all": 1})
    return Event(pick(chance, kinds), scope, chance.getrandbits(32))


def draw(seed: int) -> Plan:
    """A procedure, a round with an accident, and a round of any events, in any order.

    At times a second procedure follows, which meets what the first has left behind. At times a
    last round has a mistake in the settings, and an event that makes members start again. At
    times several restores in a row come first or last.

    Add new draws at the end, so that the seeds of CI keep their events.
    """
    chance = random.Random(seed)
    settings = draw_settings(chance)
    faults = [draw_event(chance, FAULTS) for _ in range(chance.randint(0, 1))]
    rounds = [
        [draw_event(chance, PROCEDURES)],
        [*faults, draw_event(chance, ACCIDENTS)],
        [draw_event(chance, pick_family(chance)) for _ in range(chance.randint(1, 2))],
    ]
    chance.shuffle(rounds)
    if chance.random() < 0.4:
        rounds.append([draw_event(chance, PROCEDURES)])
    if chance.random() < 0.6:
        rounds.append([draw_event(chance, MISTAKES), draw_event(chance, RESTARTS)])
    settings = replace(settings, config_file=chance.random() < 0.5, churn=chance.random() < 0.4)
    if chance.random() < (0.5 if settings.archive else 0.1):
        rounds.insert(chance.choice((0, len(rounds))), [draw_event(chance, {SERIES: 1})])
    if chance.random() < 0.2 and len(settings.programs) > 1:
        programs = (*settings.programs[:-1], "go")  # One such founder keeps the cluster at 3.5.
        older = "3.5.37" if settings.users else "3.5.16"
        settings = replace(settings, programs=programs, older=older)
    if chance.random() < 0.3:
        settings = replace(settings, priorities=tuple(chance.choices(range(-1, 3), k=3)))
    if chance.random() < 0.25 and len(settings.programs) > 1:
        rounds.append([Event("spoil_links", "one", chance.getrandbits(32))])
    if chance.random() < 0.2:
        settings = replace(settings, short_of_memory=True)
    settings = replace(settings, service_user=chance.random() < 0.4)
    if chance.random() < (0.5 if "go" in settings.programs else 0.1) and not settings.older:
        settings = replace(settings, older="3.6")
    settings = replace(settings, cancels=chance.random() < 0.5)
    if chance.random() < 0.2:
        rounds.append([Event("cancel_rejoin", "one", chance.getrandbits(32))])
    if chance.random() < 0.6 and settings.archive:
        rounds.append([Event("unequal_archive", "one", chance.getrandbits(32))])
    settings = replace(settings, cores=chance.choice(("", "1", "8", "32")))
    for kind in ("zero_note", "remove_with_data"):
        if chance.random() < 0.25:
            rounds.append([Event(kind, "one", chance.getrandbits(32))])
    settings = replace(settings, zeroes_fences=chance.random() < 0.5)
    if chance.random() < 0.3:
        rounds.append([Event("fill_prefix", "one", chance.getrandbits(32))])
    if settings.tls:  # It stays the last round, since later hosts would lack the new CA.
        rounds.append([Event("change_certificates", "one", chance.getrandbits(32))])
    return Plan(settings, rounds)


def pick_family(chance: random.Random) -> dict[str, int]:
    return FAULTS if chance.random() < 0.7 else ACCIDENTS
