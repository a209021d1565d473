"""Settings that must do no harm by themselves. Another event of the round then meets them."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from harness.host import Host

from robustness.drill.config_file import write_config_file
from robustness.drill.judges import STAGED, Violation
from robustness.drill.site import Site, member_list, names

STAGED_LOG = "staged.log"  # In the member's working directory.


def stage_settings(site: Site, hosts: list[Host]) -> None:
    """Adds a log file to the settings. The file shows when the edit takes effect."""
    site.note(f"edit the settings of {names(hosts)}, without a restart")
    for host in hosts:
        host.configure(LOG_OUTPUTS=f"stderr,{STAGED_LOG}")
        write_config_file(host)
        site.trouble.staged[host] = len(host.started)


def check_staged(site: Site) -> None:
    for host, starts in site.trouble.staged.items():
        if (host.root / STAGED_LOG).exists() and len(host.started) == starts:
            raise Violation(STAGED, f"{host.name} has taken its edited settings by itself")


def leave_behind(site: Site, changes: dict[Host, dict[str, str]]) -> None:
    """Restarts the hosts with these settings, which the operator removes when the round ends."""

    def remove(host: Host, before: dict[str, str]) -> None:
        kept = changes[host].items() & host.settings().items()
        host.configure(**{name: before.get(name) for name, _ in kept})

    for host, settings in changes.items():
        shown = " ".join(f"{name}={value}" for name, value in settings.items())
        site.note(f"restart {host.name} with a leftover {shown}")
        site.trouble.undo.append(partial(remove, host, host.settings()))
        host.configure(**settings)
        site.restart(host)


def leave_restore(site: Site, hosts: list[Host]) -> None:
    """The hosts have the settings of a restore at the start, which is only for empty members."""
    sources = [{"RESTORE_FROM": site.backups[-1].source}]
    if site.settings.archive:
        newest = {"RESTORE_FROM": "archive"}
        sources += [newest, {**newest, "RESTORE_TO": "@" + str(site.backups[-1].saved_at_s)}]
    settings = site.chance.choice(sources) | {"INITIAL_CLUSTER": site.initial_cluster()}
    settings["JOIN"] = ",".join(member.peer_url for member in site.members)
    leave_behind(site, {host: settings for host in hosts if host.program == site.ours})


def leave_bootstrap(site: Site, hosts: list[Host]) -> None:
    """The hosts have the state `new`, and at times a list with only some of the members."""
    listed = site.chance.sample(site.members, site.chance.randint(0, len(site.members)))
    changes = {}
    for host in hosts:
        members = member_list(list({host, *listed}))
        changes[host] = {"INITIAL_CLUSTER": members, "INITIAL_CLUSTER_STATE": "new"}
    leave_behind(site, changes)


MISTAKES: dict[str, Callable[[Site, list[Host]], None]] = {
    event.__name__: event for event in (stage_settings, leave_restore, leave_bootstrap)
}
