"""Uses the JSON gateway, and reports as tests/compat/cmd/applications does.

Usage: python3 -m e2e.failover.json_applications NAME:PASSWORD URL    (the first may be empty)
"""

from __future__ import annotations

import http.client
import json
import sys
import threading
import time
from collections.abc import Callable, Iterator
from functools import partial

from harness.client import Json, encoded
from harness.system import NoAnswer


def emit(kind: str, program: str = "", error: str = "") -> None:
    line = {"kind": kind, "value": f"JSON {program}", "begun_s": time.time(), "took_s": 0}
    print(json.dumps(line | {"member": sys.argv[2], "error": error}) + "\n", end="", flush=True)


class Gateway:
    def __init__(self, login: str, url: str) -> None:
        self.address, self.fields = url.removeprefix("http://"), dict[str, str]()
        if login:
            user = dict(zip(("name", "password"), login.split(":"), strict=True))
            self.fields["Authorization"] = self.call("auth/authenticate", user)["token"]

    def stream(self, path: str, request: Json) -> Iterator[Json]:
        connection = http.client.HTTPConnection(self.address)
        try:
            connection.request("POST", f"/v3/{path}", json.dumps(request), self.fields)
            for line in connection.getresponse():
                response = json.loads(line)
                if "error" in response or "message" in response:
                    raise NoAnswer(response.get("message") or response["error"]["message"])
                yield response.get("result", response)
        except (OSError, http.client.HTTPException):
            pass
        raise NoAnswer("the connection is lost")

    def call(self, path: str, request: Json) -> Json:
        return next(self.stream(path, request))

    def watch(self, program: str) -> None:
        for response in self.stream("watch", {"create_request": {"key": encoded("watched")}}):
            if response.get("events"):
                return
            if response.get("canceled"):
                raise NoAnswer(response.get("cancel_reason", "canceled"))
            if response.get("created"):
                emit("open")
            else:
                emit("remark", program, "a response without events")


def start(program: str, body: Callable[[], object]) -> threading.Thread:
    def run() -> None:
        emit("begin", program)
        try:
            body()
            emit("end", program)
        except NoAnswer as error:
            emit("end", program, str(error))

    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    return thread


def main() -> None:
    gateway, key = Gateway(*sys.argv[1:]), {"key": encoded("json")}
    lease = {"ID": gateway.call("lease/grant", {"TTL": 3600})["ID"]}
    emit("connected")
    input()
    threads = [start("watch, open", partial(gateway.watch, "watch, open"))]
    input()
    threads.append(start("watch", partial(gateway.watch, "watch")))
    for path, request in (("kv/put", key), ("kv/range", key), ("lease/keepalive", lease)):
        threads.append(start(path, partial(gateway.call, path, request)))
    for thread in threads:
        thread.join()
    emit("idle")


if __name__ == "__main__":
    main()
