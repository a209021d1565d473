"""Clients that know several members do not notice the trouble of one. No scene asserts a time."""

from __future__ import annotations

import subprocess
import time
from contextlib import ExitStack
from pathlib import Path

import pytest
from harness.callers import Caller, GoCaller
from harness.client import encoded
from harness.cluster import Cluster
from harness.disk import mount_tmpfs
from harness.host import Host
from harness.metrics import metrics_of, wait_for_metric
from harness.system import eventually, within

from e2e.failover import clients, troubles
from e2e.failover.troubles import TROUBLES, Stage, Trouble

BY_ACTION = {trouble.happen: trouble for trouble in TROUBLES}
CAUSES: dict[object, str] = {
    troubles.cut_off: "no_leader",
    troubles.fill_disk: "disk_full",
    troubles.fence: "fenced",
    troubles.send_snapshot: "behind",
}


def wait_for_outage(host: Host, cause: str) -> None:
    wait_for_metric(host, f'etcdpp_outage{{cause="{cause}"}}', 1)


def set_up(cluster: Cluster, program: Path, trouble: Trouble) -> Stage:
    mount_tmpfs(cluster.work)
    return trouble.set_up(cluster, program)


@pytest.mark.usefixtures("theirs")
@pytest.mark.parametrize(
    ("trouble", "logs_in"),
    [
        (BY_ACTION[troubles.cut_off], True),
        (BY_ACTION[troubles.fill_disk], False),
        *(
            pytest.param(BY_ACTION[action], logs_in, marks=pytest.mark.slow)
            for action in (troubles.fence, troubles.send_snapshot)
            for logs_in in (False, True)
        ),
    ],
    ids=str,
)
def test_fails_no_call_once_the_member_knows(
    cluster: Cluster, ours: Path, trouble: Trouble, logs_in: bool
) -> None:
    stage = set_up(cluster, ours, trouble)
    if logs_in:
        stage.enable_users()
    with ExitStack() as stack:
        urls = clients.urls(stage)
        is_silent = CAUSES[trouble.happen] in ("no_leader", "behind")
        flags = ["-ttl=30", f"-require-leader={is_silent}"]
        in_go = [GoCaller(cluster, urls[:n], f"{n}", *flags, logs_in=logs_in) for n in (2, 3)]
        callers: list[Caller] = [*in_go]
        if not logs_in:
            callers += [
                clients.start_etcdctl(stage, ours.with_name("etcdctl")),
                clients.start_behind_proxy(stack, stage, ours, "grpc-proxy", 23790),
            ]
        for caller in callers:
            stack.callback(caller.close)
            caller.wait_for_calls()
        with trouble.happen(stage):
            wait_for_outage(stage.troubled, CAUSES[trouble.happen])
            known_s = time.time()
            time.sleep(5)
            for caller in callers:
                caller.stop_calling()
            for caller in callers:
                caller.wait_until_idle()
                assert caller.calls(known_s)
                assert not caller.failures(known_s)
            assert [caller.stream_faults() for caller in in_go] == [[], []]


@pytest.mark.usefixtures("theirs")
def test_moves_a_watch_that_logs_in_at_the_other_of_two_members(cluster: Cluster, ours: Path) -> None:
    """Without other calls, each login and each new stream take the two connections in turn."""
    stage = set_up(cluster, ours, BY_ACTION[troubles.cut_off])
    stage.enable_users()
    flags = ["-pause=1h", "-ttl=600", "-require-leader"]
    callers = list[GoCaller]()
    gauge = "etcd_debugging_mvcc_watcher_total"

    def watches(host: Host) -> float:
        return metrics_of(host)[gauge]

    with ExitStack() as stack:
        while not watches(stage.troubled):
            assert len(callers) < 20, "no watch begins on the troubled member"
            callers.append(GoCaller(cluster, clients.urls(stage)[:2], "key", *flags, logs_in=True))
            stack.callback(callers[-1].close)
            eventually("the watch", lambda: sum(map(watches, cluster.hosts)) == len(callers))
        with troubles.cut_off(stage):
            wait_for_metric(stage.sound[0], gauge, len(callers))


@pytest.mark.usefixtures("theirs")
def test_repeats_the_writes_that_are_lost_with_the_leader(cluster: Cluster, ours: Path) -> None:
    stage = set_up(cluster, ours, BY_ACTION[troubles.lose_host])
    caller = GoCaller(cluster, clients.urls(stage)[1:], "key", "-ttl=30")
    caller.wait_for_calls()
    with troubles.lose_host(stage):
        lost_s = time.time()
        eventually("later calls", lambda: len(caller.calls(lost_s)) > 200)
        caller.stop_calling()
        caller.wait_until_idle()
    assert not caller.failures()
    assert not caller.stream_faults()
    caller.close()


@pytest.mark.usefixtures("theirs")
def test_keeps_a_quiet_watch_whose_start_is_compacted(cluster: Cluster, ours: Path) -> None:
    stage = set_up(cluster, ours, BY_ACTION[troubles.cut_off])
    caller = GoCaller(cluster, clients.urls(stage)[:1], "quiet", "-pause=1h", "-ttl=600")
    wait_for_metric(stage.troubled, "etcd_debugging_mvcc_watcher_total", 1)
    cluster.client.write_many(stage.troubled, 5)
    compaction = {"revision": cluster.client.revision(stage.troubled)}
    cluster.client.call(stage.troubled, "kv/compaction", compaction)
    with troubles.cut_off(stage):
        wait_for_outage(stage.troubled, "no_leader")
        time.sleep(5)
    cluster.client.call(stage.troubled, "kv/put", {"key": encoded("quiet")})
    eventually("the watch has news", lambda: caller.of_kind("event", "watch"))
    assert not caller.of_kind("watch")
    caller.close()


def test_serves_operators_without_a_quorum(cluster: Cluster, ours: Path, theirs: Path) -> None:
    survivor, *others = cluster.bootstrap(ours, ours, ours)
    survivor.run("etcdctl", "put", "key", "value")
    for host in others:
        host.crash()
    wait_for_outage(survivor, "no_leader")
    for etcdctl in (ours.with_name("etcdctl"), theirs.with_name("etcdctl")):
        assert survivor.client_url in survivor.run(etcdctl, "endpoint", "status")
        assert "value" in survivor.run(etcdctl, "get", "key", "--consistency=s")
        survivor.run(etcdctl, "snapshot", "save", "saved.db")


@pytest.mark.slow
def test_answers_a_long_get_through_one_endpoint_after_an_outage(
    cluster: Cluster, ours: Path, theirs: Path
) -> None:
    stage = set_up(cluster, ours, BY_ACTION[troubles.cut_off])
    with troubles.cut_off(stage):
        wait_for_outage(stage.troubled, "no_leader")
        words = [f"--endpoints={stage.troubled.client_url}", "--command-timeout=60s", "get", "key"]
        gets = [
            subprocess.Popen([program.with_name("etcdctl"), *words], stderr=subprocess.DEVNULL)
            for program in (ours, theirs)
        ]
        assert not within(35, lambda: any(get.poll() is not None for get in gets))
    assert [get.wait() for get in gets] == [0, 0]
