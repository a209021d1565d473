"""Members on loopback with TLS on both ports, and a client that writes all the while."""

from __future__ import annotations

import base64
import http.client
import json
import os
import signal
import ssl
import subprocess
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

Json = dict[str, Any]
TIMEOUT_S = 60


class NoAnswer(Exception):
    pass


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def eventually(what: str, condition: Callable[[], object]) -> None:
    end = time.monotonic() + TIMEOUT_S
    reason = ""
    while time.monotonic() < end:
        try:
            if condition():
                return
        except NoAnswer as error:
            reason = f" ({error})"
        time.sleep(0.1)
    raise AssertionError(f"timed out: {what}{reason}")


def peer_url(number: int) -> str:
    return f"https://127.0.0.1:{23800 + number}"


class Member:
    def __init__(self, cluster: Cluster, number: int, program: Path, flags: list[str]) -> None:
        self.cluster, self.number, self.program, self.flags = cluster, number, program, flags
        self.folder = cluster.work / f"m{number}"
        self.log = cluster.work / f"m{number}.log"
        self.db = self.folder / "member/snap/db"
        self.process: subprocess.Popen[bytes] | None = None

    def start(self, *more_flags: str) -> None:
        client, peer = f"https://127.0.0.1:{23790 + self.number}", peer_url(self.number)
        certificate, key = self.cluster.work / "tls.crt", self.cluster.work / "tls.key"
        flags = f"""--name m{self.number} --data-dir {self.folder}
            --listen-client-urls {client} --advertise-client-urls {client}
            --listen-peer-urls {peer} --initial-advertise-peer-urls {peer}
            --listen-metrics-urls http://127.0.0.1:{23810 + self.number}
            --initial-cluster {self.cluster.founders} --cert-file {certificate} --key-file {key}
            --peer-cert-file {certificate} --peer-key-file {key} --peer-client-cert-auth
            --peer-trusted-ca-file {certificate} --heartbeat-interval 50 --election-timeout 500
            --snapshot-count 50 --snapshot-catchup-entries 20 --bcrypt-cost 4""".split()
        with self.log.open("ab") as log:
            command = [str(self.program), *flags, *self.flags, *more_flags]
            self.process = subprocess.Popen(command, stdout=log, stderr=log)

    def stop(self, how: signal.Signals = signal.SIGKILL) -> None:
        if self.process:
            self.process.send_signal(how)
            self.process.wait(TIMEOUT_S)

    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def exits_with(self, text: str) -> None:
        eventually(f"m{self.number} exits", lambda: not self.is_running())
        assert self.process and self.process.returncode == 1, self.process
        assert text in self.log.read_text().splitlines()[-1], f"the last line lacks {text!r}"

    def count_lines(self, text: str) -> int:
        return self.log.read_text(errors="replace").count(text)

    def monitor_page(self, path: str) -> tuple[int, str]:
        connection = http.client.HTTPConnection("127.0.0.1", 23810 + self.number, timeout=20)
        return self.request(connection, "GET", path)

    def call(self, path: str, body: Json | None = None, done: str = "") -> Json:
        """Repeats the request, since a busy disk costs answers and leaders.

        The error `done` shows that an earlier attempt has taken effect.
        """
        answers: list[Json] = []

        def is_answered() -> bool:
            try:
                answers.append(self.call_once(path, body))
            except NoAnswer as error:
                if not done or done not in str(error):
                    raise
                answers.append({})
            return True

        eventually(f"m{self.number} answers {path}", is_answered)
        return answers[0]

    def call_once(self, path: str, body: Json | None = None) -> Json:
        token = self.post("auth/authenticate", self.cluster.root) if self.cluster.root else {}
        return self.post(path, body or {}, token.get("token", ""))

    def post(self, path: str, body: Json, token: str = "") -> Json:
        connection = http.client.HTTPSConnection(
            "127.0.0.1", 23790 + self.number, timeout=2, context=self.cluster.tls
        )
        status, text = self.request(connection, "POST", "/v3/" + path, json.dumps(body), token)
        if status != 200:
            raise NoAnswer(text)
        answer: Json = json.loads(text)
        return answer

    @staticmethod
    def request(
        connection: http.client.HTTPConnection, method: str, path: str, body: str = "", token: str = ""
    ) -> tuple[int, str]:
        try:
            connection.request(method, path, body, {"Authorization": token} if token else {})
            response = connection.getresponse()
            return response.status, response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            raise NoAnswer(repr(error)) from error
        finally:
            connection.close()

    def id(self) -> str:
        return str(self.call("maintenance/status")["header"]["member_id"])

    def keys(self) -> dict[str, str]:
        answer = self.call("kv/range", {"key": "AA==", "range_end": "AA=="})
        return {kv["key"]: kv["value"] for kv in answer.get("kvs", [])}


