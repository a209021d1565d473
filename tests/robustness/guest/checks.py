"""The checks, in the order in which they run. Each leaves the guest fit for the next one."""

from __future__ import annotations

import subprocess
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

from robustness.guest import replay
from robustness.guest.machine import Failure, Machine

DEVICE_MIB = 400
CUTS = 40
ROUNDS = 4
# A recording without one of these has not tried what it is meant to try.
REQUIRED_EVENTS = {"rename-wal", "remove-wal", "rename-db", "shrink"}


class Skipped(Exception):
    """This machine cannot make the check."""


def inside(script: str, *arguments: str) -> Callable[[Machine], object]:
    return lambda machine: machine.run("bash", f"robustness/guest/inside/{script}", *arguments)


def replace_debians_and_reboot(machine: Machine) -> None:
    inside("packages.sh", "replace_debians")(machine)
    machine.reboot()
    inside("packages.sh", "check_after_reboot")(machine)


def require_mounts(file_system: str) -> None:
    if subprocess.run(["losetup", "--find"], check=False, capture_output=True).returncode != 0:
        raise Skipped("the host has no loop device")
    subprocess.run(["modprobe", "--quiet", file_system], check=False, capture_output=True)
    if file_system not in Path("/proc/filesystems").read_text().split():
        raise Skipped(f"the host cannot mount {file_system}")


def record(machine: Machine, file_system: str, rounds: int, *flags: str) -> list[replay.Entry]:
    require_mounts(file_system)
    inside("record.sh", file_system, str(DEVICE_MIB), str(rounds), *flags)(machine)
    return replay.read_log(machine.log_disk)


def faults_after_cuts(machine: Machine, entries: list[replay.Entry]) -> list[str]:
    programs, work = machine.shared / "bin", machine.shared.parent
    begun = time.monotonic()
    results = replay.try_cuts(entries, programs, work, mib=DEVICE_MIB, count=CUTS)
    faulty = sum(map(bool, results.values()))
    print(f"{len(results)} cuts in {time.monotonic() - begun:.0f} s, {faulty} with a fault")
    return [f"{name}: {'; '.join(faults[:3])}" for name, faults in results.items() if faults]


def power_cuts(file_system: str, machine: Machine) -> None:
    entries = record(machine, file_system, ROUNDS)
    if faults := faults_after_cuts(machine, entries):
        raise Failure("\n".join(faults))
    if missing := REQUIRED_EVENTS.difference(replay.find_events(entries)):
        raise Failure(f"the recording lacks the events {sorted(missing)}")


def power_cuts_control(machine: Machine) -> None:
    faults = faults_after_cuts(machine, record(machine, "ext4", 2, "--unsafe-no-fsync"))
    if not any("lost writes" in fault for fault in faults):
        raise Failure("\n".join([*faults, "no cut finds that --unsafe-no-fsync loses writes"]))


def kubelet(machine: Machine) -> None:
    if not (machine.shared / "kubelet").exists():
        raise Skipped("kubelet or kubeadm is missing, and micromamba has not installed them")
    inside("kubelet.sh")(machine)


CHECKS: dict[str, Callable[[Machine], object]] = {
    "packages/install": inside("packages.sh", "check_install"),
    "packages/directories": inside("packages.sh", "check_directories"),
    "packages/upgrade": inside("packages.sh", "check_upgrade"),
    "packages/reboot": replace_debians_and_reboot,
    "memory": inside("memory.sh"),
    **{f"nfs/{version}": inside("nfs.sh", version) for version in ("3", "4.2")},
    **{f"power-cuts/{name}": partial(power_cuts, name) for name in ("ext4", "xfs", "btrfs")},
    "power-cuts/control": power_cuts_control,
    "kubelet": kubelet,
}
