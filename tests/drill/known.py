"""The faults that the programs are known to have. A run that meets one ends there, and passes.

Remove each entry with its fault.
"""

from __future__ import annotations

from collections.abc import Callable

from harness.host import Host
from harness.system import TIMEOUT_S, NoAnswer, within

from drill.judges import Violation
from drill.restores import RESTORED_AS_ONE
from drill.site import Site


def lists_other_members(site: Site, host: Host) -> bool:
    try:
        members = site.client.call_once(host, "cluster/member/list")["members"]
    except NoAnswer:
        return False
    return {one["peerURLs"][0] for one in members} != {one.peer_url for one in site.members}


def restores_outdated_members(site: Site, violation: Violation) -> bool:
    members = set(site.initial_cluster().split(","))
    lists = [host.settings().get("INITIAL_CLUSTER", "") for host in site.members]
    is_outdated = any(set(listed.split(",")) != members for listed in lists)
    if RESTORED_AS_ONE not in violation.detail or not is_outdated:
        return False
    return within(TIMEOUT_S, lambda: any(lists_other_members(site, host) for host in site.members))


KNOWN_FAULTS: dict[str, Callable[[Site, Violation], bool]] = {
    "if the hosts' settings do not all list today's members, a restore succeeds on each host, "
    "but they do not form one cluster of these members": restores_outdated_members,
}


def known_fault(site: Site, violation: Violation) -> str | None:
    return next((text for text, matches in KNOWN_FAULTS.items() if matches(site, violation)), None)
