"""The procedures of docs/operate/backup.md and docs/emergencies/restore.md."""

from __future__ import annotations

import re
import shlex
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path

from harness.client import missing
from harness.host import Host

from robustness.drill.copies import search
from robustness.drill.emergencies import note_restored_revision
from robustness.drill.histories import CHOICE, choose_history, is_archiving, wait_for_archive
from robustness.drill.judges import (
    ARCHIVED,
    COMMAND,
    NO_REFUSAL,
    ONE_CLUSTER,
    OWED,
    Violation,
    describe,
)
from robustness.drill.kept import check_kept, move_away, restored_over, writes_on
from robustness.drill.site import Backup, Site
from robustness.drill.tally import Allowance

ARCHIVE_DELAY_S = 4  # The manual promises about a second.
MANUAL_BUMP = ("--bump-revision", "3000000000", "--mark-compacted")
MAX_ATTEMPTS = 5


def present_state(site: Site, source: str) -> Backup:
    """Whoever stores this state has to replace `first_later_key` afterwards."""
    writes = site.client.acknowledged.copy()
    for key in missing(writes, site.read(ONE_CLUSTER, site.members[:1])):
        if key not in site.given_up:
            raise Violation(OWED, f"the cluster lacks the key {key}")
        del writes[key]  # An earlier restore of this round has undone it.
    return Backup(source, writes, site.initial_cluster())


def save_backup(site: Site) -> Backup:
    backup = present_state(site, str(site.cluster.work / f"backup{len(site.backups)}.db"))
    site.insist(site.members[0], "snapshot", "save", backup.source)
    site.give_to_service(Path(backup.source))  # For --restore-from.
    site.backups.append(replace(backup, first_later_key=next(site.client.serials)))
    return site.backups[-1]


def state_to_archive(site: Site, source: str) -> Backup:
    if site.may_have_forked:  # A new history begins with a copy of the database.
        wait_for_archive(site)
    site.client.write(site.members[0])  # Only the cluster's own history gets this write.
    return present_state(site, source)


def note_time(site: Site) -> Backup:
    """A time that the archive can restore. Its times are exact to 2.5 seconds."""
    backup = state_to_archive(site, "")
    site.wait(ARCHIVE_DELAY_S)
    time = datetime.now(UTC).isoformat()
    site.wait(3)
    return replace(backup, source=time, first_later_key=next(site.client.serials))


def check_restored(site: Site, backup: Backup, first_new_key: int, hosts: list[Host]) -> None:
    """The hosts must have the backup's writes, and none from between backup and restore."""
    keys = site.read(ONE_CLUSTER, hosts)
    if lost := missing(backup.writes, keys):
        raise Violation(COMMAND, f"the restored cluster lacks {describe(lost)}")
    if later := [key for key in keys if backup.first_later_key < key < first_new_key]:
        raise Violation(COMMAND, f"the cluster still has {len(later)} keys from after the backup")


@dataclass
class Restore:
    """An operator restores on every host, and does what the manual and the refusals say."""

    site: Site
    backup: Backup
    words: list[str]
    is_sound: bool  # Every host has had the cluster's data.

    def __post_init__(self) -> None:
        self.replaced_writes = writes_on(self.site, self.site.members)

    def attempt(self) -> list[tuple[bool, str]]:
        """Ends at the first refusal. An interrupted command is typed again."""
        site, outcomes = self.site, []
        for host in site.members:
            move_away(site, restored_over(host))
            words = [*self.words, "--settings-from", str(host.settings_file)]
            if site.is_interrupted():
                site.execute(host, "etcdutl", *words, timeout_s=site.chance.uniform(0.01, 0.1))
            outcomes.append(site.execute(host, "etcdutl", *words))
            if not outcomes[-1][0]:
                break
        return outcomes

    def name_the_members(self, output: str) -> None:
        members = self.site.initial_cluster()
        has_changed = self.words[0] == "snapshot" and self.backup.members != members
        may_differ = has_changed or (not self.is_sound and self.words[0] == "snapshot")
        if not (may_differ or self.site.may_have_forked) or "--initial-cluster" in self.words:
            raise Violation(NO_REFUSAL, f"the members are known, but: {output[-400:]}")
        self.site.allow(Allowance.ASKED_MEMBERS)
        self.words += ["--initial-cluster", members]

    def name_the_history(self, output: str) -> None:
        if not self.site.may_have_forked or "--history" in self.words:
            raise Violation(NO_REFUSAL, f"one history is current, but: {output[-600:]}")
        flags = choose_history(self.site, output, max(self.backup.writes), self.backup.source)
        if not flags:
            raise Violation(ARCHIVED, f"no history has the last write: {output[-600:]}")
        self.site.allow(Allowance.ASKED_HISTORY)
        self.words += flags

    def take_printed_command(self, line: str) -> None:
        words = shlex.split(line)[1:]
        at = words.index("--settings-from")
        self.words = words[:at] + words[at + 2 :]

    def run(self) -> None:
        for _ in range(MAX_ATTEMPTS):
            outcomes = self.attempt()
            is_done, output = outcomes[-1]
            lines = {line for _, said in outcomes for line in re.findall("New cluster .*", said)}
            if is_done and [line.split()[-1] for line in lines] == [self.site.initial_cluster()]:
                return
            if is_done or "the same --initial-cluster" in output:
                self.name_the_members(" | ".join(lines) if is_done else output)
            elif printed := re.search(r"on every host.*:\n  (\S*etcdutl .*)", output):
                self.take_printed_command(printed[1])
            elif CHOICE in output:
                self.name_the_history(output)
            else:
                raise Violation(NO_REFUSAL, f"the restore is refused: {output[-600:]}")
        raise Violation(ONE_CLUSTER, f"the restore is refused {MAX_ATTEMPTS} times")


