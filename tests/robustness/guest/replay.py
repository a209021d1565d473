"""Cuts the power at chosen flushes of a dm-log-writes log, and starts a member on each result.

At a cut, the device keeps what was flushed or written with FUA. At half of the cuts it also keeps
a random half of the blocks in its cache. This runs on the host, which needs a loop device.
"""

from __future__ import annotations

import os
import random
import re
import struct
import subprocess
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from harness.system import run

from robustness.guest import workload

MAGIC = 0x6A736677736872
FLUSH, FUA, DISCARD, MARK = 1, 2, 4, 8
BLOCK_BYTES = 4096
MAX_DISTANCE = 5  # A cut is at most so many flushes away from its event.


@dataclass(frozen=True)
class Entry:
    flags: int
    offset: int
    data: bytes  # Zeros for a discard.
    mark: str


@dataclass(frozen=True)
class Cut:
    name: str
    acknowledged: dict[int, int]  # The last acknowledged step of each writer.


def read_log(path: Path) -> list[Entry]:
    """The format is that of Linux's drivers/md/dm-log-writes.c."""
    entries = []
    with path.open("rb") as log:
        magic, _, count, sector_bytes = struct.unpack("<QQQI", log.read(28))
        assert magic == MAGIC, f"{path} is not a log of dm-log-writes"
        log.seek(sector_bytes)
        for _ in range(count):
            head = log.read(sector_bytes)
            sector, sectors, flags, length = struct.unpack_from("<QQQQ", head)
            size = sectors * sector_bytes
            data = bytes(size) if flags & DISCARD else log.read(size)
            mark = head[32 : 32 + length].decode() if flags & MARK else ""
            entries.append(Entry(flags, sector * sector_bytes, data, mark))
    return entries


def find_events(entries: list[Entry]) -> dict[str, list[int]]:
    """For each kind of mark, the numbers of the flushes that follow such marks."""
    events, flushes = defaultdict(list), 0
    for entry in entries:
        flushes += bool(entry.flags & FLUSH)
        if entry.mark:
            events[entry.mark.partition(",")[0]].append(flushes)
    events["bootstrap"] = list(range(events["start"][0], events["started"][0] + 1))
    return dict(events)


def choose_flushes(entries: list[Entry], count: int, chance: random.Random) -> dict[int, str]:
    """Each kind of event has its turn, so that rare ones get as many cuts as the writes do."""
    events = find_events(entries)
    flushes = range(events["start"][0], sum(bool(entry.flags & FLUSH) for entry in entries))
    candidates = {}
    for name, places in events.items():
        near = {at + by for at in places for by in range(-MAX_DISTANCE, MAX_DISTANCE + 1)}
        candidates[name] = sorted(near.intersection(flushes))
        chance.shuffle(candidates[name])
    chosen: dict[int, str] = {}
    while any(candidates.values()):
        for name, remaining in candidates.items():
            if remaining:
                chosen.setdefault(remaining.pop(), name)
    return dict(list(chosen.items())[:count])


def store(image: Path, writes: list[Entry], share: float, chance: random.Random) -> None:
    """Each block that was written without FUA reaches the image with the probability `share`."""
    with image.open("r+b", buffering=0) as file:
        for write in writes:
            for at in range(0, len(write.data), BLOCK_BYTES):
                if write.flags & FUA or chance.random() < share:
                    os.pwrite(file.fileno(), write.data[at : at + BLOCK_BYTES], write.offset + at)


def cuts(entries: list[Entry], image: Path, mib: int, count: int) -> Iterator[Cut]:
    """Before it yields a cut, it writes the device's content after that cut to `image`."""
    chance = random.Random(1)
    chosen = choose_flushes(entries, count, chance)
    flushed = image.with_name("flushed")
    flushed.write_bytes(b"")
    os.truncate(flushed, mib << 20)
    cached: list[Entry] = []
    acknowledged: dict[int, int] = {}
    number = 0
    for entry in entries:
        if entry.mark.startswith("ack,"):
            writer, step = map(int, entry.mark.split(",")[1:])
            acknowledged[writer] = step
        if entry.flags & FLUSH:
            if number in chosen:
                share = chance.choice([0, 0.5])
                run("cp", "--sparse=always", flushed, image)
                store(image, cached, share, chance)
                name = f"flush {number}, near {chosen[number]}, with {share:.0%} of the cache"
                yield Cut(name, dict(acknowledged))
            store(flushed, cached, 1, chance)
            cached, number = [], number + 1
        cached.append(entry)


def member_faults(programs: Path, data_dir: Path, cut: Cut, log: Path) -> list[str]:
    """The member must start without a repair, have all acknowledged writes, and take a new one."""
    with log.open("wb") as output:
        command = [f"{programs}/etcd", f"--data-dir={data_dir}", "--repair=never"]
        server = subprocess.Popen(command, stderr=output)
    try:
        faults = workload.faults(workload.read_all(server), cut.acknowledged)
        workload.write(server, 0, 0)
    except workload.NoAnswer as error:
        faults = [f"the member does not serve: {error}"]
    finally:
        server.terminate()
        server.wait()
    faults += re.findall(r'.*"level":"(?:error|fatal|panic)".*', log.read_text())
    command = [f"{programs}/etcdutl", "check", str(data_dir)]
    files = subprocess.run(command, check=False, capture_output=True, text=True)
    return [*faults, files.stdout + files.stderr] if files.returncode != 0 else faults


def try_cuts(
    entries: list[Entry], programs: Path, work: Path, *, mib: int, count: int
) -> dict[str, list[str]]:
    """Returns the faults after each cut, by the cut's name."""
    image, mounted = work / "cut", work / "mounted"
    mounted.mkdir(exist_ok=True)
    results = {}
    for cut in cuts(entries, image, mib, count):
        run("mount", "-o", "loop", image, mounted)
        try:
            results[cut.name] = member_faults(programs, mounted / "etcd", cut, work / "cut.log")
        finally:
            run("umount", mounted)
    return results
