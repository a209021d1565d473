"""The clients of the table. Each has a key of its own, and all call one cluster at once."""

from __future__ import annotations

import http.client
import itertools
import json
import ssl
import subprocess
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from harness.callers import CALL_TIMEOUT_S, Caller, FunctionCaller, GoCaller, ProgramCaller
from harness.client import encoded, request
from harness.network import CLIENT_PORT, address
from harness.system import NoAnswer, eventually, run

from e2e.failover.troubles import Stage

API_PORT, API_TOKEN = 6443, "Bearer secret"


@dataclass(frozen=True)
class Programs:
    ours: Path  # The directory of the programs under test.
    last_release: Path | None
    api_server: Path | None
    class_path: str  # It has jetcd, or is empty.


def urls(stage: Stage) -> list[str]:
    """The troubled member comes first, so clients that keep to one endpoint begin with it."""
    return [host.client_url for host in (stage.troubled, *stage.sound)]


def start_go_clients(stage: Stage, *, logs_in: bool) -> dict[str, Caller]:
    first, *sound = urls(stage)
    choices = {
        "three endpoints": [first, *sound],
        "two endpoints": [first, sound[0]],
        "one endpoint": [first],
        "the sound endpoints": sound,
    }
    suffix = ", a password" * logs_in
    return {
        f"Go, {name}{suffix}": GoCaller(stage.cluster, chosen, name, logs_in=logs_in)
        for name, chosen in choices.items()
    }


def start_json_client(stage: Stage) -> Caller:
    """It repeats no call, but takes the next endpoint after a failure."""
    hosts, turn = [stage.troubled, *stage.sound], [0]

    def send(kind: str) -> None:
        chosen = turn[0]
        target = address(hosts[chosen % len(hosts)].number)
        connection = http.client.HTTPConnection(target, CLIENT_PORT, timeout=CALL_TIMEOUT_S)
        try:
            path = "/v3/kv/put" if kind == "put" else "/v3/kv/range"
            status, text = request(connection, path, {"key": encoded("json")})
            if status != 200:
                raise NoAnswer(text)
        except NoAnswer:
            turn[0] = max(turn[0], chosen + 1)
            raise

    return FunctionCaller(send)


def start_etcdctl(stage: Stage, program: Path) -> Caller:
    flags = [f"--endpoints={','.join(urls(stage))}", f"--command-timeout={CALL_TIMEOUT_S}s"]

    def send(kind: str) -> None:
        words = ["put", "etcdctl", "value"] if kind == "put" else ["get", "etcdctl"]
        command = [str(program), *flags, *words]
        done = subprocess.run(command, check=False, capture_output=True, text=True)
        if done.returncode != 0:
            raise NoAnswer(done.stderr)

    return FunctionCaller(send)


def spawn(stack: ExitStack, log: Path, *command: str | Path) -> None:
    with log.open("ab") as output:
        process = subprocess.Popen(command, stdout=output, stderr=output)
    stack.callback(process.wait)
    stack.callback(process.kill)


def start_proxy(stack: ExitStack, stage: Stage, program: Path, kind: str, port: int) -> str:
    """Returns the proxy's URL.

    A gRPC proxy chooses a member at random, so it is started until it takes the troubled member.
    """
    flags = [f"--endpoints={','.join(urls(stage))}", f"--listen-addr=127.0.0.1:{port}"]
    get = [f"{program}ctl", f"--endpoints=127.0.0.1:{port}", "-w=json", "get", "key"]
    troubled = int(stage.cluster.member_id(stage.troubled))

    def takes_the_troubled_member() -> bool:
        with ExitStack() as attempt:
            spawn(attempt, stage.cluster.work / "proxies.log", program, kind, "start", *flags)
            if kind == "grpc-proxy" and (
                json.loads(subprocess.check_output(get))["header"]["member_id"] != troubled
            ):
                return False
            stack.push(attempt.pop_all())
        return True

    eventually("the proxy uses the troubled member", takes_the_troubled_member)
    return f"http://127.0.0.1:{port}"


def start_behind_proxy(
    stack: ExitStack, stage: Stage, program: Path, kind: str, port: int
) -> Caller:
    return GoCaller(stage.cluster, [start_proxy(stack, stage, program, kind, port)], f"proxy{port}")


def start_java(class_path: str, source: str, *words: str) -> ProgramCaller:
    java = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"]
    return ProgramCaller([*java, "-cp", class_path, Path(__file__).with_name(source), *words])


def call_api_server(method: str, path: str, body: object = None) -> None:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    connection = http.client.HTTPSConnection("127.0.0.1", API_PORT, timeout=60, context=tls)
    fields = {"Authorization": API_TOKEN, "Content-Type": "application/json"}
    try:
        connection.request(method, f"{path}?timeout={CALL_TIMEOUT_S}s", json.dumps(body), fields)
        response = connection.getresponse()
        if response.status >= 300:
            raise NoAnswer(response.read().decode())
    except OSError as error:
        raise NoAnswer(repr(error)) from error
    finally:
        connection.close()


def start_api_server(stack: ExitStack, stage: Stage, program: Path) -> Caller:
    work, serials = stage.cluster.work, itertools.count()
    run("openssl", "genrsa", "-out", work / "accounts.key", "2048")
    (work / "tokens").write_text(f"{API_TOKEN.split()[1]},admin,1,system:masters\n")
    flags = f"""--etcd-servers={",".join(urls(stage))} --cert-dir={work}/api
        --bind-address=127.0.0.1 --secure-port={API_PORT} --advertise-address=10.0.1.1
        --endpoint-reconciler-type=none --service-cluster-ip-range=10.96.0.0/24
        --token-auth-file={work}/tokens --service-account-issuer=https://test
        --service-account-key-file={work}/accounts.key
        --service-account-signing-key-file={work}/accounts.key"""
    spawn(stack, work / "api-server.log", program, *flags.split())
    maps = "/api/v1/namespaces/default/configmaps"

    def send(kind: str) -> bool:
        if kind == "put":
            call_api_server("POST", maps, {"metadata": {"name": f"map{next(serials)}"}})
        else:
            call_api_server("GET", "/api/v1/namespaces/default")
        return True

    eventually("the API server serves", lambda: send("get") and send("put"), 180)
    return FunctionCaller(send)


def start_all(stack: ExitStack, stage: Stage, programs: Programs) -> dict[str, Caller]:
    callers = {}
    if programs.api_server:
        callers["the API server"] = start_api_server(stack, stage, programs.api_server)
    if programs.class_path:
        callers["jetcd"] = start_java(programs.class_path, "Calls.java", *urls(stage))
    callers |= start_go_clients(stage, logs_in=False)
    callers["JSON"] = start_json_client(stage)
    callers["Go behind our gateway"] = start_behind_proxy(
        stack, stage, programs.ours / "etcd", "gateway", 23790
    )
    releases = {"our": programs.ours, "the last release's": programs.last_release}
    for port, (whose, directory) in enumerate(releases.items(), 23791):
        if directory:
            callers[f"{whose} etcdctl"] = start_etcdctl(stage, directory / "etcdctl")
            callers[f"Go behind {whose} grpc-proxy"] = start_behind_proxy(
                stack, stage, directory / "etcd", "grpc-proxy", port
            )
    return callers