def stop_for_restore(site: Site) -> bool:
    """In a disaster the hosts crash, and one loses its disk. Returns whether all have data."""
    is_disaster = not site.trouble.is_present() and site.chance.random() < 0.3
    for host in site.members:
        host.crash() if is_disaster else host.stop()
    site.copies.consent(*(host.disk for host in site.members))
    if is_disaster:
        lost = site.chance.choice(site.members)
        site.note(f"the hosts have crashed, and {lost.name} has lost its disk")
        site.wipe(lost)
    return not is_disaster and not site.trouble.is_present()


def finish_restore(site: Site, restore: Restore) -> None:
    first_new_key, highest_revision = next(site.client.serials), site.client.highest_revision
    site.count(f"restores of the {restore.words[0]}")
    if "--accept-less" in restore.words:
        site.allow(Allowance.ASKED_LESS)
    site.give_up(Allowance.LOST_BY_RESTORE, kept=restore.backup.writes)
    have_moved = not any(host.peer_url in restore.backup.members for host in site.members)
    if have_moved and not restore.is_sound:
        site.expect_fork()  # Without the old data, this looks like a trial on spare hosts.
    for host in site.members:
        host.start()
    site.expect(ONE_CLUSTER, "the restored hosts are one cluster", site.is_whole)
    check_restored(site, restore.backup, first_new_key, site.members)
    check_kept(site, restore.replaced_writes, site.members)
    site.ledger.check(site.members[0])
    revision = site.client.revision(site.members[0])
    if restore.is_sound and revision < highest_revision:
        raise Violation(COMMAND, f"the revision has gone from {highest_revision} to {revision}")
    site.client.highest_revision = revision
    note_restored_revision(site, revision)
    for host in site.members:
        move_away(site, restored_over(host))


def restore_snapshot(site: Site) -> None:
    backup = site.backups[-1]
    site.note(f"restore {backup.source} on all hosts")
    words = ["snapshot", "restore", backup.source, *MANUAL_BUMP]
    restore = Restore(site, backup, words, stop_for_restore(site))
    restore.run()
    finish_restore(site, restore)


def restore_time(site: Site, backup: Backup) -> None:
    site.note(f"restore the time {backup.source} on all hosts")
    site.wait(ARCHIVE_DELAY_S)
    words = ["archive", "restore", "--to", backup.source]
    restore = Restore(site, backup, words, stop_for_restore(site))
    restore.run()
    finish_restore(site, restore)


def restore_archive(site: Site) -> None:
    """Restores the newest state, or a snapshot if there is no archive."""
    if not is_archiving(site):
        restore_snapshot(site)
        return
    site.note("restore the archive on all hosts")
    backup, first_recent_key = state_to_archive(site, "newest"), next(site.client.serials)
    site.wait(ARCHIVE_DELAY_S)
    is_sound = stop_for_restore(site)
    recent = {k: w for k, w in site.client.acknowledged.copy().items() if k > first_recent_key}
    stored = search([host.disk.db for host in site.members]).sound_writes()
    backup = replace(backup, first_later_key=next(site.client.serials))
    restore = Restore(site, backup, ["archive", "restore"], is_sound)
    restore.run()
    has_warned = "--accept-less" in restore.words
    if is_sound and not has_warned:
        restore.backup = replace(backup, writes=backup.writes | recent)
    finish_restore(site, restore)
    keys = site.read(COMMAND, site.members)
    if is_sound and has_warned and not site.settings.churn and stored <= set(keys):
        raise Violation(NO_REFUSAL, "--accept-less was demanded, but the archive had every write")
