"""Runs all applications through one trouble of one cluster, and records their outcomes."""

from __future__ import annotations

import multiprocessing
import socket
import sys
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass
from pathlib import Path

from harness.callers import ProgramCaller
from harness.client import encoded
from harness.cluster import GO_ETCD, Cluster
from harness.disk import mount_tmpfs
from harness.system import NoAnswer, eventually, within

from e2e.failover import clients
from e2e.failover.far_link import FarLink
from e2e.failover.outcomes import NO_END, ONE_ENDPOINT, THREE_ENDPOINTS, Outcome, kind_of
from e2e.failover.troubles import LOGIN, LOST_QUORUMS, Stage, Trouble

CALLS_BEGIN_S = 5  # By then, both servers have noticed the trouble.
BURST_S = 4  # A call that is refused at once uses up its 100 tries in this time.
MAX_RECOVERY_S = 30
FAR_ROUND_TRIP_S = 0.6
PROXY_PORT, BALANCER_PORT = 23790, 23791
# A cluster's set-up and its burst of retries can each fill two cores. The clusters take turns
# from their set-up to the end of that burst, because a lack of CPU would delay outcomes.
CPU_LOCK = multiprocessing.get_context("fork").Lock()


@dataclass(frozen=True)
class Setting:
    trouble: Trouble
    logs_in: bool
    proxy: Path  # The same proxy stands in front of both servers.
    has_balancer: bool = False
    class_path: str = ""  # It has jetcd, or is empty.

    def __str__(self) -> str:
        return self.trouble.name + ", passwords" * self.logs_in


def start_balancer(stack: ExitStack, stage: Stage) -> str:
    """HAProxy gives each connection to the first member that is ready. Returns its URL."""
    lines = ["listen etcd", f"bind 127.0.0.1:{BALANCER_PORT}", "mode tcp", "balance first"]
    lines += ["timeout connect 2s", "timeout client 1h", "timeout server 1h"]
    lines += ["option httpchk GET /readyz", "default-server check inter 1s fall 1 rise 1"]
    for number, url in enumerate(clients.urls(stage)):
        lines.append(f"server m{number} {url.removeprefix('http://')}")
    settings = stage.cluster.work / "haproxy.cfg"
    settings.write_text("\n".join([*lines, ""]))
    clients.spawn(stack, stage.cluster.work / "proxies.log", "haproxy", "-n", "2000", "-f", settings)

    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", BALANCER_PORT)) == 0

    eventually("HAProxy listens", listens)
    return f"http://127.0.0.1:{BALANCER_PORT}"


def start_routes(stack: ExitStack, stage: Stage, setting: Setting) -> dict[str, str]:
    routes = {
        ONE_ENDPOINT: stage.troubled.client_url,
        THREE_ENDPOINTS: ",".join(clients.urls(stage)),
        "our proxy": clients.start_proxy(stack, stage, setting.proxy, "grpc-proxy", PROXY_PORT),
    }
    return routes | ({"HAProxy": start_balancer(stack, stage)} if setting.has_balancer else {})


def start_programs(routes: dict[str, str], setting: Setting) -> Iterator[ProgramCaller]:
    login, in_go = LOGIN * setting.logs_in, GO_ETCD.with_name("applications")
    for route, urls in routes.items():
        yield ProgramCaller([in_go, f"-user={login}", f"-endpoints={urls}"])
        if route in (ONE_ENDPOINT, "HAProxy"):
            yield ProgramCaller([sys.executable, "-Bm", "e2e.failover.json_applications", login, urls])
    if setting.class_path:
        yield clients.start_java(setting.class_path, "Applications.java", login, *routes.values())


def keep_changing_the_watched_key(stack: ExitStack, stage: Stage) -> None:
    is_over = threading.Event()

    def loop() -> None:
        while not is_over.wait(0.5):
            with suppress(NoAnswer):
                put = {"key": encoded("watched"), "value": encoded("new")}
                stage.cluster.client.call_once(stage.sound[0], "kv/put", put)

    threading.Thread(target=loop, daemon=True).start()
    stack.callback(is_over.set)


def outcomes_of(program: ProgramCaller, routes: dict[str, str], began_s: float) -> list[Outcome]:
    """A record has the URLs of its route in `member`, and the name of its program in `value`."""
    names = {urls: route for route, urls in routes.items()}
    outcomes = [
        Outcome(names[one.member], one.value, kind_of(one.error), max(one.begun_s - began_s, 0))
        for one in program.of_kind("remark", "end")
    ]
    running = Counter((names[one.member], one.value) for one in program.of_kind("begin"))
    running -= Counter((names[one.member], one.value) for one in program.of_kind("end"))
    return outcomes + [Outcome(*which, NO_END, time.time() - began_s) for which in running]


def wait_for(kind: str, programs: list[ProgramCaller]) -> None:
    def have_reported() -> bool:
        assert all(program.process.poll() is None for program in programs), "a program has exited"
        return all(program.of_kind(kind) for program in programs)

    eventually(f"all programs are {kind}", have_reported, 180)


def open_streams(stage: Stage, programs: list[ProgramCaller]) -> None:
    client = stage.cluster.client
    client.call(stage.troubled, "kv/put", {"key": encoded("watched"), "value": encoded("old")})
    for host in stage.sound:
        client.revision(host)  # No watch may begin before that put.
    for program in programs:
        program.send_line()
    wait_for("open", programs)
    client.write(stage.troubled)  # The watches have progress to report.


def observe(setting: Setting, server: Path) -> list[Outcome]:
    with tempfile.TemporaryDirectory() as work, ExitStack() as stack:
        mount_tmpfs(Path(work))
        cluster = Cluster(Path(work))
        stack.callback(cluster.close)
        turn = stack.enter_context(ExitStack())
        turn.enter_context(CPU_LOCK)
        stage = setting.trouble.set_up(cluster, server)
        routes = start_routes(stack, stage, setting)
        far = stack.enter_context(closing(FarLink(stage.troubled.client_url)))
        if setting.trouble in LOST_QUORUMS:
            routes["far away"] = far.url
        if setting.logs_in:
            stage.enable_users()
        programs = [stack.enter_context(closing(one)) for one in start_programs(routes, setting)]
        wait_for("connected", programs)
        open_streams(stage, programs)
        far.round_trip_s = FAR_ROUND_TRIP_S
        with setting.trouble.happen(stage):
            began_s = time.time()
            time.sleep(CALLS_BEGIN_S)
            for program in programs:
                program.send_line()
            keep_changing_the_watched_key(stack, stage)
            time.sleep(BURST_S)
            turn.close()
            time.sleep(max(began_s + setting.trouble.lasts_s - time.time(), 0))
        within(MAX_RECOVERY_S, lambda: all(program.of_kind("idle") for program in programs))
        return [one for program in programs for one in outcomes_of(program, routes, began_s)]
