"""Faults and accidents. Each lasts until the end of its round."""

from __future__ import annotations

import os
import random
import shutil
import signal
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import partial

from harness.client import VALUE, encoded
from harness.disk import Disk
from harness.host import Host
from harness.network import LARGE
from harness.system import NoAnswer, run

from robustness.drill.copies import ROTTEN, content
from robustness.drill.emergencies import note_restored_revision
from robustness.drill.judges import COMMAND, FULL_DISK, Violation
from robustness.drill.restores import check_restored, save_backup
from robustness.drill.site import Site, names
from robustness.drill.tally import Allowance

HEALTH_TIMEOUT_S = 15  # How long an operator waits for a host before turning to the next.


def kill(site: Site, hosts: list[Host]) -> None:
    stays_down = site.chance.random() < 0.5
    site.note(f"kill {names(hosts)}" + ", and keep them down" * stays_down)
    site.trouble.disturbed.update(hosts)
    for host in hosts:
        if stays_down:
            host.crash()
        else:
            host.service.send(signal.SIGKILL)


def pause(site: Site, hosts: list[Host]) -> None:
    site.note(f"pause {names(hosts)}")
    site.trouble.disturbed.update(hosts)
    site.trouble.frozen.update(hosts)
    for host in hosts:
        host.service.send(signal.SIGSTOP)
        site.trouble.undo.append(partial(host.service.send, signal.SIGCONT))


def partition(site: Site, hosts: list[Host]) -> None:
    direction = site.chance.choice(("from", "to", "from and to", "from and to"))
    site.note(f"block connections {direction} {names(hosts)}")
    site.trouble.disturbed.update(hosts)
    for host in hosts:
        for other in site.others(hosts) or site.others([host]):
            if "from" in direction:
                site.cluster.network.block(source=host.number, target=other.number)
            if "to" in direction:
                site.cluster.network.block(source=other.number, target=host.number)
    site.trouble.undo.append(site.cluster.network.heal)


def spoil_links(site: Site, hosts: list[Host]) -> None:
    """Heartbeats pass, but no entries. A leader of Go's etcd would stop the cluster for good."""
    for host in hosts:
        if not site.runs_ours(host):
            continue
        site.note(f"let {host.name} lead, and drop large packets from and to it")
        site.cluster.make_leader(host)
        site.trouble.disturbed.add(host)
        for other in site.others([host]):
            site.cluster.network.drop_between(host.number, other.number, only=LARGE)
        large = {"key": encoded("no such key" * 500)}
        with suppress(NoAnswer):
            site.client.call_once(host, "kv/deleterange", large)
        site.trouble.undo.append(site.cluster.network.heal)


def has_all_checksums(site: Site, host: Host) -> bool:
    """Pages that another program has written get their checksums in the background."""
    programs = {program for one in site.cluster.hosts for program in one.started}
    return programs == {site.ours} or site.has_metric(host, "etcdpp_unsummed_bytes", 0)


def draw_rotten_part(chance: random.Random) -> str:
    return "WAL" if chance.random() < 0.5 else "db"


def rot(site: Site, hosts: list[Host]) -> None:
    """Flips a bit in an older value. Go's etcd is spared, since it would serve that value."""
    for host in hosts:
        part, position = draw_rotten_part(site.chance), site.chance.random() / 2
        path = max(host.disk.segments(), default=host.disk.db) if part == "WAL" else host.disk.db
        data = content(path)
        values = [found.group() for found in VALUE.finditer(data)]
        if not values or not site.runs_ours(host):
            continue
        site.note(f"rot a value in {path.name} of {host.name}")
        site.trouble.damaged.add(host)
        site.trouble.broken.add((host, part))
        if part == "db" and not has_all_checksums(site, host):
            site.trouble.unchecked.add(host)
        value, offset = values[int(position * len(values))], -1
        with site.copies.tampering(host.disk), path.open("r+b") as file:
            while (offset := data.find(value, offset + 1)) >= 0:  # Free pages hold copies.
                os.pwrite(file.fileno(), ROTTEN, offset)


