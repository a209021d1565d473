"""The steps that several files of scenes share."""

from __future__ import annotations

import json
import os
import re
import shutil
import signal
from contextlib import suppress
from pathlib import Path

from harness.client import encoded
from harness.cluster import Cluster
from harness.host import Host, initial_cluster, peer_url
from harness.system import Outcome, eventually

FINISHED = "repair has finished"
RESTARTING = "restarting for a repair"
LONG_TIMEOUT = "--command-timeout=20s"  # A request with this flag outlasts a busy disk.


def peer_urls(count: int, scheme: str = "http") -> str:
    """The value of --join for the first hosts."""
    return ",".join(peer_url(scheme, number) for number in range(1, count + 1))


def ctl(host: Host, *words: str | Path) -> str:
    """The output of a request that must succeed at the first attempt."""
    return host.run("etcdctl", LONG_TIMEOUT, *words)


def try_ctl(host: Host, *words: str) -> Outcome:
    return host.attempt("etcdctl", LONG_TIMEOUT, *words)


def consent(host: Host) -> None:
    host.run("etcdutl", "rejoin", host.data_dir, "--yes")


def recover(host: Host, text: str, *flags: str) -> str:
    """Expects `etcdutl recover` to succeed and to print the text. Returns all that it prints."""
    outcome = host.attempt("etcdutl", "recover", host.data_dir, *flags)
    assert outcome.status == 0 and text in outcome.text, outcome.text
    return outcome.text


def recover_refuses(host: Host, text: str, *flags: str) -> None:
    host.refuses(text, "etcdutl", "recover", host.data_dir, *flags)


def crash(*hosts: Host) -> None:
    """Freezes all members before it kills them, so that no member reacts to another's loss."""
    for host in hosts:
        host.service.send(signal.SIGSTOP)
    for host in hosts:
        host.crash()


def start(*hosts: Host) -> None:
    for host in hosts:
        host.start()


def lose_data(*hosts: Host) -> None:
    """Unlike Disk.wipe(), this also removes the data directory itself."""
    crash(*hosts)
    for host in hosts:
        shutil.rmtree(host.disk.data)


def restore(cluster: Cluster, host: Host, snapshot: Path, count: int) -> None:
    """Replaces the host's data. The first `count` hosts are the restored cluster."""
    lose_data(host)
    members = initial_cluster(cluster.scheme, range(1, count + 1))
    member = f"--name={host.name}", f"--initial-advertise-peer-urls={host.peer_url}"
    flags = f"--data-dir={host.data_dir}", f"--initial-cluster={members}"
    host.run("etcdutl", "snapshot", "restore", snapshot, *member, *flags)


def lift_the_daily_limit(host: Host) -> None:
    (host.disk.data / "member/repair").unlink(missing_ok=True)


def wait_for_file(host: Host, name: str) -> None:
    eventually(f"{host.name} writes {name}", (host.disk.data / "member" / name).exists)


def wait_for_survey(host: Host) -> None:
    """Waits until the server asks the others for their logs. An election may have left a file."""
    file = host.disk.data / "member/survivors"

    def answers() -> str:
        with suppress(FileNotFoundError):
            return file.read_text()
        return ""

    earlier = answers()
    eventually(f"{host.name} writes {file.name}", lambda: answers() not in ("", earlier))


def wait_for_voter_count(cluster: Cluster, host: Host, count: int) -> None:
    def voters() -> int:
        return sum("isLearner" not in member for member in cluster.members(host))

    eventually(f"{host.name} lists {count} voters", lambda: voters() == count)


def wait_for_archive(cluster: Cluster, key: int) -> None:
    """Waits until `archive` in the scene's directory has this write."""
    write = cluster.client.acknowledged[key]
    get = "etcdutl", "archive", "get", "--at=newest", cluster.work / "archive", str(key)
    eventually(f"key {key} is archived", lambda: write.value in write.host.attempt(*get).stdout)


def wait_for_writes(cluster: Cluster, count: int) -> None:
    """Waits until the client's threads have made this many more writes."""
    acknowledged = cluster.client.acknowledged
    wanted = len(acknowledged) + count
    eventually(f"{count} more writes", lambda: len(acknowledged) >= wanted)


def wait_for_flush(cluster: Cluster, host: Host) -> None:
    """Waits until the member has committed all writes so far to its db."""
    revision, copy = cluster.client.revision(host), host.root / "copy.db"

    def is_committed() -> bool:
        shutil.copy(host.disk.db, copy)
        outcome = host.attempt("etcdutl", "snapshot", "status", "--write-out=json", copy)
        return outcome.status == 0 and json.loads(outcome.stdout)["revision"] >= revision

    eventually(f"{host.name} flushes revision {revision}", is_committed)


def offsets_of(cluster: Cluster, key: int, db: Path) -> list[int]:
    """Where the file has the value of this write. Free pages hold old copies."""
    value = cluster.client.acknowledged[key].value.encode()
    return [found.start() for found in re.finditer(value, db.read_bytes())]


def rot(cluster: Cluster, key: int, db: Path) -> None:
    """Changes a byte in each copy of the value, which must have been flushed."""
    offsets = offsets_of(cluster, key, db)
    assert offsets, f"{db} lacks key {key}"
    with db.open("r+b") as file:
        for offset in offsets:
            os.pwrite(file.fileno(), b"X", offset)


def is_compacted(cluster: Cluster, host: Host, revision: int) -> bool:
    request = {"key": encoded("1"), "revision": revision}
    return not cluster.client.call(host, "kv/range", request, done="has been compacted")


def expect_an_unconfirmed_removal(host: Host) -> None:
    host.wait_for_exit()
    assert host.count_lines("cannot confirm the removal"), f"{host.name} exits for another reason"


def expect_authentication(host: Host) -> None:
    host.refuses("user name is empty", "etcdctl", LONG_TIMEOUT, "get", "1")
