"""Accounts for each acknowledged write that is missing at the end of a round."""

from __future__ import annotations

from harness.client import missing

from robustness.drill.copies import search
from robustness.drill.judges import ONE_CLUSTER, OWED, Violation, describe
from robustness.drill.site import Site
from robustness.drill.tally import Allowance

# After any other event, each disk still has the writes of earlier rounds.
ERASING = {"rot", "wipe", "mount_late", "restore_in_turn"}


def settled_keys(site: Site) -> set[int]:
    return set.intersection(*(search([host.disk.db]).writes for host in site.members))


def in_every_history(site: Site) -> set[int]:
    return set() if ERASING & set(site.trouble.kinds) else site.trouble.settled


def excuse_misled_hosts(site: Site, first_key: int) -> None:
    for key, write in site.client.acknowledged.copy().items():
        if key >= first_key and write.host in site.trouble.misled:
            site.given_up[key] = Allowance.LOST_BY_MISLED


def excuse_lost_majority(site: Site) -> None:
    """The members have become one cluster by themselves, though no majority was sound."""
    trouble = site.trouble
    if not trouble.misled and site.settings.repair != "lossy":
        return  # The repair of rot loses nothing.
    site.give_up(Allowance.LOST_RECENT, kept=trouble.settled)
    intact = site.others([*trouble.misled, *trouble.damaged])
    if site.settings.repair == "never" or not any(site.runs_ours(host) for host in intact):
        site.give_up(Allowance.LOST_OLD, kept=in_every_history(site))


def check_losses(site: Site) -> None:
    """Later rounds owe all writes that the cluster has now."""
    acknowledged = site.client.acknowledged.copy()
    lost = missing(acknowledged, site.read(ONE_CLUSTER, site.members))
    site.copies.look()
    if owed := [key for key in lost if key not in site.given_up]:
        raise Violation(OWED, f"the cluster lacks {describe(owed)}")
    for allowance in sorted({site.given_up[key] for key in lost}):
        site.allow(allowance, describe([key for key in lost if site.given_up[key] == allowance]))
    for key in lost:
        del site.client.acknowledged[key]
    site.given_up.clear()
    site.note(f"the cluster is whole, with {len(acknowledged) - len(lost)} of {len(acknowledged)}")
