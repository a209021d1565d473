"""Prints how many calls of long-lived clients fail while one member of three has trouble."""

from __future__ import annotations

import argparse
import os
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

from harness.callers import Caller, GoCaller
from harness.cluster import GO_ETCD, Cluster
from harness.disk import mount_tmpfs
from harness.network import address
from harness.system import process_pool

from e2e.failover import clients
from e2e.failover.troubles import TROUBLES, Stage, Trouble

BEFORE_S = 3


def describe(caller: Caller, stage: Stage, since_s: float) -> str:
    calls, failed = caller.calls(since_s), caller.failures(since_s)
    sound = {address(host.number) for host in stage.sound}
    through_sound = sum(call.member in sound for call in failed)
    text = f"{len(failed)}" + f" ({through_sound})" * (through_sound > 0)
    text += f" of {len(calls)}, {max(call.took_s for call in calls):.1f} s"
    faults = caller.stream_faults() if isinstance(caller, GoCaller) else []
    return "; ".join([text, *faults[:3]])


def measure(
    trouble: Trouble, server: Path, programs: clients.Programs | None, logs_in: bool
) -> dict[str, str]:
    """Without `programs`, only Go's clients call."""
    with tempfile.TemporaryDirectory() as work, ExitStack() as stack:
        mount_tmpfs(Path(work))
        cluster = Cluster(Path(work))
        stack.callback(cluster.close)
        stage = trouble.set_up(cluster, server)
        if logs_in:
            stage.enable_users()
        if programs:
            callers = clients.start_all(stack, stage, programs)
        else:
            callers = clients.start_go_clients(stage, logs_in=logs_in)
        for caller in callers.values():
            stack.callback(caller.close)
            caller.wait_for_calls()
        since_s = time.time()
        time.sleep(BEFORE_S)
        with trouble.happen(stage):
            time.sleep(trouble.lasts_s)
            for caller in callers.values():
                caller.stop_calling()
        for caller in callers.values():
            caller.wait_until_idle()
        return {name: describe(caller, stage, since_s) for name, caller in callers.items()}


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev failover", description=__doc__)
    parser.add_argument("--bin", type=Path, default="build/release/bin", help="programs to test")
    parser.add_argument("--last-release", type=Path, help="directory with its etcd and etcdctl")
    parser.add_argument("--api-server", type=Path, help="a kube-apiserver")
    parser.add_argument("--jetcd", default="", help="a class path with jetcd")
    parser.add_argument("--only-go", action="store_true", help="no other clients than Go's")
    parser.add_argument("--passwords", action="store_true", help="the same, with logins")
    parser.add_argument("--only", default="", help="the troubles whose names have this text")
    parser.add_argument("--jobs", type=int, default=2, help="clusters at a time")
    return parser.parse_args()


def main() -> None:
    options = parse_options()
    ours, release = options.bin.resolve(), options.last_release and options.last_release.resolve()
    os.environ["PATH"] = f"{ours}:{os.environ['PATH']}"
    programs = None
    if not options.only_go and not options.passwords:
        programs = clients.Programs(ours, release, options.api_server, options.jetcd)
    servers = {"etcd++": ours / "etcd", "etcd 3.7.5": GO_ETCD}
    if release:
        servers["the last release"] = release / "etcd"
    print("| trouble | client |", *(f"{name} |" for name in servers))
    print("|---|---|" + "---|" * len(servers), flush=True)
    with process_pool(options.jobs) as pool:
        rows = {
            trouble: [
                pool.submit(measure, trouble, server, programs, options.passwords)
                for server in servers.values()
            ]
            for trouble in TROUBLES
            if options.only in trouble.name
        }
        for trouble, runs in rows.items():
            columns = [run.result() for run in runs]
            for client in columns[0]:
                cells = (f"{column[client]} |" for column in columns)
                print(f"| {trouble} | {client} |", *cells, flush=True)


if __name__ == "__main__":
    main()
