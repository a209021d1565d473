"""Plays a plan. After each round, an operator makes the cluster whole again by the manual."""

from __future__ import annotations

import re
import time

from harness.client import missing
from harness.host import Host
from harness.system import NoAnswer

from robustness.drill.copies import search
from robustness.drill.emergencies import REVISION_LIMIT
from robustness.drill.exits import check_exits
from robustness.drill.histories import review_histories
from robustness.drill.judges import BUMP, MAJORITY, ONE_CLUSTER, Violation, agreed_keys, describe
from robustness.drill.losses import (
    check_losses,
    excuse_lost_majority,
    excuse_misled_hosts,
    in_every_history,
    settled_keys,
)
from robustness.drill.mistakes import MISTAKES, check_staged
from robustness.drill.plan import Event, Plan
from robustness.drill.procedures import LOSSLESS, LOSSY, bring_back, continue_alone, keep_only
from robustness.drill.repairs import heals
from robustness.drill.restores import restore_snapshot, save_backup
from robustness.drill.site import Site, Trouble, names
from robustness.drill.tally import Allowance
from robustness.drill.troubles import TROUBLES
from robustness.drill.user import User, check_fenced_are_avoided
from robustness.drill.versions import has_older_version, upgrade_for_new_cluster


def bootstrap(site: Site) -> None:
    settings = site.settings
    for kind in settings.programs:
        site.new_member(site.programs.get(kind, site.ours))
    is_mixed = any(host.program != site.ours for host in site.members)
    joiners = [host for host in site.members if settings.join and host.program == site.ours]
    for host in site.members:
        host.configure(INITIAL_CLUSTER=site.initial_cluster(), INITIAL_CLUSTER_STATE="new")
        if host in joiners and not is_mixed:  # Other programs do not answer that they are empty.
            site.set_join(host)
        host.start()
    site.expect(MAJORITY, "the cluster starts", site.is_whole)
    for host in site.members:
        host.configure(INITIAL_CLUSTER_STATE=settings.state)
        if host in joiners:
            site.set_join(host)
    if settings.older:  # Until then, replacing that founder would make it a cluster of 3.7.
        site.expect(MAJORITY, "the cluster has the older version", lambda: has_older_version(site))
    if settings.users:
        site.client.enable_users(site.members[0])
    for _ in range(10):
        site.client.write(site.members[0])
    site.delete_and_lease(site.members[0])
    save_backup(site)


def sound_majority(site: Site) -> list[Host]:
    """The hosts with intact data, if raft guarantees that they have every write.

    That guarantee ends if members that have forgotten their promises can form a quorum with
    members that have missed writes.
    """
    trouble, quorum = site.trouble, len(site.members) // 2 + 1
    sound = site.others([*trouble.damaged, *trouble.misled])
    could_outvote = trouble.forgetful and len(trouble.forgetful | trouble.disturbed) >= quorum
    return sound if len(sound) >= quorum and not could_outvote else []


def check_nothing_lost(site: Site, hosts: list[Host], first_key: int) -> None:
    """Misled hosts may have acknowledged writes in a history of their own, from first_key on."""
    writes = {
        key: write
        for key, write in site.client.acknowledged.copy().items()
        if key < first_key or write.host not in site.trouble.misled
    }
    keys: dict[int, str] = {}

    def serve() -> bool:
        keys.update(agreed_keys(site.client, hosts))
        return True

    site.expect_end("outage", MAJORITY, f"{names(hosts)} serve the same keys", serve)
    if lost := missing(writes, keys):
        raise Violation(MAJORITY, f"{names(hosts)} lack {describe(lost)}")


def check_majority_serves(site: Site, first_key: int) -> None:
    """While faults last that have spared a majority, that majority must serve."""
    spared = site.others([*site.trouble.disturbed, *site.trouble.damaged])
    if not site.trouble.misled and len(spared) > len(site.members) // 2:
        check_nothing_lost(site, spared, first_key)
        site.delete_and_lease(spared[0])  # The other members have to catch up on this.


def agrees(site: Site, hosts: list[Host]) -> bool:
    try:
        agreed_keys(site.client, hosts)
    except NoAnswer:
        return False
    return not any(search(host.disk.segments()).is_rotten for host in hosts)


def has_cut_its_log(site: Site, host: Host) -> bool:
    """Whether Go's etcd has writes in its db that its log lacks. No new member gets those.

    A forced etcd 3.5 may drop such entries. Without a WAL, etcd begins a new log beside its db.
    """
    if host.program == site.ours:
        return False
    log = "\n".join(host.log_lines())
    revisions = re.findall(r'"starting local member".*?"current-rev":(\d+)', log, re.DOTALL)
    has_discarded = site.settings.has_35 and "discarding uncommitted WAL entries" in log
    return has_discarded or any(int(revision) > 1 for revision in revisions)


