"""A client that writes all the while, through any ready pod, as it would through the Service."""

from __future__ import annotations

import base64
import http.client
import itertools
import json
import random
import ssl
import threading
import time
from dataclasses import dataclass

from container import Json
from kubelet import Kubelet, Pod


@dataclass(frozen=True)
class Write:
    key: str
    revision: int
    acknowledged: float


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class Writer:
    """It uses the JSON gateway, with TLS and a password as soon as a pod asks for them."""

    def __init__(self, kubelet: Kubelet, namespace: str) -> None:
        self.kubelet, self.namespace = kubelet, namespace
        self.password = "change-me"
        self.writes: list[Write] = []
        self.is_paused = False
        self._token = ""
        self._tls = ssl.create_default_context(cafile="ca.crt")
        self._tls.check_hostname = False
        self._tls.load_cert_chain("writer.crt", "writer.key")
        threading.Thread(target=self._write, daemon=True).start()

    def _write(self) -> None:
        for number in itertools.count():
            time.sleep(0.1)
            if self.is_paused:
                continue
            key = f"w/{number}"
            answer = self.call("kv/put", {"key": encode(key), "value": encode(key)})
            if "header" in answer:
                self.writes.append(Write(key, int(answer["header"]["revision"]), time.time()))

    def post(self, pod: Pod, method: str, request: Json, token: str = "") -> Json:
        """Returns an empty object if there is no answer."""
        connection = http.client.HTTPConnection(pod.container.address, 2379, timeout=3)
        if "--client-cert-auth" in pod.container.spec["command"]:
            connection = http.client.HTTPSConnection(
                pod.container.address, 2379, timeout=3, context=self._tls
            )
        try:
            headers = {"Authorization": token} if token else {}
            connection.request("POST", f"/v3/{method}", json.dumps(request), headers)
            return dict(json.load(connection.getresponse()))
        except (OSError, ValueError, http.client.HTTPException):
            return {}
        finally:
            connection.close()

    def call(self, method: str, request: Json) -> Json:
        ready = [pod for pod in self.kubelet.pods_in(self.namespace) if pod.is_ready]
        if not ready:
            return {}
        pod = random.choice(ready)
        answer = self.post(pod, method, request, self._token)
        if any(word in answer.get("message", "") for word in ("user name", "token", "denied")):
            login = {"name": "root", "password": self.password}
            self._token = self.post(pod, "auth/authenticate", login).get("token", "")
            answer = self.post(pod, method, request, self._token)
        return answer

    def ask(self, method: str, request: Json) -> Json:
        """Retries until the call succeeds."""
        for _ in range(60):
            if "header" in (answer := self.call(method, request)):
                return answer
            time.sleep(1)
        raise AssertionError(f"{method} fails: {answer}")

    def lost_writes(self) -> list[Write]:
        """Also checks that each write got a higher revision than the one before."""
        writes = list(self.writes)
        for before, after in itertools.pairwise(writes):
            assert before.revision < after.revision, f"the revision went back: {before}, {after}"
        answer = self.ask("kv/range", {"key": encode("w/"), "range_end": encode("w0")})
        stored = {(kv["key"], kv["value"]) for kv in answer.get("kvs", [])}
        return [write for write in writes if (encode(write.key), encode(write.key)) not in stored]

    def forget(self, lost: list[Write]) -> None:
        for write in lost:
            self.writes.remove(write)

    def longest_gap(self, since: float) -> float:
        times = [write.acknowledged for write in self.writes if write.acknowledged > since]
        return max(b - a for a, b in itertools.pairwise([since, *times, time.time()]))
