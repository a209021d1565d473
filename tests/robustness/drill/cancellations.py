"""The operator requests a rejoin, and then cancels it."""

from __future__ import annotations

from harness.host import Host

from robustness.drill.judges import CANCELED, REJOIN, Violation
from robustness.drill.site import Site, lacks_space

FENCED = "This member is fenced"
TRIAL_S = 4  # A leader has sent its snapshot by then.


def request_and_cancel(site: Site, host: Host) -> bool:
    """The host must be stopped. Returns whether it is fenced."""
    command = ("etcdutl", "rejoin", str(host.data_dir))
    is_done, requested = site.execute(host, *command, "--yes")
    if not is_done and (lacks_space(host) or not host.disk.db.parent.exists()):
        return False
    if not is_done:
        raise Violation(REJOIN, f"{host.name}: {requested[-400:]}")
    is_done, canceled = site.execute(host, *command, "--cancel")
    is_fenced = FENCED in requested
    if not is_done or (FENCED in canceled) != is_fenced:
        raise Violation(CANCELED, f"{host.name} was {'not ' * (not is_fenced)}fenced: {canceled}")
    site.count("canceled rejoins" + " of a fenced member" * is_fenced)
    return is_fenced


def hesitate(site: Site, host: Host) -> None:
    """Comes before a real rejoin. There is no consent yet, so the host must keep each last copy."""
    if request_and_cancel(site, host):
        host.start()
        site.wait(TRIAL_S)
        host.stop()


def cancel_rejoin(site: Site) -> None:
    """The operator has picked a sound member by mistake."""
    if not (hosts := [host for host in site.members if site.runs_ours(host)]):
        return
    host = site.chance.choice(hosts)
    site.note(f"request a rejoin of {host.name}, and cancel it")
    member_id = site.cluster.member_id(host)
    host.stop()
    request_and_cancel(site, host)
    host.start()
    site.interrupt(host)
    site.expect(CANCELED, f"{host.name} serves again", site.is_whole)
    if site.cluster.member_id(host) != member_id:
        raise Violation(CANCELED, f"{host.name} has a new id")