def fill(site: Site, hosts: list[Host]) -> None:
    """Another program takes all free space, and then also what the members give back."""
    site.note(f"fill the disks of {names(hosts)}")
    trouble = site.trouble
    is_calm = not (trouble.disturbed or trouble.damaged or trouble.misled)
    ours = {host: host.service.process for host in hosts if host.started[-1:] == [site.ours]}
    trouble.disturbed.update(hosts)
    trouble.filled.update(hosts)
    trouble.undo.extend(host.disk.free for host in hosts)
    for _ in range(3):
        for host in hosts:
            host.disk.fill()
        site.wait(1)
    for host, process in ours.items() if is_calm else ():
        if process and process.poll() is not None:
            raise Violation(FULL_DISK, f"{host.name} has exited")
        site.expect(FULL_DISK, f"{host.name} serves reads", partial(reads_locally, site, host))


def reads_locally(site: Site, host: Host) -> bool:
    return bool(site.client.call_once(host, "kv/range", {"key": "AA==", "serializable": True}))


@contextmanager
def reboot(site: Site, hosts: list[Host], *, forgets: bool = True) -> Iterator[None]:
    """The hosts go down, and come up changed. In an outage the others do, too, but return later."""
    is_outage, others = site.chance.random() < 0.5, site.others(hosts)
    site.trouble.misled.update(hosts)
    if forgets:
        site.trouble.forgetful.update(hosts)
    for host in hosts:
        host.crash()
    site.work()
    if is_outage and others:
        site.note(f"{names(others)} go down, too")
        site.trouble.disturbed.update(others)
        for host in others:
            host.crash()
    yield
    site.note(f"start {names(hosts)}")
    for host in hosts:
        host.start()
    if is_outage and others:
        site.wait(3)
        site.work()
        site.note(f"start {names(others)}")
        for host in others:
            host.start()


def wipe(site: Site, hosts: list[Host]) -> None:
    part = site.chance.choice(("disk", "disk", "disk", "WAL", "db"))
    site.note(f"{names(hosts)} go down, and lose their {part}")
    site.trouble.broken.update((host, part) for host in hosts)
    with reboot(site, hosts):
        for host in hosts:
            with site.copies.tampering(host.disk):
                if part == "disk":
                    host.disk.wipe()
                elif part == "WAL":
                    shutil.rmtree(host.disk.wal, ignore_errors=True)
                else:
                    host.disk.db.unlink(missing_ok=True)


def take_image(site: Site, host: Host) -> Disk:
    """Copies the disk as a snapshot of a virtual machine does."""
    image = site.new_disk()
    with host.service.frozen():
        image.copy_from(host.disk)
    return image


def roll_back(site: Site, hosts: list[Host]) -> None:
    site.note(f"take images of {names(hosts)}")
    images = {host: take_image(site, host) for host in hosts}
    site.work()
    site.note(f"{names(hosts)} go down, and are rolled back to their images")
    with reboot(site, hosts):
        for host, image in images.items():
            with site.copies.tampering(host.disk):
                host.disk.copy_from(image)


def remount(site: Site, disks: dict[Host, Disk]) -> None:
    site.note(f"mount the right disk on {names(list(disks))}, and restart")
    for host in disks:
        host.crash()
    site.copies.look()
    for host, disk in disks.items():
        host.mount(disk)
        host.start()


def mount_late(site: Site, hosts: list[Host]) -> None:
    """Later, the operator mounts the disks and restarts the hosts in turn."""

    def mount(host: Host, disk: Disk) -> None:
        stand_in = host.disk
        remount(site, {host: disk})
        if stand_in is not disk:
            with site.copies.tampering(stand_in):  # The mount hides these files.
                stand_in.wipe()
        if any(site.serves(other) for other in site.others([host])):
            site.copies.watch(HEALTH_TIMEOUT_S, lambda: site.serves(host))

    is_wal_only = site.settings.wal_dir and site.chance.random() < 0.6
    site.note(f"{names(hosts)} go down, and boot without their {'WAL ' * is_wal_only}disks")
    with reboot(site, hosts):
        site.copies.look()
        for host in hosts:
            site.trouble.undo.append(partial(mount, host, host.disk))
            if is_wal_only:
                run("mount", "-t", "tmpfs", "-o", "mode=700", "disk", host.mount_point / "log")
                site.give_to_service(host.mount_point / "log")
            else:
                host.mount(site.new_disk())


