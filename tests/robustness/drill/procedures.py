"""The procedures of docs/start/install.md, membership.md, migration.md and repair.md."""

from __future__ import annotations

import time
from collections.abc import Callable
from pathlib import Path
from typing import Literal

from harness.client import Json, encoded, missing
from harness.host import Host
from harness.metrics import DIFFERS
from harness.system import within

from robustness.drill.cancellations import cancel_rejoin, hesitate
from robustness.drill.certificates import change_certificates
from robustness.drill.copies import search
from robustness.drill.emergencies import (
    check_archive_continues,
    check_bump,
    check_preview,
    check_refusal_beside_rival,
)
from robustness.drill.exits import check_exits
from robustness.drill.histories import is_archiving, wait_for_archive
from robustness.drill.judges import (
    COMMAND,
    ONE_CLUSTER,
    REJOIN,
    STAYS_OUT,
    ZEROED,
    Violation,
    check_voters,
    describe,
)
from robustness.drill.kept import check_kept, check_recovery_kept, move_away, writes_on
from robustness.drill.notes import start_with_zeroed_note, zero_a_fence
from robustness.drill.quotas import fill_prefix
from robustness.drill.repairs import GRACE_PERIOD_S
from robustness.drill.restores import (
    note_time,
    restore_archive,
    restore_snapshot,
    restore_time,
    save_backup,
)
from robustness.drill.site import Site, Trouble, lacks_space, member_list, names
from robustness.drill.tally import Allowance
from robustness.drill.unequal_archive import unequal_archive
from robustness.drill.versions import upgrade_for_new_cluster, wait_while_version_is_30

RETURN_S = 6  # A member that may return has added itself by then.
Obstacle = Literal["unrelated data", "former URLs", "the state new"]


def listed(site: Site, host: Host) -> list[Json]:
    answer = site.client.call(host, "cluster/member/list", {"linearizable": True})
    members: list[Json] = answer["members"]
    return members


def remove(site: Site, guide: Host, member: Json) -> None:
    site.insist(guide, "member", "remove", f"{int(member['ID']):x}", done="member not found")
    if any(other["ID"] == member["ID"] for other in listed(site, guide)):
        raise Violation(COMMAND, f"the removed member {member['peerURLs']} is still listed")


def keep_only(site: Site, guide: Host, hosts: list[Host]) -> None:
    """Removes each member that has the URL of none of these hosts."""
    urls = [host.peer_url for host in hosts]
    for member in listed(site, guide):
        if member["peerURLs"][0] not in urls:
            remove(site, guide, member)


def is_voter(site: Site, host: Host, guide: Host) -> bool:
    answer = site.client.call_once(guide, "cluster/member/list", {"linearizable": True})
    own = site.client.call_once(host, "kv/range", {"key": "AA=="})["header"]["member_id"]
    return any(one["ID"] == own and not one.get("isLearner") for one in answer["members"])


def wait_for_voter(site: Site, host: Host, serving: list[Host]) -> None:
    site.trouble.joining.add(host)
    site.interrupt(host)
    site.expect(ONE_CLUSTER, f"{host.name} votes", lambda: is_voter(site, host, serving[0]))
    site.read(ONE_CLUSTER, [serving[0], host])


def add_by_hand(site: Site, host: Host, serving: list[Host]) -> None:
    """etcd adds no member while another is down, so all absent members are removed first."""
    guide = serving[0]
    keep_only(site, guide, serving)
    add = ["member", "add", host.name, "--learner", "--peer-urls", host.peer_url]
    site.insist(guide, *add, done="Peer URLs already exists")
    added = [member for member in listed(site, guide) if member["peerURLs"] == [host.peer_url]]
    if not added:
        raise Violation(COMMAND, f"the added member {host.name} is not listed")
    host.configure(INITIAL_CLUSTER=member_list([*serving, host]), INITIAL_CLUSTER_STATE="existing")
    host.start()
    promote = ["member", "promote", f"{int(added[0]['ID']):x}"]
    site.insist(guide, *promote, done="can only promote a learner member\n")


def expect_new_history(site: Site, host: Host, serving: list[Host]) -> None:
    """Go's members cannot tell a new member which history of the archive is the cluster's own."""
    if [one for one in (host, *serving) if one.program == site.ours] == [host]:
        site.expect_fork()


def replace_member(site: Site, host: Host, serving: list[Host]) -> None:
    site.note(f"replace {host.name}")
    expect_new_history(site, host, serving)
    site.wipe(host)
    if host.program == site.ours and site.settings.repair != "never":
        site.set_join(host)
        advice = "set --initial-cluster-state=existing to join that cluster"
        refusals = host.count_lines(advice)
        host.start()
        within(30, lambda: host.count_lines(advice) > refusals or host.disk.db.exists())
        if host.count_lines(advice) > refusals:
            site.allow(Allowance.JOIN_SETTINGS, f"{host.name} has the state new")
            host.configure(INITIAL_CLUSTER_STATE="existing")
    else:
        host.configure(JOIN=None)
        add_by_hand(site, host, serving)
    wait_for_voter(site, host, serving)


