"""Finds the cluster's own history in the archive: the one that has a given write."""

from __future__ import annotations

import re
import time

from robustness.drill.judges import ARCHIVED
from robustness.drill.site import Site

CHOICE = "choose one:\n  --cluster"


def look_up(site: Site, key: int, at: str, *flags: str) -> str:
    words = ("archive", "get", site.cluster.settings["ARCHIVE_TO"], str(key), "--at", at, *flags)
    return site.execute(site.members[0], "etcdutl", *words)[1]


def choose_history(site: Site, refusal: str, key: int, at: str, *access: str) -> list[str]:
    """The flags of the latest history that the refusal offers and that has the key, or none."""
    choices = re.findall(r"(--cluster \w+ --history \w+)  revisions .* to (\S+Z)", refusal)
    for flags, _ in sorted(choices, key=lambda choice: choice[1], reverse=True):
        if site.client.acknowledged[key].value in look_up(site, key, at, *flags.split(), *access):
            return list(flags.split())
    return []


def wait_for_archive(site: Site) -> bool:
    """Waits until the archive has a new write. Returns whether histories compete there."""
    key, output = site.client.write(site.members[0]), ""

    def is_archived() -> bool:
        nonlocal output
        time.sleep(1)
        output = look_up(site, key, "newest")
        if CHOICE in output:
            return bool(choose_history(site, output, key, "newest"))
        return site.client.acknowledged[key].value in output

    site.expect(ARCHIVED, f"the archive has the key {key}", is_archived)
    return CHOICE in output


def is_archiving(site: Site) -> bool:
    return site.settings.archive and any(host.started[-1] == site.ours for host in site.members)


def review_histories(site: Site) -> None:
    """An earlier event excuses nothing more if the archive has one current history after it."""
    if site.may_have_forked and is_archiving(site):
        site.may_have_forked = wait_for_archive(site)
