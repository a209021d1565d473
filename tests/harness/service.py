"""Supervises one server as systemd does with packaging/etcd.service."""

from __future__ import annotations

import ctypes
import os
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

UNIT = Path(__file__).resolve().parents[2] / "packaging/etcd.service"
STOP_TIMEOUT_S = 90  # systemd's default
PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207


def restart_delay_s() -> float:
    unit = dict(line.split("=", 1) for line in UNIT.read_text().splitlines() if "=" in line)
    assert unit["Restart"] == "always", "the supervisor knows no other policy"
    return float(unit["RestartSec"].removesuffix("s"))


def ptrace(request: int, thread: int) -> None:
    if ctypes.CDLL(None, use_errno=True).ptrace(request, thread, None, None) != 0:
        raise OSError(ctypes.get_errno(), "ptrace has failed")


class Service:
    """Calls `spawn` for each start. Unlike systemctl, start() does not wait for readiness."""

    def __init__(self, spawn: Callable[[], subprocess.Popen[bytes]], *, restarts: bool) -> None:
        self.spawn, self.restarts = spawn, restarts
        self.process: subprocess.Popen[bytes] | None = None
        self.supervisor: threading.Thread | None = None
        self.is_stopping = threading.Event()
        self.lock = threading.Lock()  # No restart may follow a stop.

    def start(self) -> None:
        """Does nothing if the server runs. Ends the pause before a restart."""
        if self.is_running():
            return
        self.stop()
        self.is_stopping.clear()
        self.process = self.spawn()
        if self.restarts:
            self.supervisor = threading.Thread(target=self.supervise, daemon=True)
            self.supervisor.start()

    def supervise(self) -> None:
        while self.process:
            self.process.wait()
            self.is_stopping.wait(restart_delay_s())
            with self.lock:
                if self.is_stopping.is_set():
                    return
                self.process = self.spawn()

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        """Returns when the server has exited. With SIGKILL, this is a host that goes down."""
        with self.lock:
            self.is_stopping.set()
        if self.process:
            self.send(how)
            self.send(signal.SIGCONT)
            try:
                self.process.wait(STOP_TIMEOUT_S)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()
        if self.supervisor:
            self.supervisor.join()

    def send(self, how: signal.Signals) -> None:
        """Signals the server. If it exits, the supervisor restarts it."""
        if self.process:
            self.process.send_signal(how)

    @contextmanager
    def frozen(self) -> Iterator[None]:
        """The server neither runs nor restarts meanwhile. A pause of the server ends with this."""
        with self.lock:
            self.send(signal.SIGSTOP)
            time.sleep(0.2)  # The threads finish their system calls first.
            try:
                yield
            finally:
                self.send(signal.SIGCONT)

    @contextmanager
    def main_thread_stalled(self) -> Iterator[None]:
        """Only the server's other threads run meanwhile, as can happen on a busy host."""
        assert self.process and not self.restarts, "a supervisor would take the stall for an exit"
        pid = self.process.pid
        ptrace(PTRACE_SEIZE, pid)
        ptrace(PTRACE_INTERRUPT, pid)
        os.waitpid(pid, 0)
        try:
            yield
        finally:
            ptrace(PTRACE_DETACH, pid)

    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None
