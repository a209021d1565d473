"""The work of an operator and of the monitoring."""

from __future__ import annotations

import os
import random
import time
from contextlib import closing
from functools import partial

from harness.client import ROOT_USER, encoded
from harness.system import within

from robustness.soak.judges import check_hashes, check_is_running, stop_cleanly
from robustness.soak.site import Connection, Site, Violation, prefix

PAGES = ("/metrics", "/readyz", "/console/", "/debug/clients", "/debug/watches", "/debug/space")
INSPECTIONS = ("clients", "space", "requests --deleted", "requests --slow", "top --count 1")
DOWNTIME_S = 8
START_TIMEOUT_S = 300  # Enough for a sanitizer on a busy machine.


def scrape(site: Site) -> None:
    for host in site.members:
        with closing(Connection(site, host, ROOT_USER)) as connection:
            for page in PAGES:
                connection.fetch(page)


def inspect(site: Site) -> None:
    for command in INSPECTIONS:
        site.as_root(site.members, *command.split())
    site.as_root(site.members, "requests", "--follow", kill_after_s=2)


def ask_doctor(site: Site) -> None:
    site.as_root(site.members, "doctor", "--deep", "--interval=1s")


def save_snapshot(site: Site) -> None:
    """Also abandons one snapshot, which holds the db until its client leaves."""
    host = random.choice(site.members)
    site.as_root([host], "snapshot", "save", str(site.work / "snapshot.db"))
    with closing(Connection(site, host, ROOT_USER)) as connection:
        connection.send("/v3/maintenance/snapshot", {})
        time.sleep(2)


def defragment(site: Site) -> None:
    site.as_root([random.choice(site.members)], "defrag")


def flood(site: Site) -> None:
    """Writes that fair shares count as heavy. After a compaction, the db file can shrink."""
    with closing(Connection(site, random.choice(site.members))) as connection:
        for number in range(16):
            key, value = f"/app/flood/{number}", os.urandom(32 << 10).hex()
            connection.call("kv/put", {"key": encoded(key), "value": encoded(value)})
        connection.call("kv/deleterange", prefix("/app/flood/"))


def move_leader(site: Site) -> None:
    status = site.client.call_once(random.choice(site.members), "maintenance/status")
    site.as_root(site.members, "move-leader", f"{int(status['header']['member_id']):x}")


def restart(site: Site) -> None:
    host = site.members[-1]
    with site.restarting:
        if random.random() < 0.5:
            stop_cleanly(host)
        else:
            check_is_running(host)
            host.crash()
        time.sleep(DOWNTIME_S)
        host.start()
        read = partial(site.client.call_once, host, "kv/range", {"key": encoded("/")})
        if not within(START_TIMEOUT_S, read):
            raise Violation(f"{host.name} does not serve {START_TIMEOUT_S} s after its start")


# The pause after each chore, in seconds.
PAUSES_S = {
    scrape: 15.0,
    inspect: 45.0,
    ask_doctor: 60.0,
    save_snapshot: 50.0,
    defragment: 70.0,
    flood: 80.0,
    move_leader: 35.0,
    restart: 75.0,
    check_hashes: 30.0,
}
