"""Draws and plays the seeds of --pairs. Each round begins with two members that are paired."""

from __future__ import annotations

import random
import signal
import time
from collections.abc import Callable
from dataclasses import replace
from functools import partial

from harness.client import missing
from harness.host import Host
from harness.witness import note_of

from robustness.drill import procedures, troubles
from robustness.drill.exits import check_exits
from robustness.drill.judges import COMMAND, ONE_CLUSTER, PAIRS, SELF_REPAIR, Violation, describe
from robustness.drill.pair_maintenance import (
    boot_empty_holder,
    restore_one_host,
    roll_back_holder,
    roll_back_lone_holder,
)
from robustness.drill.pair_site import PairSite, expect_failover
from robustness.drill.plan import Event, Plan, draw_settings, pick
from robustness.drill.repairs import GRACE_PERIOD_S
from robustness.drill.rounds import bootstrap, end_round
from robustness.drill.site import Trouble, names
from robustness.drill.tally import Allowance

ROUNDS = 3
# The numbers are weights.
KINDS = {"kill": 3, "pause": 2, "partition": 4, "spoil_links": 1, "fill": 1, "rot": 1}
KINDS |= {"alternate": 3, "restart_in_turn": 1, "leave_stale": 2, "recover": 3}
KINDS |= {"wipe": 1, "roll_back": 1, "grow_and_shrink": 1, "go_back": 1, "move_witness": 2}
KINDS |= {"roll_back_holder": 4, "boot_empty_holder": 2, "restore_one_host": 2, "hiccup": 2}
KINDS |= {"roll_back_lone_holder": 4}
HICCUPS = 10  # They last about three times as long as the wait after a relapse.


def draw(seed: int) -> Plan:
    chance = random.Random(seed)
    settings = replace(
        draw_settings(chance),
        programs=("ours", "ours"),
        archive=False,
        join=True,
        repair="safe",
        state="existing",
        churn=chance.random() < 0.5,
        priorities=chance.choice(((0,), (0,), (0, 1))),
        witness=chance.choice(("bucket", "directory")),
        replica=chance.random() < 0.4,
    )
    events = [Event(pick(chance, KINDS), "one", chance.getrandbits(32)) for _ in range(ROUNDS)]
    return Plan(settings, [[event] for event in events])


def trouble_storage(site: PairSite, probability: float) -> bool:
    """Returns whether the storage has failed or was emptied."""
    if site.chance.random() >= probability:
        return False
    if site.chance.random() < 0.5:
        site.note("empty the witness's storage")
        site.count("emptied storages")
        site.storage.empty()
    else:
        site.note("the witness's storage fails")
        site.count("outages of the storage")
        site.storage.stop()
        site.trouble.undo.append(site.storage.resume)
    return True


def play_fault(site: PairSite, kind: str) -> None:
    """The storage may fail before the fault, or after the failover."""
    is_storage_lost = trouble_storage(site, 0.3)
    hit = site.choose(pick(site.chance, {"one": 5, "all": 1}))
    if kind == "spoil_links":  # The only link is the same for both members.
        hit = hit[:1]
    is_replica_hit = site.chance.random() < 0.3 and kind in ("kill", "pause", "partition")
    troubles.TROUBLES[kind](site, hit + [site.replica] if site.replica and is_replica_hit else hit)
    site.work()
    if not is_storage_lost and len(hit) == 1:  # The leader wins a partition, on either side.
        is_cut = kind in ("partition", "spoil_links")
        expect_failover(site, site.members if is_cut else site.others(hit))
        trouble_storage(site, 0.4)
    site.work()


def alternate(site: PairSite) -> None:
    """The members fail in quick succession, which interrupts claims and pairings."""
    for _ in range(6):
        host = site.chance.choice(site.members)
        if site.chance.random() < 0.3:
            site.note(f"pause {host.name} for a while")
            host.service.send(signal.SIGSTOP)
            time.sleep(site.chance.uniform(1, 4))
            host.service.send(signal.SIGCONT)
        else:
            site.note(f"kill and start {host.name}")
            host.crash()
            time.sleep(site.chance.random() ** 2)
            host.start()
        site.serves(site.others([host])[0])
        time.sleep(2 * site.chance.random() ** 2)
        if site.chance.random() < 0.1:
            site.note("empty the witness's storage")
            site.storage.empty()


def hiccup(site: PairSite) -> None:
    """After a relapse, short pauses must not keep the members from pairing."""
    host, other = site.choose("all")
    for _ in range(2):
        site.expect(PAIRS, "the members are paired", site.is_paired)
        site.note(f"pause {host.name} until {other.name} is alone")
        with host.service.frozen():
            expect_failover(site, [other])
    site.note(f"pause {host.name} briefly, again and again")
    for _ in range(HICCUPS):
        if site.copies.watch(2.5, site.is_paired) is None:
            site.count("pairings between short pauses")
            return
        with host.service.frozen():
            time.sleep(0.7)
    raise Violation(PAIRS, f"{HICCUPS} short pauses of {host.name} have prevented a pairing")


def restart_in_turn(site: PairSite) -> None:
    for host in site.members * 2:
        site.note(f"restart {host.name}")
        host.stop()
        expect_failover(site, site.others([host]))
        host.start()
        expect_failover(site, [host])


