"""The writes before a power cut, and what a member must have of them afterwards.

Each writer counts steps. A step is one transaction, which sets the writer's counter and one of its
keys. So the counter says which values the keys must have.
"""

from __future__ import annotations

import base64
import http.client
import json
import subprocess
import time
from typing import Any

WRITERS = 4
STEPS_IN_ROUND = 25  # Also the number of a writer's keys.
TIMEOUT_S = 120


class NoAnswer(Exception):
    """The member has not answered, or has answered with an error."""


def call(path: str, body: dict[str, Any]) -> Any:
    connection = http.client.HTTPConnection("127.0.0.1", 2379, timeout=TIMEOUT_S)
    try:
        connection.request("POST", f"/v3/{path}", json.dumps(body))
        response = connection.getresponse()
        answer = response.read()
    except (OSError, http.client.HTTPException) as error:
        raise NoAnswer(repr(error)) from error
    finally:
        connection.close()
    if response.status != 200:
        raise NoAnswer(answer.decode())
    return json.loads(answer)


def call_with_retries(server: subprocess.Popen[bytes], path: str, body: dict[str, Any]) -> Any:
    end = time.monotonic() + TIMEOUT_S
    while True:
        try:
            return call(path, body)
        except NoAnswer:
            if server.poll() is not None or time.monotonic() > end:
                raise
        time.sleep(0.1)


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def pairs(writer: int, step: int) -> dict[str, str]:
    """Rounds of large values alternate with rounds of small ones: the file grows and shrinks."""
    is_large = step // STEPS_IN_ROUND % 2 == 1
    size = 1000 + step * 7919 % 300_000 if is_large else 20 + step * 37 % 900
    return {
        f"counter/{writer}": str(step),
        f"key/{writer}/{step % STEPS_IN_ROUND}": f"{writer}:{step:07} " * (size // 10),
    }


def write(server: subprocess.Popen[bytes], writer: int, step: int) -> None:
    puts = [
        {"request_put": {"key": encoded(key), "value": encoded(value)}}
        for key, value in pairs(writer, step).items()
    ]
    call_with_retries(server, "kv/txn", {"success": puts})


def read_all(server: subprocess.Popen[bytes]) -> dict[str, str]:
    answer = call_with_retries(server, "kv/range", {"key": "AA==", "range_end": "AA=="})
    return {
        base64.b64decode(pair["key"]).decode(): base64.b64decode(pair["value"]).decode()
        for pair in answer.get("kvs", [])
    }


def faults(served: dict[str, str], acknowledged: dict[int, int]) -> list[str]:
    """`acknowledged` has the last acknowledged step of each writer."""
    found, expected = [], {}
    for writer in range(WRITERS):
        last = int(served.get(f"counter/{writer}", -1))
        if last < acknowledged.get(writer, -1):
            found.append(f"lost writes: writer {writer} is at {last}, not {acknowledged[writer]}")
        for step in range(last + 1)[-STEPS_IN_ROUND:]:
            expected.update(pairs(writer, step))
    wrong = [key for key in sorted({*served, *expected}) if served.get(key) != expected.get(key)]
    return [*found, f"wrong values: {wrong}"] if wrong else found