class Cluster:
    def __init__(self, work: Path, founders: int) -> None:
        self.work = work
        self.founders = ",".join(f"m{n}={peer_url(n)}" for n in range(1, founders + 1))
        self.members: list[Member] = []
        self.root: Json = {}
        self.acknowledged: dict[str, str] = {}
        self.is_writing = threading.Event()
        request = f"""openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes
            -subj /O=test -addext subjectAltName=IP:127.0.0.1
            -keyout {work}/tls.key -out {work}/tls.crt"""
        subprocess.run(request.split(), check=True, capture_output=True)
        self.tls = ssl.create_default_context(cafile=work / "tls.crt")
        threading.Thread(target=self.keep_writing, daemon=True).start()

    def add(self, program: Path, *flags: str) -> Member:
        self.members.append(Member(self, len(self.members) + 1, program, list(flags)))
        self.members[-1].start()
        return self.members[-1]

    def running(self) -> list[Member]:
        return [member for member in self.members if member.is_running()]

    def enable_users(self) -> None:
        root = {"name": "root", "password": "secret"}
        first = self.members[0]
        first.call("auth/user/add", root, done="already exists")
        first.call("auth/role/add", {"name": "root"}, done="already exists")
        first.call("auth/user/grant", {"user": "root", "role": "root"})
        first.call("auth/enable", done="user name is empty")
        self.root = root

    def write(self, member: Member, call: Callable[[Member, str, Json], Json] = Member.call) -> None:
        key = encoded("key-" + os.urandom(8).hex())
        value = encoded("value-" + os.urandom(100).hex())
        call(member, "kv/put", {"key": key, "value": value})
        self.acknowledged[key] = value

    def keep_writing(self) -> None:
        while self.is_writing.wait():
            for member in self.running():
                try:
                    self.write(member, Member.call_once)
                except NoAnswer:
                    pass
                time.sleep(0.03)

    def wait_for_voters(self, count: int) -> None:
        """The first `count` members are the voters, have every acknowledged write, and one hash."""
        members = self.members[:count]

        def is_whole() -> bool:
            ids = {member.id() for member in members}
            listed = members[0].call("cluster/member/list", {"linearizable": True})["members"]
            if ids != {one["ID"] for one in listed} or any("isLearner" in one for one in listed):
                return False
            acknowledged = dict(self.acknowledged)
            revision = members[0].call("kv/range", {"key": "eA=="})["header"]["revision"]
            for member in members:
                assert acknowledged.items() <= member.keys().items(), f"m{member.number} lost data"
            hashes = {m.call("maintenance/hashkv", {"revision": revision})["hash"] for m in members}
            assert len(hashes) == 1, "the members differ"
            return True

        eventually(f"{count} voters", is_whole)

    def make_leader(self, wanted: Member) -> None:
        def leads() -> bool:
            leader, target = wanted.call("maintenance/status").get("leader"), wanted.id()
            for member in self.running():
                if leader != target and member.id() == leader:
                    member.call_once("maintenance/transfer-leadership", {"targetID": target})
            return leader == target

        eventually(f"m{wanted.number} leads", leads)
