"""Long-lived clients that call a cluster at a fixed rate, and what became of their calls."""

from __future__ import annotations

import json
import subprocess
import threading
import time
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from harness.client import ROOT_USER
from harness.cluster import GO_ETCD, Cluster
from harness.system import NoAnswer, eventually, within

LONG_CLIENT = GO_ETCD.with_name("longclient")
CALL_TIMEOUT_S = 10


@dataclass(frozen=True)
class Record:
    """A line of tests/compat/cmd/longclient."""

    kind: str
    begun_s: float  # Unix time
    took_s: float
    error: str = ""
    member: str = ""  # The address that has got the last try, if the client tells it.
    value: str = ""


class Caller:
    def __init__(self) -> None:
        self.records: list[Record] = []

    def of_kind(self, *kinds: str) -> list[Record]:
        return [record for record in self.records.copy() if record.kind in kinds]

    def calls(self, since_s: float = 0) -> list[Record]:
        return [call for call in self.of_kind("put", "get") if call.begun_s >= since_s]

    def failures(self, since_s: float = 0) -> list[Record]:
        return [call for call in self.calls(since_s) if call.error]

    def wait_for_calls(self) -> None:
        eventually("the client has made a call", self.calls, 120)

    def stop_calling(self) -> None:
        """Returns at once. The calls that have begun continue."""
        raise NotImplementedError

    def wait_until_idle(self) -> None:
        raise NotImplementedError

    def close(self) -> None:
        self.stop_calling()


class ProgramCaller(Caller):
    """A program that behaves as longclient does."""

    def __init__(self, command: Sequence[str | Path]) -> None:
        super().__init__()
        pipe = subprocess.PIPE
        self.process = subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True)
        threading.Thread(target=self.read, daemon=True).start()

    def read(self) -> None:
        for line in self.process.stdout or ():
            self.records.append(Record(**json.loads(line)))

    def send_line(self) -> None:
        print(file=self.process.stdin, flush=True)

    def stop_calling(self) -> None:
        self.send_line()

    def wait_until_idle(self) -> None:
        eventually("the client's calls have ended", lambda: self.of_kind("idle"), 120)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


class GoCaller(ProgramCaller):
    """Go's clientv3, with a watch on its key and a session."""

    def __init__(
        self, cluster: Cluster, urls: list[str], key: str, *flags: str, logs_in: bool = False
    ) -> None:
        command = [str(LONG_CLIENT), f"-endpoints={','.join(urls)}", f"-key={key}", *flags]
        command += [f"-cacert={cluster.certificate}"] * (cluster.scheme == "https")
        command += ["-user={name}:{password}".format(**ROOT_USER)] * logs_in
        super().__init__(command)

    def applied_twice(self) -> list[str]:
        counts = Counter(event.value for event in self.of_kind("event"))
        return [value for value, count in counts.items() if count > 1]

    def unseen_puts(self) -> set[str]:
        acknowledged = {put.value for put in self.of_kind("put") if not put.error}
        return acknowledged - {event.value for event in self.of_kind("event")}

    def stream_faults(self, timeout_s: float = 20) -> list[str]:
        """Waits for the events of the puts so far, and returns what the streams got wrong."""
        owed = self.unseen_puts()
        within(timeout_s, lambda: self.of_kind("watch") or not owed & self.unseen_puts())
        faults = [record.error for record in self.of_kind("session", "watch")]
        if not self.of_kind("watch") and (missed := owed & self.unseen_puts()):
            faults.append(f"the watch misses {len(missed)} events")
        return faults + [f"put {value} was applied twice" for value in self.applied_twice()]


class FunctionCaller(Caller):
    """Calls `send` with "put" and "get", each time from a new thread. It may raise NoAnswer."""

    def __init__(self, send: Callable[[str], object], pause_s: float = 0.2) -> None:
        super().__init__()
        self.send, self.pause_s, self.is_stopped = send, pause_s, threading.Event()
        self.threads = [threading.Thread(target=self.loop, daemon=True)]
        self.threads[0].start()

    def loop(self) -> None:
        while not self.is_stopped.wait(self.pause_s):
            for kind in ("put", "get"):
                self.threads.append(threading.Thread(target=self.call, args=(kind,), daemon=True))
                self.threads[-1].start()

    def call(self, kind: str) -> None:
        begun_s, error = time.time(), ""
        try:
            self.send(kind)
        except NoAnswer as failure:
            error = str(failure)
        self.records.append(Record(kind, begun_s, time.time() - begun_s, error))

    def stop_calling(self) -> None:
        self.is_stopped.set()

    def wait_until_idle(self) -> None:
        for thread in self.threads:
            thread.join()
