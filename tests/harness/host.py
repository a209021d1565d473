"""A host: a network namespace, a disk, a settings file and the service of its member."""

from __future__ import annotations

import os
import signal
import subprocess
from collections.abc import Iterable
from pathlib import Path

from harness import sandbox
from harness.disk import Disk
from harness.network import CLIENT_PORT, METRICS_PORT, PEER_PORT, address
from harness.service import Service
from harness.system import TIMEOUT_S, Outcome, eventually, run

AT_EACH_START = ("grpc server on single port", "simple token is not cryptographically signed")


def peer_url(scheme: str, number: int) -> str:
    return f"{scheme}://{address(number)}:{PEER_PORT}"


def initial_cluster(scheme: str, numbers: Iterable[int]) -> str:
    return ",".join(f"m{number}={peer_url(scheme, number)}" for number in numbers)


class Host:
    """Changes of `program`, `flags` and the settings take effect at the next start."""

    def __init__(
        self, root: Path, number: int, program: Path, disk: Disk, *, scheme: str, restarts: bool
    ) -> None:
        self.number, self.name, self.program, self.disk = number, f"m{number}", program, disk
        self.namespace, self.mount_point = root / "network", root / "disk"
        self.settings_file, self.log = root / "etcd.default", root / "etcd.log"
        self.data_dir = self.mount_point / "data"
        self.peer_url = peer_url(scheme, number)
        self.client_url = f"{scheme}://{address(number)}:{CLIENT_PORT}"
        self.root = root
        self.variables = {"PATH": os.environ["PATH"], "ETCDCTL_ENDPOINTS": self.client_url}
        self.flags: list[str] = []
        self.cores = os.environ.get("GOMAXPROCS", "")  # The server assumes so many, if it is set.
        self.wrapper: list[str] = []  # A command that execs the server, such as setpriv.
        self.sandbox = sandbox.command()  # It follows the wrapper.
        self.processes: list[subprocess.Popen[bytes]] = []  # Those of all starts.
        self.started: list[Path] = []  # The program of each start.
        self.log_offset = 0  # Where the lines of the latest start begin.
        self.service = Service(self.spawn, restarts=restarts)
        self.mount_point.mkdir(parents=True)
        self.log.touch()
        self.settings_file.touch()
        run("mount", "--rbind", disk.root, self.mount_point)
        self.configure(
            NAME=self.name,
            DATA_DIR=str(self.data_dir),
            WAL_DIR=str(self.mount_point / "log/wal") if disk.has_wal_dir else None,
            LISTEN_PEER_URLS=f"{scheme}://0.0.0.0:{PEER_PORT}",
            LISTEN_CLIENT_URLS=f"{scheme}://{address(number)}:{CLIENT_PORT}",
            LISTEN_METRICS_URLS=f"http://0.0.0.0:{METRICS_PORT}",
            INITIAL_ADVERTISE_PEER_URLS=self.peer_url,
            ADVERTISE_CLIENT_URLS=self.client_url,
        )

    def settings(self) -> dict[str, str]:
        """The variables of the settings file, without the prefix ETCD_."""
        lines = self.settings_file.read_text().splitlines()
        return dict(line.removeprefix("ETCD_").split("=", 1) for line in lines)

    def configure(self, **changes: str | None) -> None:
        """Edits the settings file. None removes a variable."""
        settings = {**self.settings(), **changes}
        draft = self.settings_file.with_suffix(".new")
        draft.write_text("".join(f"ETCD_{k}={v}\n" for k, v in settings.items() if v is not None))
        draft.replace(self.settings_file)

    def mount(self, disk: Disk) -> None:
        """Replaces the disk of a stopped host."""
        run("umount", "--lazy", self.mount_point)
        run("mount", "--rbind", disk.root, self.mount_point)
        self.disk = disk

    def wal_flag(self) -> list[str]:
        """The flag that etcdutl needs if the host has a WAL directory."""
        return ["--wal-dir", self.settings()["WAL_DIR"]] if self.disk.has_wal_dir else []

    def command(self, *words: str | Path) -> list[str]:
        """The command line that runs these words on this host."""
        return ["nsenter", f"--net={self.namespace}", *map(str, words)]

    def attempt(
        self, *words: str | Path, stdin: str = "", timeout_s: float = TIMEOUT_S, **variables: str
    ) -> Outcome:
        """Runs a command in the host's directory, with the host's `variables` and these."""
        done = subprocess.run(
            self.command(*words),
            env={**self.variables, **variables},
            cwd=self.root,
            input=stdin,
            timeout=timeout_s,
            check=False,
            capture_output=True,
            errors="replace",
        )
        return Outcome(done.returncode, done.stdout, done.stderr)

    def run(self, *words: str | Path, stdin: str = "", **variables: str) -> str:
        """The output of a command that must succeed."""
        outcome = self.attempt(*words, stdin=stdin, timeout_s=TIMEOUT_S, **variables)
        assert outcome.status == 0, f"{words}: {outcome.text}"
        return outcome.stdout

    def refuses(self, text: str, *words: str | Path, status: int | None = None) -> None:
        """Expects the command to fail, and to print the text."""
        outcome = self.attempt(*words)
        assert outcome.status != 0 and status in (None, outcome.status), f"{words}: {outcome}"
        assert text in outcome.text, f"{words}: {outcome.text}"

    def spawn(self) -> subprocess.Popen[bytes]:
        variables = {f"ETCD_{name}": value for name, value in self.settings().items()}
        self.started.append(self.program)
        with self.log.open("ab") as log:
            self.log_offset = log.tell()
            process = subprocess.Popen(
                self.command(*self.wrapper, *self.sandbox, self.started[-1], *self.flags),
                env={"PATH": os.environ["PATH"], "GOMAXPROCS": self.cores, **variables},
                cwd=self.root,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        self.processes.append(process)
        return process

    def has_made_a_refused_call(self) -> bool:
        return any(process.poll() == -signal.SIGSYS for process in self.processes)

    def start(self) -> None:
        self.service.start()

    def start_with(self, *flags: str) -> None:
        """Replaces `flags`, and starts the service."""
        self.flags = list(flags)
        self.start()

    def stop(self) -> None:
        self.service.stop()

    def crash(self) -> None:
        """Kills the server, which stays down until start()."""
        self.service.stop(signal.SIGKILL)

    def log_lines(self) -> list[str]:
        return self.log.read_text(errors="replace").splitlines()

    def count_lines(self, text: str) -> int:
        return sum(text in line for line in self.log_lines())

    def wait_for_line(self, text: str) -> None:
        eventually(f"{self.name} logs {text!r}", lambda: self.count_lines(text))

    def wait_for_exit(self) -> None:
        eventually(f"{self.name} exits", lambda: not self.service.is_running())

    def last_warnings(self) -> list[str]:
        """The end of the log, without routine lines and those about connections."""
        noise = ('"level":"info"', '"caller":"peer/', '"caller":"rafthttp/', *AT_EACH_START)
        lines = [line for line in self.log_lines() if not any(text in line for text in noise)]
        return [f"{self.name}: {line[:400]}" for line in lines[-4:]]

    def exits_with(self, text: str) -> None:
        """Expects the status 1 and the text in the last line of the log.

        Other threads may log after a fatal line, so that line counts as well.
        """
        self.wait_for_exit()
        assert self.service.process and self.service.process.returncode == 1, self.service.process
        lines = self.log.read_bytes()[self.log_offset :].decode(errors="replace").splitlines()
        last = [line for line in lines if '"level":"fatal"' in line] + lines[-1:]
        assert any(text in line for line in last), f"{text!r} is not in {last}"
