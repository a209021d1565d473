"""The group `everyday` of bench/e2e/run: the load that Kubernetes makes on most days.

Three members have mutual TLS on both ports. tests/compat/cmd/everyday has the clients. The floor
(bench/floor) only sends the same messages and syncs the same bytes, and runs beside etcd++.
All figures are for the three members together.
"""

from __future__ import annotations

import argparse
import json
import re
import signal
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any, NamedTuple

ROOT = Path(__file__).resolve().parents[2]
CLIENTS = ROOT / "build/reference/everyday"
FLOOR = ROOT / "build/release/bin/etcd_floor"
WARM_UP_S = 11  # For ten seconds after the page faults of its start, etcd++ probes the page cache.
RATE = 100
PARALLEL = 64
TRACED_RATE = 20  # strace slows each call down.

Figures = dict[str, float]


class Usage(NamedTuple):
    cpu_ms: float
    switches: int


def usage(pids: Sequence[int]) -> Usage:
    # The id of a process's CPU clock, as clock_getcpuclockid() makes it.
    cpu_ms = sum(time.clock_gettime(~pid << 3 | 2) for pid in pids) * 1e3
    threads = (file for pid in pids for file in Path(f"/proc/{pid}/task").glob("*/status"))
    counts = re.findall(r"ctxt_switches:\s+(\d+)", "".join(file.read_text() for file in threads))
    return Usage(cpu_ms, sum(map(int, counts)))


def used_since(before: Usage, pids: Sequence[int]) -> Usage:
    now = usage(pids)
    return Usage(now.cpu_ms - before.cpu_ms, now.switches - before.switches)


class Load:
    """A running load generator, and the processes that serve it."""

    def __init__(self, process: subprocess.Popen[str], pids: Sequence[int]) -> None:
        self.process = process
        self.pids: Sequence[int] = self.answer().get("pids", pids)  # The floor starts its own.

    def answer(self) -> dict[str, Any]:
        assert self.process.stdout
        line = self.process.stdout.readline()
        if not line:
            raise SystemExit(f"{self.process.args!r} has failed")
        return dict(json.loads(line))

    def run(self, kind: str, count: int, seconds: float) -> tuple[dict[str, Any], Usage]:
        before = usage(self.pids)
        print(kind, count, seconds, file=self.process.stdin, flush=True)
        return self.answer(), used_since(before, self.pids)

    def system_calls(self, seconds: float) -> float:
        """For each update, with the work of an idle member."""
        command = ["strace", "-f", "-c", "-U", "calls", *(f"-p{pid}" for pid in self.pids)]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as strace:
            assert strace.stderr
            for _ in self.pids:
                strace.stderr.readline()  # "Process ... attached"
            done, _ = self.run("rate", TRACED_RATE, seconds)
            strace.send_signal(signal.SIGINT)
            total = re.findall(r"(\d+) total", strace.communicate()[1])
        return int(total[0]) / int(done["updates"])


@contextmanager
def running(command: Sequence[str | Path], pids: Sequence[int] = ()) -> Iterator[Load]:
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True) as process:
        yield Load(process, pids)


def measure_load(load: Load, seconds: float) -> Figures:
    time.sleep(WARM_UP_S)
    before = usage(load.pids)
    time.sleep(seconds)
    idle = used_since(before, load.pids)
    steady, at_rate = load.run("rate", RATE, seconds)
    calls = load.system_calls(min(seconds, 3))
    many, in_parallel = load.run("parallel", PARALLEL, seconds)
    return {
        "idle: CPU, ms a second": idle.cpu_ms / seconds,
        "idle: switches a second": idle.switches / seconds,
        f"{RATE} updates a second: CPU, ms each": at_rate.cpu_ms / steady["updates"],
        f"{RATE} updates a second: write p50, ms": steady["p50_us"] / 1e3,
        f"{RATE} updates a second: write p99, ms": steady["p99_us"] / 1e3,
        f"{RATE} updates a second: switches for each": at_rate.switches / steady["updates"],
        f"{TRACED_RATE} updates a second: system calls for each": calls,
        f"{PARALLEL} at a time: CPU, ms each": in_parallel.cpu_ms / many["updates"],
        f"{PARALLEL} at a time: updates a second": many["updates"] / seconds,
    }


class SecureCluster(NamedTuple):
    members: list[Any]
    endpoints: str
    cert: Path  # It is its own CA, and serves all members and clients.
    key: Path

    @property
    def pids(self) -> list[int]:
        return [member.process.pid for member in self.members]


def make_key_pair(folder: Path) -> tuple[Path, Path]:
    cert, key = folder / "cert.pem", folder / "key.pem"
    request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=bench"]
    request += ["-addext", "subjectAltName=IP:127.0.0.1", "-keyout", str(key), "-out", str(cert)]
    subprocess.run(request, capture_output=True, check=True)
    return cert, key


@contextmanager
def secure_cluster(
    new_server: Callable[..., Any], folder: Path, port: int
) -> Iterator[SecureCluster]:
    """Each member also has a plain client port, where the benchmark checks its health."""
    folder.mkdir()
    cert, key = make_key_pair(folder)
    members = [new_server(folder / f"m{i}", port + 3 * i, f"m{i}") for i in range(3)]
    for member in members:
        member.peer_url = member.peer_url.replace("http:", "https:")
    peers = ",".join(f"{member.name}={member.peer_url}" for member in members)
    urls = [f"https://127.0.0.1:{member.port + 2}" for member in members]
    tls = (f"cert-file={cert}", f"key-file={key}", f"trusted-ca-file={cert}", "client-cert-auth")
    with ExitStack() as started:
        for member, url in zip(members, urls, strict=True):
            member.flags = [
                f"--initial-cluster={peers}",
                f"--listen-client-urls=http://{member.endpoint},{url}",
                *(f"--{side}{flag}" for side in ("", "peer-") for flag in tls),
            ]
            member.launch()
            started.callback(member.kill)
        for member in members:
            member.wait_healthy()
        yield SecureCluster(members, ",".join(urls), cert, key)


def measure(cluster: SecureCluster, options: argparse.Namespace) -> Figures:
    files = [f"-cert={cluster.cert}", f"-key={cluster.key}", f"-cacert={cluster.cert}"]
    with running([CLIENTS, f"-endpoints={cluster.endpoints}", *files], cluster.pids) as load:
        return measure_load(load, options.seconds)


def measure_floor(folder: Path, options: argparse.Namespace) -> Figures:
    folder.mkdir()
    with running([FLOOR, folder, *make_key_pair(folder)]) as load:
        figures = measure_load(load, options.seconds)
    return {f"the floor, {name}": value for name, value in figures.items()}
