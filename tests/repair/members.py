#!/usr/bin/env python3
"""members.py BIN_DIR SCENE, or --list: damages members, and expects them to repair themselves.

tests/repair/run gives each scene a network namespace.
"""

from __future__ import annotations

import os
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from cluster import Cluster, Member, eventually, peer_url

THEIRS = Path(__file__).resolve().parents[2] / "build/reference/etcd"
ROUNDS = int(os.environ.get("ROUNDS", "4"))
FINISHED = "repair has finished"
JOIN_THREE = "--join=" + ",".join(peer_url(number) for number in (1, 2, 3))
chance = random.Random(1)


def flip(path: Path, offsets: list[int]) -> None:
    with path.open("r+b") as file:
        for offset in offsets:
            byte = os.pread(file.fileno(), 1, offset)[0]
            os.pwrite(file.fileno(), bytes([byte ^ 1 << chance.randrange(8)]), offset)


def flip_a_value(member: Member) -> None:
    """Free pages hold old copies of a record, so all copies are hit."""
    data = member.db.read_bytes()
    value = chance.choice(re.findall(rb"value-[0-9a-f]{200}", data))
    flip(member.db, [found.start() + 50 for found in re.finditer(value, data)])


def flip_in_the_wal(member: Member) -> None:
    segment = max(member.folder.glob("member/wal/*.wal"))
    values = [found.start() for found in re.finditer(b"value-", segment.read_bytes())]
    flip(segment, [chance.choice(values[: len(values) // 2])])


def fill(cluster: Cluster, voters: int) -> None:
    cluster.wait_for_voters(voters)
    for _ in range(120):
        cluster.write(cluster.members[0])
    cluster.enable_users()
    cluster.wait_for_voters(voters)
    cluster.is_writing.set()


def wait_for_repair(member: Member, count: int) -> None:
    eventually(f"m{member.number} is repaired", lambda: member.count_lines(FINISHED) == count)


def gets_a_new_db(cluster: Cluster, ours: Path) -> None:
    members = [cluster.add(program) for program in (ours, ours, THEIRS)]
    fill(cluster, 3)
    ids = [member.id() for member in members]
    for turn in range(ROUNDS):
        victim, kind = chance.choice(members[:2]), turn % 4
        cluster.make_leader(chance.choice(members))
        repairs = victim.count_lines(FINISHED)
        (victim.folder / "member/repair").unlink(missing_ok=True)  # This lifts the daily limit.
        if kind >= 2:
            victim.stop()
        if kind == 1:
            os.truncate(victim.db, 8192)  # The next read gets SIGBUS.
        elif kind == 3:
            victim.db.unlink()
        else:
            flip_a_value(victim)
        if kind >= 2:
            victim.start()
        cluster.wait_for_voters(3)
        wait_for_repair(victim, repairs + 1)
        assert 'etcdpp_repairs_total{kind="new-db",outcome="finished"} 1' in (
            victim.monitor_page("/metrics")[1]
        )
        assert kind == 3 or list(victim.folder.glob("member/damaged/*/db"))
        assert len(list(victim.folder.glob("member/damaged/*/damage.txt"))) <= 1
        assert [member.id() for member in members] == ids
    victim.stop(signal.SIGTERM)
    victim.program = THEIRS
    victim.start()
    cluster.wait_for_voters(3)


def becomes_a_new_member(cluster: Cluster, ours: Path) -> None:
    members = [cluster.add(ours), cluster.add(ours), cluster.add(THEIRS)]
    fill(cluster, 3)
    victim = members[0]
    victim.flags.append(JOIN_THREE)
    for turn in range(ROUNDS):
        cluster.make_leader(members[1 + (turn + turn // 4) % 2])
        old_id, repairs = victim.id(), victim.count_lines(FINISHED)
        victim.stop()
        (victim.folder / "member/repair").unlink(missing_ok=True)
        if turn % 4 == 0:
            flip_in_the_wal(victim)
        elif turn % 4 == 1:
            shutil.rmtree(victim.folder)
        elif turn % 4 == 2:
            shutil.rmtree(victim.folder / "member/wal")
        else:
            set_back(cluster, victim)
        victim.start()
        wait_for_repair(victim, repairs + 1)
        cluster.wait_for_voters(3)
        assert victim.id() != old_id
        for _ in range(4):  # The next damage needs entries in this WAL.
            cluster.write(victim)


def set_back(cluster: Cluster, member: Member) -> None:
    """The member gets an older copy of its folder, which only the leader can notice.

    Those files are sound, so it gives them up only with the operator's consent.
    """
    copy = cluster.work / "copy"
    subprocess.run(["cp", "-a", "--sparse=always", member.folder, copy], check=True)
    member.start()
    cluster.wait_for_voters(3)
    member.stop()
    shutil.rmtree(member.folder)
    copy.rename(member.folder)
    member.start()
    member.exits_with("is out of range")
    rejoin = [str(member.program.with_name("etcdutl")), "rejoin", str(member.folder), "--yes"]
    subprocess.run(rejoin, check=True, stdout=subprocess.DEVNULL)


def needs_consent_among_go_members(cluster: Cluster, ours: Path) -> None:
    victim, *_ = [cluster.add(program) for program in (ours, THEIRS, THEIRS)]
    fill(cluster, 3)
    old_id = victim.id()
    victim.stop()
    shutil.rmtree(victim.folder)
    victim.start()
    victim.exits_with("has already been bootstrapped")
    victim.start(JOIN_THREE)
    cluster.wait_for_voters(3)
    assert victim.id() != old_id

    # This WAL begins with a leader's snapshot, so it cannot rebuild the db.
    old_id = victim.id()
    victim.stop()
    victim.db.unlink()
    victim.start("--repair=never", JOIN_THREE)
    victim.exits_with("failed to find database snapshot file")
    victim.start()
    victim.exits_with("with --join")
    victim.start(JOIN_THREE)
    cluster.wait_for_voters(3)
    assert victim.id() != old_id

    victim.stop()
    flip_in_the_wal(victim)
    victim.start()
    victim.exits_with("with --join")


def waits_for_a_quorum(cluster: Cluster, ours: Path) -> None:
    victim, absent, _ = [cluster.add(ours, JOIN_THREE) for _ in range(3)]
    fill(cluster, 3)
    absent.stop()
    victim.stop()
    flip_in_the_wal(victim)
    victim.start()
    eventually("the repair waits", lambda: victim.count_lines("the cluster has no quorum"))
    assert list(victim.folder.glob("member/wal/*.wal")), "it has dropped its files"
    assert victim.monitor_page("/livez")[0] == 200
    assert victim.monitor_page("/readyz")[0] == 503
    assert 'etcdpp_condition{condition="repairing"} 1' in victim.monitor_page("/metrics")[1]
    absent.start()
    cluster.wait_for_voters(3)


def rebuilds_alone_three_times(cluster: Cluster, ours: Path) -> None:
    member = cluster.add(ours)
    fill(cluster, 1)
    outdated = member.db.read_bytes()
    for _ in range(120):
        cluster.write(member)
    flip_a_value(member)
    cluster.wait_for_voters(1)
    wait_for_repair(member, 1)
    for content in (outdated, b""):
        member.stop()
        member.db.write_bytes(content)
        member.start()
        cluster.wait_for_voters(1)
    wait_for_repair(member, 3)
    member.stop()
    member.db.unlink()
    member.start()
    member.exits_with("three times in 24 hours")


def scales_without_etcdctl(cluster: Cluster, ours: Path) -> None:
    def scale_to(count: int) -> None:
        join = "--join=" + ",".join(peer_url(number) for number in range(1, count + 1))
        for member in cluster.members[count:]:
            member.stop(signal.SIGTERM)
        for member in cluster.members[:count]:
            if not member.is_running():
                member.start()
        while len(cluster.members) < count:
            cluster.add(ours, join, "--remove-absent-after=6s")
        cluster.wait_for_voters(count)

    scale_to(1)
    fill(cluster, 1)
    for count in (3, 5, 3, 5):
        scale_to(count)
    first, last = cluster.members[0], cluster.members[-1]
    cluster.make_leader(first)
    first.call("cluster/member/remove", {"ID": last.id()}, done="member not found")
    eventually("the removed member idles", lambda: last.count_lines("was removed and idles"))
    cluster.wait_for_voters(4)
    eventually("it is alive", lambda: last.monitor_page("/livez")[0] == 200)
    last.stop(signal.SIGTERM)
    first.stop()
    shutil.rmtree(first.folder)
    first.start(JOIN_THREE)
    cluster.wait_for_voters(4)


# Each scene comes with the number of members in --initial-cluster.
SCENES = {
    scene.__name__: (scene, founders)
    for scene, founders in [
        (gets_a_new_db, 3),
        (becomes_a_new_member, 3),
        (needs_consent_among_go_members, 3),
        (waits_for_a_quorum, 3),
        (rebuilds_alone_three_times, 1),
        (scales_without_etcdctl, 1),
    ]
}


def main() -> None:
    if sys.argv[1] == "--list":
        print(*SCENES)
        return
    name = sys.argv[2]
    scene, founders = SCENES[name]
    if not THEIRS.exists():
        print(f"skipped: {name} needs Go's etcd from tests/compat/build.sh")
        return
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    begun = time.monotonic()
    with tempfile.TemporaryDirectory() as work:
        cluster = Cluster(Path(work), founders)
        try:
            scene(cluster, Path(sys.argv[1]) / "etcd")
        except Exception:
            print(f"FAILED: {name}")
            for member in cluster.members:
                lines = member.log.read_text(errors="replace").splitlines()
                print(*[line[:400] for line in lines if "repair" in line][-6:], sep="\n")
                print(f"m{member.number} ends with: {lines[-1][:400]}")
            raise
        finally:
            for member in cluster.members:
                member.stop()
    took, writes = time.monotonic() - begun, len(cluster.acknowledged)
    print(f"passed: {name} ({took:.0f} s, {writes} acknowledged writes)")


if __name__ == "__main__":
    main()
