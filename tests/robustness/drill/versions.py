"""The version of a cluster that has members of an older etcd."""

from __future__ import annotations

from harness.cluster import GO_ETCD
from harness.host import Host

from robustness.drill.judges import ONE_CLUSTER
from robustness.drill.site import Site


def has_version(site: Site, host: Host, version: str) -> bool:
    return site.has_metric(host, f'etcd_cluster_version{{cluster_version="{version}"}}', 1)


def has_older_version(site: Site) -> bool:
    return has_version(site, site.members[0], site.settings.older[:3])


def wait_while_version_is_30(site: Site) -> None:
    """The manual says to wait while the version is 3.0, before a member of 3.5 leaves."""
    if site.settings.has_35:
        site.expect(
            ONE_CLUSTER,
            "the cluster version rises from 3.0",
            lambda: not any(has_version(site, host, "3.0") for host in site.members),
        )


def upgrade_for_new_cluster(site: Site, chosen: Host) -> None:
    """The chosen host may have founded a cluster of 3.7, which 3.5 cannot join.

    It may do so if it has lost its data, or if the cluster has lost its version: a restored
    etcd 3.5 sets the version to 3.0 if it first leads while another member is down.
    """
    had_no_version = chosen in site.trouble.forgetful or chosen.count_lines('"from":"3.0","to":"3.7"')
    if not (site.settings.has_35 and had_no_version and has_version(site, chosen, "3.7")):
        return
    site.note(f"{chosen.name} has founded a cluster of 3.7; the operator upgrades Go's etcd")
    site.programs["go"] = GO_ETCD
    for host in site.members:
        if host.program != site.ours:
            site.install(host, GO_ETCD)
