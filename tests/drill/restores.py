"""The procedures of docs/backup.md and docs/restore.md."""

from __future__ import annotations

import shutil
from pathlib import Path

from harness.client import missing
from harness.host import Host

from drill.judges import COMMAND, ONE_CLUSTER, Violation, describe
from drill.site import Backup, Site

ARCHIVE_DELAY_S = 4  # The manual promises about a second.
RESTORED_AS_ONE = "the restored hosts are one cluster"


def save_backup(site: Site) -> Backup:
    host, writes = site.members[0], site.client.acknowledged.copy()
    file = site.cluster.work / f"backup{len(site.backups)}.db"
    site.read(ONE_CLUSTER, [host])  # The host has then applied all those writes.
    site.insist(host, "snapshot", "save", str(file))
    site.backups.append(Backup(file, writes, next(site.client.serials)))
    return site.backups[-1]


def check_restored(site: Site, backup: Backup, first_new_key: int, hosts: list[Host]) -> None:
    """The hosts must have the backup's writes, and none from between backup and restore."""
    keys = site.read(ONE_CLUSTER, hosts)
    if lost := missing(backup.writes, keys):
        raise Violation(COMMAND, f"the restored cluster lacks {describe(lost)}")
    if later := [key for key in keys if backup.first_later_key < key < first_new_key]:
        raise Violation(COMMAND, f"the cluster still has {len(later)} keys from after the backup")


def restore_everywhere(site: Site, *command: str | Path) -> bool:
    """Whether all hosts are restored. An interrupted command is typed again."""
    for host in site.members:
        words = [*command, "--settings-from", host.settings_file]
        if site.is_interrupted():
            site.execute(host, "etcdutl", *words, timeout_s=site.chance.uniform(0.01, 0.1))
        if not site.execute(host, "etcdutl", *words)[0]:
            return False
    return True


def stop_for_restore(site: Site) -> None:
    for host in site.members:
        host.stop()
    site.copies.consent(*(host.disk for host in site.members))


def finish_restore(site: Site, backup: Backup) -> None:
    first_new_key = next(site.client.serials)
    for host in site.members:
        host.start()
    site.expect(ONE_CLUSTER, RESTORED_AS_ONE, site.is_whole)
    check_restored(site, backup, first_new_key, site.members)
    for host in site.members:
        for kept in [*host.disk.data.glob("before-*"), *host.disk.root.glob("log/wal.before-*")]:
            shutil.rmtree(kept)


def restore_snapshot(site: Site) -> None:
    """If a host refuses, the operator begins again, and names the members."""
    backup = site.backups[-1]
    site.note(f"restore {backup.file.name} on all hosts")
    stop_for_restore(site)
    bump = str(site.client.highest_revision + 10**9)
    command = ["snapshot", "restore", str(backup.file), "--bump-revision", bump, "--mark-compacted"]
    named = [*command, "--initial-cluster", site.initial_cluster()]
    if not restore_everywhere(site, *command) and not restore_everywhere(site, *named):
        raise Violation(ONE_CLUSTER, "the restore of a snapshot is refused")
    finish_restore(site, backup)


def restore_archive(site: Site) -> None:
    """Restores the newest state, or a snapshot if there is no archive or a host refuses."""
    if not site.settings.archive or all(host.started[-1] != site.ours for host in site.members):
        restore_snapshot(site)
        return
    site.note("restore the archive on all hosts")
    writes = site.client.acknowledged.copy()
    site.wait(ARCHIVE_DELAY_S)
    stop_for_restore(site)
    if restore_everywhere(site, "archive", "restore"):
        finish_restore(site, Backup(site.cluster.work, writes, next(site.client.serials)))
    else:
        restore_snapshot(site)