def leave_stale(site: PairSite) -> Host:
    """The holder dies, and the member that has missed its writes returns."""
    stale, holder = site.choose("all")
    site.note(f"kill {stale.name}")
    stale.crash()
    expect_failover(site, [holder])
    site.delete_and_lease(holder)
    site.note(f"kill {holder.name}, and start {stale.name}")
    holder.crash()
    stale.start()
    site.wait(4)
    if site.serves(stale):
        raise Violation(ONE_CLUSTER, f"{stale.name} leads, though it has missed writes")
    return stale


def recover(site: PairSite) -> None:
    """Only the loss of the holder may cost writes, and the command must warn of that."""
    is_stale = site.chance.random() < 0.5
    survivor = leave_stale(site) if is_stale else site.choose("one")[0]
    trouble_storage(site, 0.2)
    hosts = [survivor, *site.others([survivor])]
    site.note(f"all hosts stop at once; recover {survivor.name}")
    for host in hosts:
        host.service.send(signal.SIGSTOP)
    for host in [*hosts, *filter(None, [site.replica])]:
        host.crash()
    acknowledged = site.client.acknowledged.copy()
    output = procedures.continue_alone(site, survivor)
    if output is None:
        raise Violation(ONE_CLUSTER, "the recovery of the only survivor is refused")
    gone = missing(acknowledged, site.read(COMMAND, [survivor]))
    if gone and (not is_stale or "Nothing acknowledged is lost" in output):
        raise Violation(COMMAND, f"the recovery has lost {describe(gone)}: {output[-400:]}")
    site.given_up = dict.fromkeys(gone, Allowance.LOST_WITH_HOLDER)
    if site.replica:
        site.copies.consent(site.replica.disk)
    procedures.bring_back(site, [survivor])


def grow_and_shrink(site: PairSite) -> None:
    site.interrupts = site.chance.random() < 0.4
    procedures.grow(site)
    site.expect(ONE_CLUSTER, "three members are one cluster", site.is_whole)
    procedures.shrink(site)
    site.interrupts = False
    for host in [*site.members, *filter(None, [site.replica])]:
        site.set_join(host)


def go_back(site: PairSite) -> None:
    """With --last-release, the pair also runs that release for a while."""
    programs = [site.programs["go"], site.ours]
    if "release" in site.programs:
        programs += [site.programs["release"], site.ours]
    for program in programs:
        site.note(f"install {program} on all voters in turn")
        procedures.roll_out(site, program)
        if program != site.programs["go"]:
            site.expect(PAIRS, "the members are paired", site.is_paired)


def move_witness(site: PairSite) -> None:
    """Moves the witness or turns it off, and then undoes the change."""
    elsewhere = site.chance.choice((site.other_storage.location, None))
    for location, former in (
        (elsewhere, site.storage),
        (site.storage.location, site.other_storage),
    ):
        site.note(f"set the witness to {location} on both members in turn")
        for host in site.choose("all"):
            host.stop()
            note = note_of(host)
            host.configure(WITNESS=location)
            site.restart(host)
            if note["state"] == "claimed" and note["location"] == former.location:
                is_gone = partial(former.lacks, note["ticket"])
                site.expect(ONE_CLUSTER, f"{host.name} deletes its former ticket", is_gone)
                site.count("former tickets")
        site.work()


PROCEDURES: dict[str, Callable[[PairSite], object]] = {
    event.__name__: event
    for event in (
        alternate,
        restart_in_turn,
        leave_stale,
        recover,
        grow_and_shrink,
        go_back,
        move_witness,
        roll_back_holder,
        roll_back_lone_holder,
        boot_empty_holder,
        restore_one_host,
        hiccup,
    )
}


def clear_up(site: PairSite) -> None:
    """Only a disk that was rolled back may need the operator."""
    site.note("the faults end")
    for undo in reversed(site.trouble.undo):
        undo()
    for host in site.members:
        host.start()
    site.trouble.frozen.clear()
    if site.trouble.broken:
        site.expect_end("repair", SELF_REPAIR, "the pair becomes whole by itself", site.is_whole)
    elif not site.trouble.misled:
        site.expect_end("outage", ONE_CLUSTER, "both serve after the faults", site.is_whole)
    elif site.copies.watch(GRACE_PERIOD_S, site.is_whole) is not None:
        site.allow(Allowance.REPAIR_ACCIDENT)
        procedures.bring_back(site, site.others([*site.trouble.misled]))


def settle(site: PairSite) -> None:
    if site.settings.replica:
        site.keep_replica()
    site.expect(PAIRS, f"{names(site.members)} are paired", site.is_paired)
    site.check_reads()
    check_exits(site)
    end_round(site)


def play(site: PairSite, plan: Plan) -> None:
    site.note(str(plan.settings))
    bootstrap(site)
    settle(site)
    for (event,) in plan.rounds:
        site.delete_and_lease(site.members[0])
        site.trouble = Trouble(kinds=[event.kind])
        site.chance.seed(event.seed)
        if event.kind in PROCEDURES:
            PROCEDURES[event.kind](site)
        elif event.kind in ("wipe", "roll_back", "rot"):
            troubles.TROUBLES[event.kind](site, site.choose("one"))
            site.work()
        else:
            play_fault(site, event.kind)
        clear_up(site)
        settle(site)
