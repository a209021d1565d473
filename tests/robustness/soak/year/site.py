"""The common parts of both clusters of the year."""

from __future__ import annotations

import subprocess
import time
from abc import ABC, abstractmethod
from collections.abc import Callable
from functools import partial
from pathlib import Path

from harness.client import ROOT_USER
from harness.disk import Disk, mount_tmpfs
from harness.host import Host
from harness.metrics import metrics_of, monitor_page
from harness.system import eventually
from harness.witness import KEYS

from robustness.soak.site import Site
from robustness.soak.year.application import Application
from robustness.soak.year.certificates import VALID_DAYS, Certificates
from robustness.soak.year.clock import DAY_S, Clock
from robustness.soak.year.storage import Storage

BUDGET_MIB = 96  # The default in a container of 128 MiB.
STATE_TIMEOUT_S = 180
TICK_S = 0.1  # A member leaps at the next tick of its clock.
SETTINGS = {"MEMORY_BUDGET": f"{BUDGET_MIB}Mi", "AUTO_COMPACTION_RETENTION": "25h"}


def wait_until(what: str, condition: Callable[[], object]) -> None:
    eventually(what, condition, STATE_TIMEOUT_S, pause_s=0.05)


def new_volume(directory: Path) -> Path:
    directory.mkdir()
    mount_tmpfs(directory)
    return directory


class YearSite(Site, ABC):
    """No process is restarted, so that each process gets a year old."""

    application: Application

    def __init__(self, work: Path, programs: Path) -> None:
        super().__init__(work, programs)
        self.clock = Clock(work / "leap")
        self.variables = KEYS | self.clock.variables
        self.certificates = Certificates(self.cluster, self.clock)
        self.storage = Storage(new_volume(work / "s3"), self.clock)
        self.copy = new_volume(work / "copies") / "standing"
        self.tools: dict[str, subprocess.Popen[bytes]] = {}
        self.cluster.settings |= SETTINGS

    @abstractmethod
    def set_up(self) -> None:
        """Starts all processes."""

    @abstractmethod
    def live(self, day: int) -> None:
        """Does the work of a day, and leaps to the next day."""

    @abstractmethod
    def finish(self) -> None:
        """Checks the data at the end of the year."""

    def new_member(self) -> Host:
        disk = Disk(new_volume(self.work / f"disk{len(self.members) + 1}"))
        host = self.cluster.new_host(self.programs / "etcd", disk)
        host.wrapper = ["env", *(f"{name}={value}" for name, value in self.variables.items())]
        host.variables |= self.variables
        self.members.append(host)
        return host

    def spawn(self, name: str, program: str, *words: str | Path) -> subprocess.Popen[bytes]:
        with (self.work / f"{name}.log").open("wb") as log:
            self.tools[name] = subprocess.Popen(
                [self.programs / program, *words],
                bufsize=0,
                env=self.variables,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
            )
        return self.tools[name]

    def start_application(self, *, logs_in: bool) -> None:
        user = ROOT_USER.values() if logs_in else ("", "")  # Only root may compact.
        urls = [host.client_url for host in self.members]
        process = self.spawn("client", "application", self.cluster.certificate, *user, *urls)
        self.application = Application(process, self.work / "client.log")

    def processes(self) -> dict[str, subprocess.Popen[bytes]]:
        return {host.name: host.processes[0] for host in self.members} | self.tools

    def leap(self, seconds: int) -> None:
        """Returns when each member serves again."""
        self.clock.leap(seconds)
        time.sleep(TICK_S)
        for host in self.members:
            wait_until(f"{host.name} serves", partial(self.is_ready, host))

    def is_ready(self, host: Host) -> bool:
        return monitor_page(host, "/readyz/linearizable_read")[0] == 200

    def renew_certificate(self) -> None:
        self.certificates.renew()
        for host in self.members:
            wait_until(f"{host.name} has the new certificate", partial(self.has_renewed, host))

    def has_renewed(self, host: Host) -> bool:
        metrics = metrics_of(host)
        expiry = min(value for name, value in metrics.items() if "tls_certificate_expiry" in name)
        return expiry > self.clock.now() + (VALID_DAYS - 1) * DAY_S

    def close(self) -> None:
        for process in self.tools.values():
            process.kill()
            process.wait()
        self.storage.close()
        self.cluster.close()