def choose_a_history(site: Site) -> None:
    """Continues with the host that has the most writes, or else with the last backup."""
    site.copies.look()
    acknowledged = set(site.client.acknowledged.copy())
    worth = {h: len(site.copies.holdings[h.disk].sound_writes & acknowledged) for h in site.members}
    best = max(site.members, key=lambda host: (worth[host], host.program == site.ours))
    side = [host for host in site.members if agrees(site, [best, host])]
    if any(has_cut_its_log(site, host) for host in side):
        side = []
    site.note(f"the operator chooses the history of {best.name}")
    site.expect_fork()
    for host in site.others(side or [best]):
        host.crash()
    if side and site.copies.watch(5, lambda: agrees(site, side)) is None:
        kept = site.read(ONE_CLUSTER, side).keys() | in_every_history(site)
        site.give_up(Allowance.LOST_BY_CHOICE, kept=kept)
        keep_only(site, best, site.members)  # That history may list a host that has left since.
        upgrade_for_new_cluster(site, best)
        bring_back(site, side)
        return
    for host in site.members:
        host.crash()
    is_rotten = search([best.disk.db, *best.disk.segments()]).is_rotten
    if best.program == site.ours and not is_rotten:
        if continue_alone(site, best) is not None:
            upgrade_for_new_cluster(site, best)
            bring_back(site, [best])
            return
        site.allow(Allowance.RECOVER_REFUSED, best.name)
    restore_snapshot(site)


def clear_up(site: Site, first_key: int) -> None:
    site.note("the faults end")
    for undo in reversed(site.trouble.undo):
        undo()
    for host in site.members:
        host.start()
    site.trouble.frozen.clear()
    sound = sound_majority(site)
    is_whole = heals(site, sound)
    if not sound:
        site.allow(Allowance.NO_MAJORITY)
        if is_whole:
            excuse_lost_majority(site)
        else:
            choose_a_history(site)
        return
    if not is_whole:
        check_fenced_are_avoided(site, sound)
        for host in site.others(sound):
            host.crash()
    check_nothing_lost(site, sound, first_key)
    excuse_misled_hosts(site, first_key)
    if not is_whole:
        bring_back(site, sound)


def restart_forced(site: Site) -> None:
    """A server that was started with --force-new-cluster repairs nothing until it restarts."""
    for host in site.members:
        starts = [line for line in host.log_lines() if "starting an etcd server" in line]
        if site.runs_ours(host) and '"force-new-cluster":true' in starts[-1]:
            site.note(f"restart {host.name} without --force-new-cluster")
            site.restart(host)


def play_round(site: Site, user: User, events: list[Event]) -> None:
    site.delete_and_lease(site.members[0])
    site.trouble, first_key = Trouble(settled=settled_keys(site)), next(site.client.serials)
    for event in events:
        user.before(event.kind)
        site.trouble.kinds.append(event.kind)
        site.chance.seed(event.seed)
        if event.kind in MISTAKES:
            MISTAKES[event.kind](site, site.choose(event.scope))
            check_nothing_lost(site, site.members, first_key)
        elif event.kind in TROUBLES:
            TROUBLES[event.kind](site, site.choose(event.scope))
            happened_s = time.time()
            site.work()
            check_majority_serves(site, first_key)
            user.judge(event.kind, happened_s)
        else:
            if event.kind in LOSSY:
                review_histories(site)
            site.interrupts = site.chance.random() < 0.4
            (LOSSLESS | LOSSY)[event.kind](site)
            site.interrupts = False
    if site.trouble.misled:
        site.expect_fork()
    if events[-1].kind in TROUBLES:
        clear_up(site, first_key)
    site.expect(ONE_CLUSTER, f"{names(site.members)} are one cluster", site.is_whole)
    check_staged(site)
    if "force" in site.trouble.kinds:
        restart_forced(site)
    check_exits(site)
    end_round(site)


def end_round(site: Site) -> None:
    check_losses(site)
    for host in site.members:
        site.ledger.check(host)
    if site.copies.has_excused_a_snapshot:
        site.allow(Allowance.TRUSTED_SNAPSHOT)
    site.copies.end_consent()
    site.count("rounds")
    site.client.highest_revision = site.client.revision(site.members[0])
    if site.client.highest_revision >= REVISION_LIMIT:
        raise Violation(BUMP, f"the cluster is at revision {site.client.highest_revision}")


def play(site: Site, plan: Plan) -> None:
    site.note(str(plan.settings))
    bootstrap(site)
    user = User(site)
    for events in plan.rounds:
        play_round(site, user, events)
    user.leave()