def rejoin(site: Site, host: Host, serving: list[Host]) -> bool:
    """Returns False where the manual says to replace the member instead."""
    if host.disk.db.parent.exists():
        check_preview(site, host, serving[0])
    owed = writes_on(site, [host])
    command = ("etcdutl", "rejoin", str(host.data_dir), "--yes")
    is_done, output = site.execute(host, *command)
    if not is_done and not host.disk.db.parent.exists():
        site.allow(Allowance.REJOIN_NO_DATA, host.name)
        return False
    if not is_done and lacks_space(host):
        site.allow(Allowance.REJOIN_NO_SPACE, host.name)
        for volume in host.disk.volumes:
            move_away(site, list(volume.rglob("damaged")))
        is_done, output = site.execute(host, *command)
    if not is_done:
        raise Violation(REJOIN, f"{host.name}: {output[-400:]}")
    site.count("rejoins")
    if has_rejoined := follow_rejoin(site, host, serving):
        check_kept(site, owed, [serving[0], host])
    return has_rejoined


def find_obstacle(site: Site, host: Host, serving: list[Host]) -> Obstacle | None:
    """A complaint in the host's log counts only if the events or the settings bear it out."""
    said, settings = "".join(host.last_warnings()[-2:]), str(host.settings())
    is_lonely = "no member of the cluster answers" in said or "knows of no other" in said
    if "but this member's data to" in said and site.trouble.misled:
        return "unrelated data"
    if is_lonely and not any(other.peer_url in settings for other in serving):
        return "former URLs"
    if "describes a new cluster" in said and "existing" not in settings:
        return "the state new"
    return None


def follow_rejoin(site: Site, host: Host, serving: list[Host]) -> bool:
    """Starts a host that has consent, and does what the manual says if it waits or exits."""
    site.trouble.joining.add(host)
    host.start()
    site.interrupt(host)
    obstacle, begun = None, time.monotonic()

    def votes_or_is_stuck() -> bool:
        nonlocal obstacle
        if time.monotonic() > begun + GRACE_PERIOD_S:
            obstacle = find_obstacle(site, host, serving)
        return bool(obstacle) or is_voter(site, host, serving[0])

    site.expect(COMMAND, f"{host.name} becomes a voter", votes_or_is_stuck)
    if not obstacle:
        site.read(COMMAND, [serving[0], host])
        return True
    if obstacle == "unrelated data":
        site.allow(Allowance.REJOIN_UNRELATED, host.name)
        return False
    site.allow(Allowance.JOIN_SETTINGS, f"{host.name} has {obstacle}")
    if obstacle == "former URLs":
        site.set_join(host)
    else:
        host.configure(INITIAL_CLUSTER_STATE="existing")
    host.stop()
    return follow_rejoin(site, host, serving)


def restart_if_it_differs(site: Site, host: Host, serving: list[Host]) -> None:
    """With --repair=never, a host of the chosen history may report that it met another history.

    No rejoin counts on such a host. The manual says to check its data, and then to restart it.
    """
    if site.settings.repair == "never" and site.has_metric(host, DIFFERS, 1):
        site.read(ONE_CLUSTER, serving)
        site.note(f"restart {host.name}, which differs but has the chosen history")
        site.count("restarts of a member that differs")
        host.stop()
        host.start()
        site.read(ONE_CLUSTER, serving)


def bring_back(site: Site, serving: list[Host]) -> None:
    """Makes all other hosts new members: by `etcdutl rejoin` if it accepts, else by replacement."""
    for host in serving:
        restart_if_it_differs(site, host, serving)
    learners = [m["peerURLs"][0] for m in listed(site, serving[0]) if m.get("isLearner")]
    for host in sorted(site.others(serving), key=lambda host: host.peer_url not in learners):
        host.stop()
        if host.program == site.ours and host.peer_url in learners:
            site.set_join(host)  # Without that setting, a learner that rejoins remains a learner.
        if site.settings.zeroes_fences:
            zero_a_fence(site, host)
        if site.settings.cancels and host.program == site.ours:
            hesitate(site, host)
        site.copies.consent(host.disk)
        if host.program != site.ours or not rejoin(site, host, serving):
            replace_member(site, host, serving)
        serving = [*serving, host]


