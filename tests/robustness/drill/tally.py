"""Counts how often the judges had something to judge, and how often they made an exception."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field
from enum import StrEnum


class Allowance(StrEnum):
    NO_MAJORITY = "a round had no sound majority"
    SLOW = "a time limit was extended for TLS, another program or the smallest memory budget"
    EXIT = "a member exited after an accident, damage, a full disk or a change of members"
    USER_UNJUDGED = "a fault passed without Go's client"
    USER_PAUSED = "Go's client was not judged at a paused host"
    USER_COMPACTED = "a compaction ended the watch of Go's client"
    TRUSTED_SNAPSHOT = "a snapshot replaced a last copy under --repair=never"
    UNDONE_PLAYBOOK = "a restore host by host was undone, since no fence was possible"
    REPAIR_ACCIDENT = "no self-repair: an accident needs the operator's choice"
    REPAIR_OFF = "no self-repair: --repair=never, or another program"
    REPAIR_NO_SOURCE = "no self-repair: too few sound members"
    REPAIR_NO_JOIN = "no self-repair: the settings do not let the member join"
    REPAIR_NO_CHECKSUM = "no self-repair: the rotten page may have had no checksum"
    REPAIR_LIMIT = "no self-repair: earlier repairs have used up the limit or the disk"
    NOTE_UNPROVEN = "a sound member with a zeroed note rejoined: a compaction or another program"
    REJOIN_NO_DATA = "rejoin refused a host without data"
    REJOIN_NO_SPACE = "rejoin refused until kept files were removed"
    REJOIN_NO_PREVIEW = "rejoin listed no keys of a host with lost or rotten files"
    REJOIN_UNRELATED = "a host with an unrelated cluster's data was replaced"
    JOIN_SETTINGS = "the operator corrected ETCD_JOIN or the initial cluster state"
    RECOVER_NO_ARCHIVE = "recover needed --ignore-archive"
    RECOVER_REFUSED = "recover refused after an accident, so a snapshot was restored"
    ASKED_MEMBERS = "a restore needed --initial-cluster"
    ASKED_HISTORY = "a restore needed --history"
    ASKED_LESS = "a restore needed --accept-less"
    LOST_BY_RESTORE = "lost writes: later than the restored state"
    LOST_BY_RECOVERY = "lost writes: the survivor did not have them"
    LOST_WITH_HOLDER = "lost writes: a member made them alone, and was lost for good"
    LOST_BY_CHOICE = "lost writes: in a history that the operator gave up"
    LOST_BY_MISLED = "lost writes: a host acknowledged them in the round of its accident"
    LOST_RECENT = "lost writes: recent ones, without a sound majority"
    LOST_OLD = "lost writes: old ones, since no intact member of ours guarded them"


@dataclass
class Tally:
    """The counts of one seed."""

    allowed: list[str] = field(default_factory=list)
    judged: list[str] = field(default_factory=list)
    longest_s: dict[str, float] = field(default_factory=dict)


def print_counts(title: str, rows: list[str], seeds: list[list[str]]) -> None:
    times = Counter(row for seed in seeds for row in seed)
    print(f"\ntimes seeds  {title}")
    for row in rows:
        print(f"{times[row]:5} {sum(row in seed for seed in seeds):5}  {row}")


def print_tallies(tallies: list[Tally]) -> None:
    judged = [tally.judged for tally in tallies]
    print_counts("judged", sorted({row for seed in judged for row in seed}), judged)
    print_counts("allowed", list(Allowance), [tally.allowed for tally in tallies])
    print()
    for wait in sorted({wait for tally in tallies for wait in tally.longest_s}):
        print(f"longest {wait}: {max(tally.longest_s.get(wait, 0) for tally in tallies):.0f} s")
