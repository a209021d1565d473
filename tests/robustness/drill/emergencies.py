"""Judges what `etcdutl recover` and `etcdutl rejoin` promise, apart from keeping writes."""

from __future__ import annotations

import re

from harness.host import Host

from robustness.drill.copies import search
from robustness.drill.histories import wait_for_archive
from robustness.drill.judges import (
    BUMP,
    MAJORITY,
    NO_REFUSAL,
    ONE_CLUSTER,
    PREVIEW,
    Violation,
    describe,
)
from robustness.drill.site import Site, member_list
from robustness.drill.tally import Allowance

REVISION_LIMIT = 10**14  # Some JSON libraries write only 14 digits.
MAX_MANUAL_BUMPS = 10**12  # The restores of a seed stay below this, and bumps by the clock above.


def check_bump(site: Site, host: Host, highest_before: int) -> None:
    """After an accident the survivor may not know the highest revision, but it has the clock."""
    revision = site.client.revision(host)
    floor = max(site.recovered_revision, 0 if site.trouble.misled else highest_before)
    if not floor < revision < REVISION_LIMIT:
        raise Violation(BUMP, f"{host.name} is recovered at revision {revision}, after {floor}")
    if not site.is_ahead_of_clock:
        site.recovered_revision = revision


def note_restored_revision(site: Site, revision: int) -> None:
    """A restore after a recovery passes the clock, which then bounds no later recovery."""
    site.is_ahead_of_clock |= revision > MAX_MANUAL_BUMPS


def check_archive_continues(site: Site) -> None:
    if site.settings.archive and not site.may_have_forked:
        site.count("archives after a recovery")
        if wait_for_archive(site):
            raise Violation(NO_REFUSAL, "the recovery has begun a second history in the archive")


def check_refusal_beside_rival(site: Site, survivor: Host, rival: Host) -> None:
    """Another operator makes a cluster of a lost host, and gives it up after the refusal."""
    site.note(f"{rival.name} becomes a cluster of its own")
    site.wipe(rival)
    before = rival.settings()
    changes = {"JOIN": None, "ARCHIVE_TO": None, "INITIAL_CLUSTER": member_list([rival])}
    changes |= {"INITIAL_CLUSTER_STATE": "new", "INITIAL_CLUSTER_TOKEN": "rival"}
    rival.configure(**changes)
    rival.start()
    site.expect(MAJORITY, f"{rival.name} serves", lambda: site.serves(rival))
    words = ("recover", "--yes", "--settings-from", survivor.settings_file)
    is_done, output = site.execute(survivor, "etcdutl", *words)
    # Only a running server has the certificate that the peers ask for.
    is_blind = site.settings.tls and not survivor.service.is_running()
    reasons = ["belongs to another cluster"] + ["only a running member can ask"] * is_blind
    if is_done or not any(reason in output for reason in reasons):
        raise Violation(ONE_CLUSTER, f"recover overlooks {rival.name}: {output[-400:]}")
    site.count("recoveries beside another cluster")
    site.wipe(rival)
    rival.configure(**{name: before.get(name) for name in changes})


def check_preview(site: Site, host: Host, guide: Host) -> None:
    """Runs `rejoin` without --yes on a stopped host."""
    served = site.read(ONE_CLUSTER, [guide]).keys()
    words = ("rejoin", "--settings-from", host.settings_file, "--endpoints", guide.client_url)
    output = site.execute(host, "etcdutl", *words)[1]
    is_broken = any(one is host for one, _ in site.trouble.broken) or not host.disk.segments()
    if "Keys only on this member" not in output:
        if not is_broken and host.disk.db.exists():
            raise Violation(PREVIEW, f"{host.name}: {output[-600:]}")
        site.allow(Allowance.REJOIN_NO_PREVIEW, host.name)
        return
    site.count("previews of a rejoin")
    listed = {int(key) for key in re.findall(r"(?m)^only here +\d+ +(\d+)$", output)}
    stored = search([host.disk.db]).sound_writes() & site.client.acknowledged.copy().keys()
    if unlisted := stored - served - listed:
        raise Violation(PREVIEW, f"{host.name} does not list {describe(unlisted)}")
    if shared := listed & served:
        raise Violation(PREVIEW, f"{host.name} lists keys that the cluster has: {sorted(shared)}")
