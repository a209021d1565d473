"""Reads of a database that is not in memory. `./dev bench --only cold` has their speed."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest
from harness import sandbox
from harness.client import encoded
from harness.cluster import Cluster
from harness.disk import LoopDisk
from harness.host import Host
from harness.page_cache import page_out
from harness.shell import Shell
from harness.system import run

pytestmark = pytest.mark.cluster(restarts=False)

KEYS = 3000
VALUE_BYTES = 4000
SOME = "k1000 k1200"
UPDATE = "for n in $(seq 2000 7 2700); do etcdctl put k$n new {flag}; done"
WATCH = "<(timeout 20 etcdctl watch {flags} 2>/dev/null)"
# Each has a command that prints about 100 old values or more.
READS = {
    "gets": "for n in $(seq 1000 7 1700); do etcdctl get k$n; done",
    "list": f"etcdctl get {SOME}",
    "txn": f"printf '\\nget {SOME}\\n\\n\\n' | etcdctl txn",
    "writing txn": f"printf '\\nput a b\\nget {SOME}\\n\\n\\n' | etcdctl txn",
    "put": UPDATE.format(flag="--prev-kv"),
    "delete": f"etcdctl del {SOME} --prev-kv",
    "history": "head -3000 " + WATCH.format(flags="k --prefix --rev 10"),
    "narrow history": "head -300 " + WATCH.format(flags="k10 --prefix --rev 2"),
    "previous values": UPDATE.format(flag=">/dev/null")
    + "; head -500 "
    + WATCH.format(flags=f"k --prefix --prev-kv --rev {KEYS // 100 + 2}"),
}


def value_of(number: int) -> str:
    return f"<{number}>".ljust(VALUE_BYTES, "v")


def major_faults(pid: int) -> int:
    """Returns those of the event loops and of the apply thread."""
    stats = [path.read_text() for path in Path(f"/proc/{pid}/task").glob("*/stat")]
    counts = [int(stat.rsplit(")")[1].split()[9]) for stat in stats if re.search(r"\((io|write)", stat)]
    assert len(counts) >= 3
    return sum(counts)


def read_bytes(pid: int) -> int:
    return int(re.findall(r"^read_bytes: (\d+)", Path(f"/proc/{pid}/io").read_text(), re.MULTILINE)[0])


@pytest.fixture(params=["hints work", "hints do nothing"])
def host(request: pytest.FixtureRequest, cluster: Cluster, loop_disk: LoopDisk, ours: Path) -> Host:
    """Without hints and read-ahead, only a read brings a page into memory, as on ZFS."""
    host = cluster.new_host(ours, loop_disk)
    if request.param == "hints do nothing":
        usual = Shell(host)(f"blockdev --getra {loop_disk.device}")
        request.addfinalizer(lambda: run("blockdev", "--setra", usual, loop_disk.device))
        run("blockdev", "--setra", "0", loop_disk.device)
        host.sandbox = sandbox.command(ignores_read_hints=True)
    cluster.bootstrap_on([host])
    numbers = [number * 1009 % KEYS for number in range(KEYS)]
    for first in range(0, KEYS, 100):
        puts = [
            {"request_put": {"key": encoded(f"k{number:04}"), "value": encoded(value_of(number))}}
            for number in numbers[first : first + 100]
        ]
        (host.root / "txn").write_text(json.dumps({"success": puts}))
        Shell(host)(f"curl -fsS -d @txn {host.client_url}/v3/kv/txn")
    Shell(host)("etcdctl snapshot save flushed.db")
    return host


@pytest.mark.parametrize("kind", READS)
def test_reads_cold_values_without_a_stall_of_loops_or_apply(host: Host, kind: str) -> None:
    assert host.service.process
    pid, sh = host.service.process.pid, Shell(host)
    page_out(pid, host.disk.db)
    # The first miss is a page fault, which the member notices at its next tick.
    sh("etcdctl get k0001; sleep 0.5")
    page_out(pid, host.disk.db)
    faults, before = major_faults(pid), read_bytes(pid)
    printed = re.findall(r"^k(\d+)\n(<.*)", sh(READS[kind]), re.MULTILINE)
    assert len(printed) >= 99
    assert all(value == value_of(int(number)) for number, value in printed)
    assert read_bytes(pid) - before > len(printed) * VALUE_BYTES
    assert major_faults(pid) - faults <= 2
