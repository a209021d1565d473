"""Decides whether the members owe a repair, by the rules of docs/internals/repair.md."""

from __future__ import annotations

from harness.host import Host

from robustness.drill.judges import MAJORITY, SELF_REPAIR
from robustness.drill.plan import ACCIDENTS
from robustness.drill.site import Site, lacks_space
from robustness.drill.tally import Allowance

GRACE_PERIOD_S = 14  # The members are left alone for longer than one comparison of digests.
MAX_REPAIRS = 3
REPAIRABLE_ACCIDENTS = {"wipe", "stage"}


def can_join(host: Host, sound: list[Host]) -> bool:
    settings = host.settings()

    def names_a_sound_host(variable: str) -> bool:
        return any(other.peer_url in settings.get(variable, "") for other in sound)

    is_existing = settings.get("INITIAL_CLUSTER_STATE") == "existing"
    return names_a_sound_host("JOIN") and (is_existing or names_a_sound_host("INITIAL_CLUSTER"))


def excuse_host(site: Site, host: Host, sound: list[Host]) -> Allowance | None:
    trouble = site.trouble
    parts = {part for one, part in trouble.broken if one is host}
    if site.settings.repair == "never" or not site.runs_ours(host):
        return Allowance.REPAIR_OFF
    if host in trouble.unchecked:
        return Allowance.REPAIR_NO_CHECKSUM
    if parts == {"WAL"} and not trouble.misled and not trouble.disturbed:
        return None  # The scrub continues in a new segment.
    is_at_limit = host.count_lines("repair is starting") >= MAX_REPAIRS
    if lacks_space(host) or (is_at_limit and host.count_lines("too many repairs")):
        return Allowance.REPAIR_LIMIT
    can_take_turns = len(site.members) >= 3 and not trouble.misled and not trouble.disturbed
    sources = site.others([*trouble.damaged]) if can_take_turns else sound
    if parts == {"db"} and any(site.runs_ours(source) for source in sources):
        return None
    if not sound:
        return Allowance.REPAIR_NO_SOURCE
    return None if can_join(host, sound) else Allowance.REPAIR_NO_JOIN


def find_excuse(site: Site, sound: list[Host]) -> Allowance | None:
    """Why the cluster may need its operator. `sound` is the sound majority, or empty."""
    trouble = site.trouble
    if trouble.misled and set(trouble.kinds) & (ACCIDENTS.keys() - REPAIRABLE_ACCIDENTS):
        return Allowance.REPAIR_ACCIDENT
    broken = [host for host in site.members if host in trouble.damaged | trouble.misled]
    return next(filter(None, (excuse_host(site, host, sound) for host in broken)), None)


def heals(site: Site, sound: list[Host]) -> bool:
    """Leaves the members alone, and returns whether they become one cluster."""
    excuse = find_excuse(site, sound)
    if not excuse and not site.trouble.broken:
        site.expect_end("outage", MAJORITY, "all serve after the faults", site.is_whole)
        return True

    def is_over() -> bool:
        nonlocal excuse
        excuse = find_excuse(site, sound)  # A member may reach its limit meanwhile.
        return bool(excuse) or site.is_whole()

    site.expect_end("repair", SELF_REPAIR, "the cluster becomes whole by itself", is_over)
    if not excuse:
        site.count("rounds that owed a self-repair")
    elif (reason := site.copies.watch(GRACE_PERIOD_S, site.is_whole)) is not None:
        site.allow(excuse, reason[:200])
        return False
    return True
