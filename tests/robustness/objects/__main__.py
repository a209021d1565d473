"""Undoes drawn deletions under a real API server and controller manager, by the manual's steps.

A seed draws a graph of owners, namespaces, claims and volumes, what is encrypted, and an accident.
No intact disk may be erased, and no live object deleted. Each deleted object that the rules allow
must be back, and each claim with an intact disk bound. Seeds with the same encryption share a
control plane, which takes about three minutes. kube-apiserver, kube-controller-manager and kubectl
must be on the PATH. Run it as root:

  tests/harness/isolate -m robustness.objects --seeds 1..50 --bin build/release/bin
"""

from __future__ import annotations

import argparse
import contextlib
import re
import shutil
import sys
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness.control_plane import wait_for
from harness.system import parse_seeds, run

from robustness.objects import graph
from robustness.objects.graph import Graph, Item
from robustness.objects.site import Site, is_bound

ENCRYPTIONS = [
    [],
    ["secrets", "configmaps", "widgets.example.org"],
    [],
    ["namespaces", "persistentvolumeclaims", "deployments.apps", "secrets"],
    ["*.*"],
]
PATCH_COMMAND = r"(?m)^ +(kubectl patch pv .*)$"
RETAIN = {"spec": {"persistentVolumeReclaimPolicy": "Retain"}}


def prefixes_of(drawn: Graph) -> list[str]:
    return [resource.prefix + drawn.prefix for resource in graph.RESOURCES]


