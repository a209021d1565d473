"""Mocks of S3 storages that are not fit for a witness. They check no signature."""

from __future__ import annotations

import hashlib
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness.witness import S3_PORT

# Each fault, and the reason that a member gives for its refusal.
FAULTS = {
    "ignores the condition": "ignores the condition",
    "lets a missing object pass": "of a missing object",
    "checks without a lock": "have both succeeded",
    "has a replica that lags": "read different winners",
    "rejects the condition": "has no conditional writes",
}
LAG_S = 0.5


def etag(content: bytes) -> str:
    return f'"{hashlib.sha256(content).hexdigest()[:32]}"'


class Server(ThreadingHTTPServer):
    def __init__(self, fault: str) -> None:
        super().__init__(("", S3_PORT), Handler)
        self.fault, self.lock = fault, threading.Lock()
        self.objects: dict[str, bytes] = {}
        self.replaced: dict[str, tuple[bytes, str, float]] = {}  # The content, by whom, and when.


class Handler(BaseHTTPRequestHandler):
    server: Server

    def respond(self, status: int, content: bytes = b"", code: str = "") -> None:
        body = f"<Error><Code>{code}</Code></Error>".encode() if code else content
        self.send_response(status)
        self.send_header("ETag", etag(content))
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        content = self.server.objects.get(self.path)
        old, writer, when = self.server.replaced.get(self.path, (b"", "", 0.0))
        is_recent = time.monotonic() - when < LAG_S and writer != self.client_address[0]
        if content is None:
            self.respond(404, code="NoSuchKey")
        else:
            self.respond(200, old if is_recent and "lags" in self.server.fault else content)

    def do_PUT(self) -> None:
        content, fault = self.rfile.read(int(self.headers["Content-Length"])), self.server.fault
        condition = None if "ignores" in fault else self.headers["If-Match"]
        with nullcontext() if "lock" in fault else self.server.lock:
            present = self.server.objects.get(self.path)
            if condition and "rejects" in fault:
                self.respond(501, code="NotImplemented")
            elif condition and present is None and "missing" not in fault:
                self.respond(404, code="NoSuchKey")
            elif condition and present is not None and condition != etag(present):
                self.respond(412, code="PreconditionFailed")
            else:
                time.sleep(0.02)
                self.store(content, present)

    def store(self, content: bytes, present: bytes | None) -> None:
        if present is not None:
            self.server.replaced[self.path] = (present, self.client_address[0], time.monotonic())
        self.server.objects[self.path] = content
        self.respond(200)

    def do_DELETE(self) -> None:
        self.server.objects.pop(self.path, None)
        self.respond(204)

    def log_message(self, *_: object) -> None:
        pass


@contextmanager
def faulty_s3(fault: str) -> Iterator[None]:
    with Server(fault) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield
        server.shutdown()