def continue_alone(site: Site, host: Host) -> str | None:
    """Returns the output of `etcdutl recover`, or None if it refuses. All others must be down."""
    site.copies.consent(host.disk)
    acknowledged, in_db = site.client.acknowledged.copy(), search([host.disk.db]).sound_writes()
    stored = set(in_db)
    if not site.trouble.is_present():  # A recovery commits the whole log.
        stored |= search(host.disk.segments()).sound_writes()
    highest_revision = site.client.highest_revision
    command = ["recover", str(host.data_dir), "--yes", *host.wal_flag()]
    archive = ["--archive-to", host.settings()["ARCHIVE_TO"]] if site.settings.archive else []
    is_done, output = site.execute(host, "etcdutl", *command, *archive)
    # A survivor may not have heard of the archive's latest writer.
    may_doubt_archive = site.may_have_forked or "may come from a clone" in output
    if not is_done and may_doubt_archive and "--ignore-archive" in output:
        site.allow(Allowance.RECOVER_NO_ARCHIVE)
        is_done, output = site.execute(host, "etcdutl", *command, "--ignore-archive")
        site.expect_fork()
    if not is_done:
        return None
    site.count("recoveries")
    site.give_up(Allowance.LOST_BY_RECOVERY, kept=stored)
    host.start()
    site.interrupt(host)

    def is_alone() -> bool:
        check_voters(site.client, [host])
        return True

    site.expect(COMMAND, f"{host.name} continues alone", is_alone)
    check_bump(site, host, highest_revision)
    own = {key: write for key, write in acknowledged.items() if key in stored}
    if lost := missing(own, site.read(COMMAND, [host])):
        raise Violation(COMMAND, f"the recovered {host.name} has lost {describe(lost)} of its own")
    if "continue with the archive's database" in output:
        check_recovery_kept(site, host, in_db & acknowledged.keys())
    return output


def hand_over(site: Site, *, old: Host, new: Host) -> None:
    """The new host gets the name and the disk of the old one, and is not started yet."""
    old.stop()
    site.members.remove(old)
    kept, empty = old.disk, new.disk
    with site.copies.tampering(kept, empty):
        old.mount(empty)
        new.mount(kept)
    new.name = old.name
    new.configure(NAME=new.name, INITIAL_CLUSTER_STATE="existing")
    new.configure(INITIAL_CLUSTER=site.initial_cluster())


def recover(site: Site) -> None:
    survivors = [host for host in site.members if host.started[-1] == host.program == site.ours]
    if not survivors or len(site.members) == 1:
        return
    # `recover` refuses an archive without this cluster, which a restore may have just founded.
    if site.settings.archive:
        wait_for_archive(site)
    survivor = site.chance.choice(survivors)
    lost = site.others([survivor])
    site.note(f"{names(lost)} are lost; recover {survivor.name}")
    last = {"key": encoded("-20")}  # The recovery compacts all traces of a last deletion.
    site.client.call(survivor, "kv/put", {**last, "value": encoded("last")})
    site.client.call(survivor, "kv/deleterange", last)
    for host in lost:
        host.crash()
        if site.chance.random() < 0.5:
            site.wipe(host)
    if site.chance.random() < 0.5:
        survivor.stop()
    acknowledged = site.client.acknowledged.copy()
    twist = site.chance.choice(("none", "rival", "new address"))
    if twist == "rival":
        check_refusal_beside_rival(site, survivor, lost[0])
    elif twist == "new address":
        old, survivor = survivor, site.new_member(site.ours)
        site.note(f"move {old.name} to the address of {survivor.name}")
        hand_over(site, old=old, new=survivor)
        for host in lost:
            site.set_join(host)
    output = continue_alone(site, survivor)
    if output is None:
        raise Violation(ONE_CLUSTER, "the recovery of the only survivor is refused")
    gone = missing(acknowledged, site.read(COMMAND, [survivor]))
    if gone and "Nothing acknowledged is lost" in output:
        raise Violation(COMMAND, f"recover says that nothing is lost, but {describe(gone)} are")
    upgrade_for_new_cluster(site, survivor)
    bring_back(site, [survivor])
    check_archive_continues(site)


def replace(site: Site) -> None:
    if len(site.members) >= 3:
        wait_while_version_is_30(site)
        host = site.chance.choice(site.members)
        replace_member(site, host, site.others([host]))


def grow(site: Site) -> None:
    serving, host = list(site.members), site.new_member(site.ours)
    site.note(f"add {host.name}")
    expect_new_history(site, host, serving)
    host.configure(INITIAL_CLUSTER_STATE="existing")
    if site.chance.random() < 0.7:
        site.set_join(host)
        host.start()
    else:
        add_by_hand(site, host, serving)
    wait_for_voter(site, host, serving)


def shrink(site: Site) -> None:
    if len(site.members) < 3:
        return
    wait_while_version_is_30(site)
    host = site.chance.choice(site.members)
    site.note(f"remove {host.name}")
    site.members.remove(host)
    guide = site.members[0]
    site.interrupt(host)
    remove(site, guide, next(m for m in listed(site, guide) if m["peerURLs"] == [host.peer_url]))
    site.wipe(host)


