"""Consent lets a procedure take writes out of the cluster, but never off the disks."""

from __future__ import annotations

import shutil
from collections.abc import Iterable
from pathlib import Path

from harness.host import Host

from robustness.drill.copies import search
from robustness.drill.judges import KEPT, Violation, describe
from robustness.drill.site import Site


def writes_below(directories: Iterable[Path]) -> set[int]:
    files = (path for one in directories for path in one.rglob("*") if path.is_file())
    return search(files).writes


def kept_writes(host: Host) -> set[int]:
    """A damaged database that will expire does not count."""
    disk = host.disk
    sets = [*disk.data.glob("member/damaged/*"), *disk.wal.glob("damaged/*"), *restored_over(host)]
    return writes_below(one for one in sets if not (one / "damage.txt").exists())


def restored_over(host: Host) -> list[Path]:
    return [*host.disk.data.glob("before-*"), *host.disk.root.glob("log/wal.before-*")]


def move_away(site: Site, directories: list[Path]) -> None:
    """The disks are too small for many WALs, so the operator moves kept files to a safe place."""
    site.moved_away |= writes_below(directories)
    for directory in directories:
        shutil.rmtree(directory)


def writes_on(site: Site, hosts: list[Host]) -> set[int]:
    """The acknowledged writes that the accidents have left on these stopped hosts."""
    site.copies.look()
    stored = set[int]().union(*(site.copies.holdings[host.disk].sound_writes for host in hosts))
    return stored & site.client.acknowledged.copy().keys()


def check_kept(site: Site, owed: set[int], serving: list[Host]) -> None:
    """`owed` is the result of writes_on() before the procedure."""
    site.count("procedures that had to keep files")
    if not (taken_out := owed - site.read(KEPT, serving).keys()):
        return
    site.count("procedures that left writes only in kept files")
    if lost := taken_out.difference(site.moved_away, *map(kept_writes, site.members)):
        raise Violation(KEPT, f"no file has {describe(lost)}")


def check_recovery_kept(site: Site, host: Host, stored: set[int]) -> None:
    """The host has continued with the archive's database, in place of the `stored` writes."""
    site.count("recoveries with the archive's database")
    if lost := stored - kept_writes(host):
        raise Violation(KEPT, f"{host.name} has not kept its database, with {describe(lost)}")
