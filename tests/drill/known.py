"""The faults that the programs are known to have. A run that meets one ends there, and passes.

Remove each entry with its fault.
"""

from __future__ import annotations

from collections.abc import Callable

from drill.judges import Violation
from drill.restores import RESTORED_AS_ONE
from drill.site import Site


def restores_outdated_members(site: Site, violation: Violation) -> bool:
    members = set(site.initial_cluster().split(","))
    lists = [host.settings().get("INITIAL_CLUSTER", "") for host in site.members]
    is_outdated = any(set(listed.split(",")) != members for listed in lists)
    return RESTORED_AS_ONE in violation.detail and is_outdated


KNOWN_FAULTS: dict[str, Callable[[Site, Violation], bool]] = {
    "if the hosts' settings do not all list today's members, a restore succeeds on each host, "
    "but they do not form one cluster of these members": restores_outdated_members,
}


def known_fault(site: Site, violation: Violation) -> str | None:
    return next((text for text, matches in KNOWN_FAULTS.items() if matches(site, violation)), None)
