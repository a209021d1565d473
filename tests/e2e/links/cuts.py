"""The ways to cut the links of one member, and what clients see of each member afterwards."""

from __future__ import annotations

import http.client
import json
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from dataclasses import dataclass, field

from harness.client import Json, encoded, request
from harness.cluster import Cluster
from harness.host import Host
from harness.members import connect
from harness.network import CONNECTING, LARGE, Network
from harness.system import NoAnswer, eventually

KEY, VALUE = encoded("-1"), encoded("x" * 5000)
CALL_TIMEOUT_S = 1.0
PAUSE_S = 0.2
NOTICED_S = 12  # By then a member has noticed its fault, and has ended its watches.
Cut = Callable[[Network, int, int], None]  # The first host is the one whose links are cut.


CUTS: dict[str, Cut] = {
    "nothing": lambda network, one, other: None,
    "all packets": Network.drop_between,
    "packets from it": lambda network, one, other: network.drop(source=one, target=other),
    "packets to it": lambda network, one, other: network.drop(source=other, target=one),
    "connections from it": lambda network, one, other: network.block(source=one, target=other),
    "connections to it": lambda network, one, other: network.block(source=other, target=one),
    "new connections": lambda network, one, other: network.drop_between(one, other, only=CONNECTING),
    "large packets": lambda network, one, other: network.drop_between(one, other, only=LARGE),
}


@dataclass(frozen=True)
class Fault:
    """m1 leads. The links of m1 or m2 to the two others are cut, in the order of their numbers."""

    member: int
    cuts: tuple[str, str]
    large_through: int = 0  # If set, only this member gets large values.

    def __str__(self) -> str:
        text = f"{'leader' if self.member == 1 else 'follower'}: {' / '.join(self.cuts)}"
        through = ["", "the leader", "a follower"][self.large_through]
        return text + (f", large values only through {through}" if through else "")

    def apply(self, network: Network) -> None:
        others = [number for number in (1, 2, 3) if number != self.member]
        for name, other in zip(self.cuts, others, strict=True):
            CUTS[name](network, self.member, other)


KINDS = list(CUTS)[1:]
FAULTS = [
    *(Fault(1, (kind, kind)) for kind in KINDS),
    *(Fault(1, ("large packets", "large packets"), through) for through in (1, 2)),
    *(Fault(1, (kind, "nothing")) for kind in KINDS),
    *(Fault(2, (kind, kind)) for kind in KINDS),
    Fault(1, ("all packets", "large packets")),
    Fault(1, ("all packets", "connections to it")),
    Fault(1, ("large packets", "connections to it")),
]


def call(host: Host, path: str, body: Json) -> Json:
    status, text = request(connect(host, CALL_TIMEOUT_S), f"/v3/{path}", body)
    answer: Json = json.loads(text.splitlines()[0]) if text else {}
    if status != 200 or not answer or "error" in answer:
        raise NoAnswer(text)
    return answer


def open_watch(host: Host, revision: int, timeout_s: float) -> http.client.HTTPResponse:
    """It requires a leader, as the watches of Kubernetes do."""
    connection = connect(host, timeout_s)
    body = json.dumps({"create_request": {"key": KEY, "start_revision": revision}})
    connection.request("POST", "/v3/watch", body, {"Grpc-Metadata-hasleader": "true"})
    return connection.getresponse()


@dataclass
class Outcome:
    """For each kind of call, the seconds after the cut from which it has worked, or None."""

    works_from: dict[str, float | None] = field(default_factory=dict)
    is_ready: bool = False
    has_silent_watch: bool = False  # A watch from before the cut is open, and lacks events.

    def works(self) -> bool:
        return None not in self.works_from.values() and not self.has_silent_watch

    def __str__(self) -> str:
        if self.works() and self.is_ready:
            return "works"
        failing = [kind for kind, since in self.works_from.items() if since is None]
        verdict = f"ready without {', '.join(failing)}" if self.is_ready else "not ready"
        return verdict + ("; silent watch" if self.has_silent_watch else "")


