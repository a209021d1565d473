"""A prefix fills its quota, and a member crashes."""

from __future__ import annotations

from functools import partial

from harness.host import Host

from robustness.drill.judges import QUOTA
from robustness.drill.site import Site

PREFIX = "/tenant/"
REFUSAL = "the quota of the prefix"


def refuses_put(site: Site, host: Host) -> bool:
    has_caught_up = site.execute(host, "etcdctl", "get", PREFIX)[0]
    return has_caught_up and REFUSAL in site.execute(host, "etcdctl", "put", f"{PREFIX}b", "1")[1]


def fill_prefix(site: Site) -> None:
    """It removes its keys again, since the other judges expect only the client's."""
    if not site.runs_ours(*site.members):
        return
    guide, crashing = site.members[0], site.chance.choice(site.members)
    site.note(f"fill the quota of {PREFIX}, and kill {crashing.name}")
    site.insist(guide, "put", f"{PREFIX}a", "1")
    site.insist(guide, "quota", "set", PREFIX, "10", "--force")
    crashing.crash()
    crashing.start()
    for host in site.members:
        site.expect(QUOTA, f"{host.name} refuses the put", partial(refuses_put, site, host))
        site.client.write(host)
    site.insist(guide, "del", f"{PREFIX}a")
    site.insist(guide, "quota", "remove", PREFIX, done="has no quota")
    site.expect(QUOTA, "no refused put was applied", lambda: has_no_key(site, guide))
    site.count("full prefixes")


def has_no_key(site: Site, host: Host) -> bool:
    is_done, output = site.execute(host, "etcdctl", "get", "--prefix", PREFIX)
    return is_done and PREFIX not in output
