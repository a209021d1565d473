"""A Debian guest under QEMU, with one core and without a network device."""

from __future__ import annotations

import os
import re
import select
import shlex
import subprocess
from pathlib import Path

BOOT_TIMEOUT_S = 600
COMMAND_TIMEOUT_S = 900
SPARE_DISK_BYTES = 4 << 30
# With random addresses, the emulator would translate each program again at each start.
KERNEL_FLAGS = (
    "console=ttyS0 quiet norandmaps init_on_alloc=0 mitigations=off no_timer_check tsc=reliable"
    " cryptomgr.notests"
)


class Failure(Exception):
    """A check has failed, or the guest does not answer."""


def accelerators() -> list[str]:
    """Without the processor's support, /dev/kvm may open and still not run a guest."""
    has_support = re.search(r"\b(vmx|svm)\b", Path("/proc/cpuinfo").read_text())
    if has_support and os.access("/dev/kvm", os.R_OK | os.W_OK):
        return ["-accel", "kvm", "-accel", "tcg"]
    return ["-accel", "tcg"]


class Machine:
    """Boots at the first command. The root disk's changes last until `power_off`."""

    def __init__(self, image: Path, work: Path) -> None:
        self.image = image
        self.shared = work / "shared"  # /host in the guest
        self.data_disk = work / "vdb"
        self.log_disk = work / "vdc"
        self.console = work / "console"
        self.qemu: subprocess.Popen[bytes] | None = None

    def run(self, *words: str) -> str:
        """Runs a command as root in /host, and returns its output. Raises Failure."""
        if self.qemu is None:
            self._boot()
        self._send(shlex.join(words))
        status = self._receive(COMMAND_TIMEOUT_S)
        output = (self.shared / "output").read_text(errors="replace")
        if status != "0":
            raise Failure(output if status else f"{output}\n{self._silence()}")
        return output

    def reboot(self) -> None:
        self._send("systemctl reboot")
        self._await_agent()

    def power_off(self) -> None:
        if self.qemu is not None:
            self.qemu.kill()
            self.qemu.communicate()
            self.qemu = None

    def _boot(self) -> None:
        for disk in (self.data_disk, self.log_disk):
            disk.write_bytes(b"")
            os.truncate(disk, SPARE_DISK_BYTES)
        self.qemu = subprocess.Popen(
            self._command(), stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0
        )
        self._await_agent()

    def _command(self) -> list[str]:
        drive = "format=raw,if=virtio,cache=unsafe,discard=unmap"
        return [
            *("qemu-system-x86_64", *accelerators(), "-cpu", "Westmere", "-smp", "1", "-m", "2G"),
            *("-nodefaults", "-display", "none", "-nic", "none"),
            *("-kernel", f"{self.image}/kernel", "-initrd", f"{self.image}/initrd"),
            *("-append", KERNEL_FLAGS, "-serial", f"file:{self.console}", "-serial", "stdio"),
            *("-drive", f"file={self.image}/disk,snapshot=on,{drive}"),
            *("-drive", f"file={self.data_disk},{drive}"),
            *("-drive", f"file={self.log_disk},{drive}"),
            *("-virtfs", f"local,path={self.shared},mount_tag=host,security_model=none"),
        ]

    def _await_agent(self) -> None:
        while (line := self._receive(BOOT_TIMEOUT_S)) != "ready":
            if line is None:
                raise Failure(self._silence())

    def _send(self, line: str) -> None:
        assert self.qemu and self.qemu.stdin
        self.qemu.stdin.write(f"{line}\n".encode())

    def _receive(self, timeout_s: float) -> str | None:
        """The agent's next line, or None if time runs out or QEMU exits."""
        assert self.qemu and self.qemu.stdout
        line = b""
        while not line.endswith(b"\n"):
            is_readable = select.select([self.qemu.stdout], [], [], timeout_s)[0]
            if not is_readable or not (byte := self.qemu.stdout.read(1)):
                return None
            line += byte
        return line.decode(errors="replace").strip()

    def _silence(self) -> str:
        console = self.console.read_text(errors="replace") if self.console.exists() else ""
        return f"the guest does not answer; the end of its console:\n{console[-2000:]}"
