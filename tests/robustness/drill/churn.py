"""Traffic beside the judged writes: overwrites, deletes, transactions, leases and compactions.

Its keys are negative numbers. All members must serve the same ones, but none is owed.
"""

from __future__ import annotations

import random
import threading
from contextlib import suppress

from harness.client import Client, Json, encoded
from harness.host import Host
from harness.system import NoAnswer

from robustness.drill.plan import pick

PAUSE_S = 0.5
KEPT_REVISIONS = 40  # The judges read all members at one recent revision.
REQUESTS = {"put": 2, "delete": 2, "txn": 2, "lease": 2, "compact": 1}


def send(client: Client, host: Host, chance: random.Random) -> None:
    key = {"key": encoded(str(-chance.randint(1, 9)))}
    put: Json = {**key, "value": encoded(chance.randbytes(20).hex())}
    kind = pick(chance, REQUESTS)
    if kind == "put":
        client.call_once(host, "kv/put", put)
    elif kind == "delete":
        client.call_once(host, "kv/deleterange", key)
    elif kind == "txn":
        is_absent = {**key, "target": "VERSION", "version": 0}
        branches = {"success": [{"request_put": put}], "failure": [{"request_delete_range": key}]}
        client.call_once(host, "kv/txn", {"compare": [is_absent], **branches})
    elif kind == "lease":
        lease = client.call_once(host, "lease/grant", {"TTL": chance.choice((2, 5, 600))})["ID"]
        client.call_once(host, "kv/put", {**put, "lease": lease})
    else:
        revision = int(client.call_once(host, "kv/range", key)["header"]["revision"])
        if revision > KEPT_REVISIONS:
            client.call_once(host, "kv/compaction", {"revision": revision - KEPT_REVISIONS})


def keep_churning(client: Client, host: Host) -> None:
    """Sends requests to the host from a thread, until the client is closed."""

    def loop() -> None:
        chance = random.Random(host.number)
        while not client.is_closed.wait(PAUSE_S):
            with suppress(NoAnswer):
                send(client, host, chance)

    client.writers.append(threading.Thread(target=loop, daemon=True))
    client.writers[-1].start()
