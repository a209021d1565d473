"""The events of --pairs in which ordinary maintenance brings old or empty data into play."""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterable

from harness.disk import Disk
from harness.host import Host
from harness.metrics import DIFFERS

from robustness.drill import procedures, troubles
from robustness.drill.judges import COMMAND, OLD_DATA, PAIRS, Violation
from robustness.drill.pair_site import PairSite, expect_failover
from robustness.drill.restores import save_backup
from robustness.drill.site import names
from robustness.drill.tally import Allowance

# It covers an election, and the check by which a member lifts another kind of fence.
NO_SERVICE_S = 6
# A holder advances its counter every ten seconds.
COUNTER_INTERVAL_S = 12


def stop_in_turn(site: PairSite, first: Host, holder: Host) -> None:
    """Afterwards the holder has writes that the first member lacks."""
    site.note(f"stop {first.name}, and later {holder.name}")
    site.chance.choice((first.stop, first.crash))()
    expect_failover(site, [holder])
    site.chance.choice((holder.stop, holder.crash))()


def expect_no_service(site: PairSite, hosts: list[Host]) -> None:
    """Starts the hosts in turn."""
    site.note(f"start {names(hosts)}")
    for host in hosts:
        host.start()
        site.wait(site.chance.choice((0, 2)))
    if site.copies.watch(NO_SERVICE_S, lambda: any(map(site.serves, hosts))) is None:
        raise Violation(OLD_DATA, f"one of {names(hosts)} takes writes")


def roll_back_holder(site: PairSite) -> None:
    """The image is from before the win, and may be of an earlier pairing."""
    loser, holder = site.choose("all")
    site.note(f"take an image of {holder.name}")
    image = troubles.take_image(site, holder)
    if site.chance.random() < 0.5:
        site.note("restart a member, so that the members pair again")
        site.restart(site.choose("one")[0])
    site.expect(PAIRS, "the members are paired", site.is_paired)
    shared = site.client.acknowledged.copy()
    stop_in_turn(site, loser, holder)
    return_from_image(site, holder, image, shared)


def roll_back_lone_holder(site: PairSite) -> None:
    """The image is from after the win. The holder has restarted since, or has just kept running."""
    loser, holder = site.choose("all")
    shared = site.client.acknowledged.copy()
    site.note(f"kill {loser.name}, and take an image of {holder.name} while it is alone")
    loser.crash()
    expect_failover(site, [holder])
    site.work()
    image = troubles.take_image(site, holder)
    if site.chance.random() < 0.5:
        site.note(f"restart {holder.name}")
        site.chance.choice((holder.stop, holder.crash))()
        holder.start()
    else:
        site.wait(COUNTER_INTERVAL_S)
    expect_failover(site, [holder])
    site.chance.choice((holder.stop, holder.crash))()
    site.count("images of a lone holder")
    return_from_image(site, holder, image, shared)


def return_from_image(site: PairSite, holder: Host, image: Disk, shared: Iterable[int]) -> None:
    """Both members have the `shared` keys. The newer disk returns, or is lost for good."""
    newer, (loser,) = holder.disk, site.others([holder])
    site.note(f"roll {holder.name} back")
    site.copies.look()
    holder.mount(image)
    expect_no_service(site, site.choose("all"))
    site.expect(OLD_DATA, f"{holder.name} is fenced", lambda: site.has_metric(holder, DIFFERS, 1))
    site.count("rolled-back holders")
    if site.chance.random() < 0.6:
        troubles.remount(site, {holder: newer})
        return
    for host in filter(None, (holder, site.replica)):
        host.crash()
        site.copies.consent(host.disk)
    if "may be lost" not in (procedures.continue_alone(site, loser) or ""):
        raise Violation(COMMAND, "the recovery is refused, or does not warn of the loss")
    site.given_up = dict.fromkeys(site.given_up.keys() - shared, Allowance.LOST_WITH_HOLDER)
    procedures.bring_back(site, [loser])


def boot_empty_holder(site: PairSite) -> None:
    """The holder boots without its disk, and with the settings of its first start."""
    loser, holder = site.choose("all")
    stop_in_turn(site, loser, holder)
    site.note(f"{holder.name} boots without its disk")
    disk, settings = holder.disk, holder.settings()
    site.copies.look()
    site.trouble.joining.add(holder)  # It exits when it hears that it has run before.
    holder.mount(site.new_disk())
    holder.configure(JOIN=None, INITIAL_CLUSTER=site.initial_cluster(), INITIAL_CLUSTER_STATE="new")
    expect_no_service(site, [holder, loser])
    site.count("empty holders")
    holder.crash()
    holder.configure(**settings)
    troubles.remount(site, {holder: disk})


def restore_one_host(site: PairSite) -> None:
    """The holder restarts before it is restored. The operator then undoes the restore."""
    restored, holder = site.choose("all")
    backup = save_backup(site)
    stop_in_turn(site, restored, holder)
    bump = "--bump-revision=1000000", "--mark-compacted"
    settings = f"--settings-from={restored.settings_file}"
    members = f"--initial-cluster={restored.name}={restored.peer_url}"
    with site.copies.tampering(restored.disk):
        words = "snapshot", "restore", backup.source, settings, members, *bump
        is_done, output = site.execute(restored, "etcdutl", *words)
    if not is_done:
        raise Violation(COMMAND, f"the restore is refused: {output[-400:]}")
    expect_no_service(site, [holder])
    site.count("restores beside a holder")
    site.note(f"undo the restore of {restored.name}")
    with site.copies.tampering(restored.disk):
        for place, kept in re.findall(r"The old (\S+) is kept as (\S+)", output):
            shutil.rmtree(place)
            shutil.move(kept, place)