def swap(site: Site, hosts: list[Host]) -> None:
    hosts = hosts if len(hosts) > 1 else hosts + site.others(hosts)[:1]
    disks = [host.disk for host in hosts]
    site.note(f"{names(hosts)} go down, and get each other's disks")
    with reboot(site, hosts):
        site.copies.look()
        for host, disk in zip(hosts, disks[1:] + disks[:1], strict=True):
            host.mount(disk)
    site.trouble.undo.append(partial(remount, site, dict(zip(hosts, disks, strict=True))))


def force(site: Site, hosts: list[Host]) -> None:
    site.note(f"{names(hosts)} go down, and have a leftover --force-new-cluster")
    with reboot(site, hosts, forgets=False):
        for host in hosts:
            host.configure(FORCE_NEW_CLUSTER="true")
            site.trouble.undo.append(partial(host.configure, FORCE_NEW_CLUSTER=None))


def clone(site: Site, hosts: list[Host]) -> None:
    """Starts a copy of one host at another address. Clients do not know it."""
    original, has_data = hosts[0], site.chance.random() < 0.7
    disk = take_image(site, original) if has_data else site.new_disk()
    copy = site.new_host(original.program, disk)
    site.note(f"clone {original.name} as {copy.name}, {'with' if has_data else 'without'} data")
    own = ("DATA_DIR", "WAL_DIR", "LISTEN_CLIENT_URLS")
    copy.configure(**{k: v for k, v in original.settings().items() if k not in own})
    if has_data:  # Two processes vote under one id.
        site.trouble.misled.add(original)
        site.trouble.forgetful.add(original)
    site.expect_fork()  # An empty clone may bootstrap a cluster that writes to the same archive.
    copy.start()
    site.trouble.undo.append(partial(site.wipe, copy))


def stage(site: Site, hosts: list[Host]) -> None:
    """Installs another program, which runs from the next start on."""
    kind = site.chance.choice(("go", "release"))
    if kind not in site.programs:
        kind = "go"
    hosts = [host for host in hosts if host not in site.trouble.damaged]
    site.note(f"install the program '{kind}' on {names(hosts)}, without a restart")
    for host in hosts:
        site.install(host, site.programs[kind])


def can_fence_the_first(site: Site) -> bool:
    """Only sound members of ours take a side when digests differ, and a fence needs a majority."""
    unsound = site.trouble.disturbed | site.trouble.damaged | site.trouble.misled
    others = site.members[1:]
    votes = sum(host.program == site.ours and host not in unsound for host in others)
    return not others or (votes > len(site.members) // 2 and site.settings.repair != "never")


def restore_in_turn(site: Site, _: list[Host]) -> None:
    """A playbook restores host by host with etcd's flags, and stops at an unhealthy host."""
    site.note("a playbook restores a snapshot host by host")
    backup = site.backups[-1] if site.trouble.is_present() else save_backup(site)
    site.work()
    expects_fence = can_fence_the_first(site)
    first_new_key = next(site.client.serials)
    note_restored_revision(site, site.client.highest_revision)
    bump = ["--bump-revision", str(site.client.highest_revision + 10**9), "--mark-compacted"]
    for host in site.members:
        site.trouble.misled.add(host)
        site.trouble.forgetful.add(host)
        site.wipe(host)
        flags = ["--name", host.name, "--initial-advertise-peer-urls", host.peer_url]
        flags += ["--initial-cluster", site.initial_cluster(), "--data-dir", str(host.data_dir)]
        with site.copies.tampering(host.disk):
            command = ["snapshot", "restore", backup.source, *flags, *bump, *host.wal_flag()]
            is_restored, _output = site.execute(host, "etcdutl", *command)
        host.start()
        is_healthy = site.copies.watch(HEALTH_TIMEOUT_S, partial(site.serves, host)) is None
        if not is_restored or not is_healthy:
            site.note(f"the playbook stops at {host.name}")
            return
    try:
        check_restored(site, backup, first_new_key, site.members[-1:])
    except Violation as violation:
        if not expects_fence:
            site.allow(Allowance.UNDONE_PLAYBOOK)
            return
        detail = f"each host was restored and became healthy, but {violation.detail}"
        raise Violation(COMMAND, detail) from violation


TROUBLES: dict[str, Callable[[Site, list[Host]], None]] = {
    event.__name__: event
    for event in (
        *(kill, pause, partition, spoil_links, rot, fill),
        *(wipe, roll_back, mount_late, swap, force, clone, stage, restore_in_turn),
    )
}