class Probes:
    """Writes large values, renews a lease and watches, through each member."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.lease = cluster.client.call(cluster.hosts[0], "lease/grant", {"TTL": 600})["ID"]
        self.revision = 0  # The newest that was acknowledged after the cut.
        self.watched: dict[Host, float] = {}  # The revision of the old watch; infinite once ended.
        self.outcomes = {host: Outcome() for host in cluster.hosts}
        self.large_through = 0
        self.is_over = threading.Event()
        self.begun = time.monotonic()

    def write(self, host: Host) -> None:
        is_large = self.large_through in (0, host.number)
        answer = call(host, "kv/put", {"key": KEY, "value": VALUE if is_large else ""})
        self.revision = max(self.revision, int(answer["header"]["revision"]))

    def renew(self, host: Host) -> None:
        if "TTL" not in call(host, "lease/keepalive", {"ID": self.lease})["result"]:
            raise NoAnswer("the lease has ended")

    def watch(self, host: Host) -> None:
        if self.revision == 0:
            raise NoAnswer("there is no event yet")
        with closing(open_watch(host, self.revision, CALL_TIMEOUT_S)) as response:
            if not any(b'"events"' in line for line in response):
                raise NoAnswer("the watch has ended")

    def follow(self, host: Host, response: http.client.HTTPResponse) -> None:
        with suppress(OSError, http.client.HTTPException):
            for line in response:
                for event in json.loads(line).get("result", {}).get("events", []):
                    self.watched[host] = int(event["kv"]["mod_revision"])
        self.watched[host] = float("inf")

    def repeat(self, host: Host, kind: str, probe: Callable[[Host], None]) -> None:
        works_from = self.outcomes[host].works_from
        works_from[kind] = None
        while not self.is_over.wait(PAUSE_S):
            try:
                probe(host)
            except (NoAnswer, OSError, http.client.HTTPException):
                works_from[kind] = None
            else:
                works_from[kind] = works_from[kind] or time.monotonic() - self.begun

    def read_readiness(self, host: Host) -> None:
        outcome = self.outcomes[host]
        with suppress(NoAnswer):  # A member of Go that is behind does not answer.
            outcome.is_ready = request(connect(host), "/readyz")[0] == 200
        outcome.has_silent_watch = self.watched.get(host, 0) < self.revision

    def run(self, fault: Fault, wait: Callable[[], object]) -> list[Outcome]:
        """Cuts the links, probes until `wait` returns, and gives the outcome of each member."""
        hosts = self.cluster.hosts
        for host in hosts:
            arguments = (host, open_watch(host, 0, 600))
            threading.Thread(target=self.follow, args=arguments, daemon=True).start()
        self.large_through = fault.large_through
        fault.apply(self.cluster.network)
        self.begun = time.monotonic()
        kinds = {"writes": self.write, "renewals": self.renew, "watches": self.watch}
        with ThreadPoolExecutor(len(hosts) * len(kinds)) as pool:
            jobs = [pool.submit(self.repeat, host, *kind) for host in hosts for kind in kinds.items()]
            try:
                wait()
            finally:
                self.is_over.set()
        for job in jobs:
            job.result()
        time.sleep(CALL_TIMEOUT_S)  # The old watches get the last events.
        with ThreadPoolExecutor(len(hosts)) as pool:
            list(pool.map(self.read_readiness, hosts))
        return list(self.outcomes.values())


def prepare(cluster: Cluster) -> Probes:
    """By then each member has probed the others, and keeps a connection to each."""
    cluster.make_leader(cluster.hosts[0])
    time.sleep(5)
    return Probes(cluster)


def cut_and_probe(cluster: Cluster, fault: Fault, *, serving: int) -> list[Outcome]:
    """Waits until so many members serve."""
    probes = prepare(cluster)

    def enough_serve() -> bool:
        return sum(outcome.works() for outcome in probes.outcomes.values()) >= serving

    def wait() -> None:
        time.sleep(NOTICED_S)
        eventually(f"{serving} members serve", enough_serve, 30)
        time.sleep(NOTICED_S / 2)

    return probes.run(fault, wait)