def remove_with_data(site: Site) -> None:
    """A member with ETCD_JOIN is removed, at times while it is down, and then starts twice."""
    hosts = [host for host in site.members if site.runs_ours(host)]
    if len(site.members) < 3 or not hosts:
        return
    wait_while_version_is_30(site)
    host, is_down = site.chance.choice(hosts), site.chance.random() < 0.5
    serving = site.others([host])
    site.note(f"remove {host.name}{', which is down,' * is_down} and leave it its data")
    site.set_join(host)
    site.trouble.joining.add(host)
    if is_down:
        host.crash()
    keep_only(site, serving[0], serving)
    later = site.client.write(serving[0])

    def has_returned() -> bool:
        return any(host.peer_url in member["peerURLs"] for member in listed(site, serving[0]))

    for _ in range(2):
        host.stop()
        host.start()
        if site.copies.watch(RETURN_S, has_returned) is None:
            raise Violation(STAYS_OUT, f"{host.name} is a member again")
    if later in search([host.disk.db, *host.disk.segments()]).writes:
        raise Violation(STAYS_OUT, f"{host.name} has a write from after its removal")
    site.count("removals of a member with data")
    bring_back(site, serving)


def zero_note(site: Site) -> None:
    """A sound member continues by itself, if the others can show that they have its data."""
    hosts = [host for host in site.members if site.runs_ours(host)]
    if not hosts or (len(site.members) == 2 and len(hosts) == 1):  # No quorum would remain.
        return
    host = site.chance.choice(hosts)
    host.stop()
    start_with_zeroed_note(site, host)
    can_prove = site.runs_ours(*site.members) and not site.settings.churn
    if can_prove or len(site.members) < 3:
        site.expect(ZEROED, f"{host.name} serves again", site.is_whole)
    elif site.copies.watch(GRACE_PERIOD_S, site.is_whole) is not None:
        site.allow(Allowance.NOTE_UNPROVEN, host.name)
        bring_back(site, site.others([host]))


def move(site: Site) -> None:
    """A member keeps its name and its disk, and gets another address."""
    if len(site.members) == 2:
        return
    old = site.chance.choice(site.members)
    guide = (site.others([old]) or [old])[0]
    member = next(m for m in listed(site, guide) if m["peerURLs"] == [old.peer_url])
    new = site.new_member(old.program)
    site.note(f"move {old.name} to the address of {new.name}")
    site.insist(guide, "member", "update", f"{int(member['ID']):x}", "--peer-urls", new.peer_url)
    hand_over(site, old=old, new=new)
    new.start()
    site.expect(ONE_CLUSTER, f"{new.name} serves at its new address", site.is_whole)


def restore_repeatedly(site: Site) -> None:
    """Members change before each restore. A time may lie before the previous restore."""
    save_backup(site)
    noted = note_time(site) if is_archiving(site) else None
    for _ in range(site.chance.randint(2, 3)):
        for change in site.chance.sample((grow, replace, move, shrink), site.chance.randint(0, 2)):
            change(site)
        site.expect(ONE_CLUSTER, "the changed cluster is whole", site.is_whole)
        kind = site.chance.choice(("snapshot", "newest", "time", "time"))
        if kind == "time" and noted and is_archiving(site):
            restore_time(site, noted)
        else:
            (restore_snapshot if kind == "snapshot" else restore_archive)(site)
        check_exits(site)
        site.trouble = Trouble()


def roll_out(site: Site, program: Path) -> None:
    for host in list(site.members):
        wait_while_version_is_30(site)
        site.install(host, program)
        site.restart(host)


def upgrade(site: Site) -> None:
    site.note("upgrade all hosts in turn")
    roll_out(site, site.ours)


def go_back(site: Site) -> None:
    kind = site.chance.choice(("go", "release"))
    if kind not in site.programs:
        kind = "go"
    site.note(f"go back to the program '{kind}' on all hosts in turn")
    roll_out(site, site.programs[kind])
    site.expect_fork()  # What is written meanwhile may not be provable as the archive's own.
    if site.chance.random() < 0.7:
        upgrade(site)


LOSSLESS: dict[str, Callable[[Site], None]] = {
    procedure.__name__: procedure
    for procedure in (
        *(replace, grow, shrink, upgrade, go_back),
        *(cancel_rejoin, unequal_archive, zero_note, remove_with_data, fill_prefix),
        change_certificates,
    )
}
LOSSY: dict[str, Callable[[Site], None]] = {
    procedure.__name__: procedure
    for procedure in (recover, restore_snapshot, restore_archive, restore_repeatedly)
}
