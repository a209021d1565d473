"""Clients that connect, do one thing and leave, often in the middle of a call or a stream."""

from __future__ import annotations

import random
import socket
import time
from contextlib import closing

from harness.client import Json, encoded
from harness.network import CLIENT_PORT, address
from harness.system import NoAnswer

from robustness.soak.site import APP_USER, PROXY, Connection, Site, prefix

KEYS = "/app/keys/"
GRPC_COMMANDS = (
    f"get --prefix {KEYS}",
    f"get --prefix {KEYS}m1/1 --consistency=s --sort-by=MODIFY",
    f"watch --prefix {KEYS} --prev-kv",
    f"watch --prefix {KEYS}m2/1 --progress-notify",
    "put /app/visitor here",
    "lock /app/lock --ttl 3",
    "lock /app/short-lock --ttl 3 true",
    "elect /app/election visitor",
    "elect /app/election --listen",
)


def draw_stay_s() -> float:
    """A third of the visitors leaves within 50 ms, and the others stay for up to 3 s."""
    return random.uniform(0.001, random.choice((0.05, 3, 3)))


def connect(site: Site) -> closing[Connection]:
    return closing(Connection(site, random.choice(site.members)))


def run_and_kill_etcdctl(site: Site, endpoints: list[str]) -> None:
    words = ["--user={name}:{password}".format(**APP_USER), *random.choice(GRPC_COMMANDS).split()]
    site.tool("etcdctl", *endpoints, *words, kill_after_s=draw_stay_s())


def abandon_grpc(site: Site) -> None:
    run_and_kill_etcdctl(site, site.endpoints([random.choice(site.members)]))


def abandon_proxy(site: Site) -> None:
    """The proxy then cancels the calls on its connections to the members, which stay open."""
    run_and_kill_etcdctl(site, [f"--endpoints={PROXY}"])


def abandon_json(site: Site) -> None:
    """Never reads the answer."""
    with connect(site) as connection:
        revision = int(connection.call("kv/range", {"key": encoded(KEYS)})["header"]["revision"])
        history = {**prefix(KEYS), "start_revision": max(1, revision - 1000), "prev_kv": True}
        calls: dict[str, Json] = {
            "watch": {"create_request": history},
            "kv/range": prefix(KEYS),
            "kv/put": {"key": encoded("/app/visitor"), "value": encoded("gone")},
            "lock/lock": {"name": encoded("/app/lock"), "lease": grant(connection)},
        }
        path = random.choice(list(calls))
        connection.send(f"/v3/{path}", calls[path])
        time.sleep(draw_stay_s())


def abandon_handshake(site: Site) -> None:
    target = address(random.choice(site.members).number), CLIENT_PORT
    try:
        with socket.create_connection(target, timeout=5) as connection:
            connection.sendall(b"\x16\x03\x01")  # The first bytes of a TLS record.
            time.sleep(draw_stay_s())
    except OSError as error:
        raise NoAnswer(repr(error)) from error


def grant(connection: Connection) -> str:
    return str(connection.call("lease/grant", {"TTL": 3})["ID"])


def hold_lease(site: Site) -> None:
    """Renews a lease with a key for a while. Most leases then expire, and some are revoked."""
    with connect(site) as connection:
        lease = grant(connection)
        connection.call("kv/put", {"key": encoded(f"/app/leased/{lease}"), "lease": lease})
        connection.call("lease/keepalive", {"ID": lease})
        user = "--user={name}:{password}".format(**APP_USER)
        words = [*site.endpoints(site.members), user, "lease", "keep-alive", f"{int(lease):x}"]
        site.tool("etcdctl", *words, kill_after_s=draw_stay_s())
        connection.call("lease/timetolive", {"ID": lease, "keys": True})
        if random.random() < 0.3:
            connection.call("lease/revoke", {"ID": lease})


# The pause after each visit, in seconds.
PAUSES_S = {
    abandon_grpc: 0.3,
    abandon_proxy: 0.5,
    abandon_json: 0.5,
    abandon_handshake: 3.0,
    hold_lease: 0.5,
}