class Batch:
    """The seeds of one control plane take each step together."""

    def __init__(self, site: Site, seeds: list[int]) -> None:
        self.site, self.api = site, site.api
        self.graphs = [Graph(seed, site.disks) for seed in seeds]
        self.good = 0

    def create(self) -> None:
        for drawn in self.graphs:
            for item in drawn.items:
                self.site.create(item)
        self.site.settle()
        objects = self.site.objects()
        by_uid = {item.uid: item for drawn in self.graphs for item in drawn.items}
        for resource in (graph.REPLICA_SET, graph.POD):  # The controllers have made these.
            for item, one in objects.values():
                if item.resource == resource and item.uid not in by_uid:
                    item.owners = [by_uid[one["metadata"]["ownerReferences"][0]["uid"]]]
                    by_uid[item.uid] = item
                    next(g for g in self.graphs if item.owners[0] in g.items).items.append(item)
        assert all(is_bound(objects[one.key][1]) for g in self.graphs for one in g.of(graph.CLAIM))
        self.good = self.site.revision()

    def cause_accidents(self) -> None:
        for drawn in self.graphs:
            if drawn.accident == "prefix":  # The volumes go first, so their disks stay.
                for prefix in [graph.VOLUME.prefix + drawn.prefix, *prefixes_of(drawn)]:
                    self.site.run(f"etcdctl del --prefix {prefix}")
            for victim in drawn.victims:
                if drawn.accident == "api":
                    self.api.call("DELETE", victim.path)
                elif drawn.accident == "keys":
                    self.site.run(f"etcdctl del {victim.key}")
        self.site.settle()
        for victim in (drawn.victims[0] for drawn in self.graphs if drawn.recreates):
            anew = Item(victim.resource, victim.name, victim.namespace, spec=victim.spec)
            self.api.call("POST", anew.collection, anew.body())  # It may be terminating.

    def commands(self, drawn: Graph) -> list[str]:
        command = f"etcdutl archive put-back archive --at {self.good}"
        if not drawn.uses_namespace_flag:
            return [f"{command} {' '.join(prefixes_of(drawn))}"]
        lines = [f"{command} --namespace {one.name}" for one in drawn.of(graph.NAMESPACE)]
        return [*lines, f"{command} {graph.VOLUME.prefix}{drawn.prefix}"]

    def put_back(self, line: str) -> str:
        """The command may fail only because it has skipped objects."""
        done = self.site.shell(line)
        assert done.returncode == 0 or "Error: skipped" in done.stdout, f"{line}: {done.stdout}"
        return done.stdout

    def dry_runs(self) -> str:
        return "".join(self.put_back(line) for g in self.graphs for line in self.commands(g))

    def save_disks(self) -> None:
        for command in set(re.findall(PATCH_COMMAND, self.dry_runs())):
            self.site.shell(command)

    def wait_for_terminating_objects(self) -> None:
        """The pods that hold terminating claims end, as they would with a kubelet."""

        def are_gone() -> bool:
            live = self.site.objects().values()
            left = [item for item, one in live if "deletionTimestamp" in one["metadata"]]
            for item in left:
                name = f"user-{item.name}" if item.resource == graph.CLAIM else item.name
                if item.resource in (graph.CLAIM, graph.POD):
                    pod = Item(graph.POD, name, item.namespace)
                    self.api.call("DELETE", f"{pod.path}?gracePeriodSeconds=0")
            return not left

        wait_for("the end of terminating objects", are_gone)
        self.site.settle()

    def write(self, drawn: Graph) -> str:
        output = ""
        for line in self.commands(drawn):
            consent = " --allow-unreadable" * ("is unreadable" in self.put_back(line))
            output += self.put_back(f"{line} --write{consent}")
        volumes = re.findall(r"(?m)^skipped  (\S+)  the volume is unreadable", output)
        exports = [f"etcdutl export {key} --archive archive --at {self.good} | head -1" for key in volumes]
        if volumes:
            self.site.run(f"({'; '.join(exports)}) | etcdctl import")
        for key in volumes:
            assert self.api.call("PATCH", Item(graph.VOLUME, Path(key).name).path, RETAIN)
        return output

    def bring_back(self) -> None:
        if "kube-controller-manager" in self.dry_runs():
            self.site.stop_controllers()
        with ThreadPoolExecutor(len(self.graphs)) as pool:
            output = "".join(pool.map(self.write, self.graphs))
        self.site.start_controllers()
        self.site.settle()
        for command in set(re.findall(PATCH_COMMAND, output)):
            self.site.shell(command)
        for item, _ in self.site.objects().values():
            self.api.call("PATCH", item.path, {"metadata": {"labels": {"touched": "yes"}}})
        self.site.settle()

    def play(self) -> dict[int, list[str]]:
        """Returns the faults of each seed."""
        self.create()
        self.cause_accidents()
        disks = self.site.intact_disks()
        self.save_disks()
        self.wait_for_terminating_objects()
        live = {key: item.uid for key, (item, _) in self.site.objects().items()}
        self.bring_back()
        return {drawn.seed: list(self.judge(drawn, disks, live)) for drawn in self.graphs}

    def judge(self, drawn: Graph, disks: set[str], live: dict[str, str]) -> Iterator[str]:
        objects, intact = self.site.objects(), self.site.intact_disks()
        now = {key: item.uid for key, (item, _) in objects.items()}
        for disk in disks - intact:
            if disk.startswith(drawn.prefix):
                yield f"the disk {disk} is erased"
        for key, uid in live.items():
            if key.startswith(tuple(prefixes_of(drawn))) and now.get(key) != uid:
                yield f"the live object {key} is deleted"
        skips_tenants = drawn.uses_namespace_flag
        back = drawn.allowed(live, lambda one: not skips_tenants or one.resource != graph.TENANT)
        yield from (f"{one.key} is not back" for one in back if now.get(one.key) != one.uid)
        for claim in drawn.of(graph.CLAIM):
            has_disk = now.get(claim.key) == claim.uid and claim.spec["volumeName"] in intact
            if has_disk and not is_bound(objects[claim.key][1]):
                yield f"{claim.key} is not bound"
        missing = sum(one.key not in live for one in drawn.items)
        print(f"seed {drawn.seed}: {drawn.accident}: {missing} missing, {len(back)} allowed back")


def run_batch(programs: Path, seeds: list[int], encrypted: list[str]) -> int:
    """Returns the number of failed seeds. Their logs stay."""
    work = tempfile.mkdtemp(prefix="objects-", dir="/tmp")
    print(f"encrypted: {', '.join(encrypted) or 'nothing'}; the logs are in {work}", flush=True)
    with contextlib.chdir(work):
        site = Site(programs, encrypted)
        with contextlib.closing(site.api):
            faults = Batch(site, seeds).play()
    for seed, found in faults.items():
        for fault in found:
            print(f"seed {seed}: FAILED: {fault}", flush=True)
    if not any(faults.values()):
        shutil.rmtree(work)
    return sum(map(bool, faults.values()))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", type=parse_seeds, required=True, help="A..B, or A,B,C")
    parser.add_argument("--bin", type=lambda text: Path(text).resolve(), required=True)
    options = parser.parse_args()
    run("ip", "link", "set", "lo", "up")
    batches: dict[tuple[str, ...], list[int]] = {}
    for seed in options.seeds:
        batches.setdefault(tuple(ENCRYPTIONS[seed % len(ENCRYPTIONS)]), []).append(seed)
    failed = sum(run_batch(options.bin, seeds, list(kinds)) for kinds, seeds in batches.items())
    print(f"objects: {len(options.seeds) - failed} seeds passed, {failed} failed")
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main())
