"""A real S3 server behind a relay that counts the requests.

The server's clock does not leap. So the relay signs each request again with the real time, and
gives each new object the leaping time, by which the archive's files expire.
"""

from __future__ import annotations

import hashlib
import hmac
import os
import re
import threading
import time
from contextlib import closing, suppress
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException, HTTPResponse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import unquote, urlsplit

from harness.witness import KEYS, S3_PORT, Bucket

from robustness.soak.year.clock import Clock

RELAY_PORT = 9001


class Storage(ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, root: Path, clock: Clock) -> None:
        super().__init__(("", RELAY_PORT), Relay)
        self.bucket, self.objects, self.clock = Bucket(root), root / "objects", clock
        self.location = self.bucket.location.replace(f":{S3_PORT}", f":{RELAY_PORT}")
        self.lock = threading.Lock()  # No listing may see an object before it has its time.
        self.requests = 0
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def forward(self, request: Relay, body: bytes) -> tuple[HTTPResponse, bytes]:
        with self.lock, closing(HTTPConnection("127.0.0.1", S3_PORT)) as server:
            with suppress(ConnectionError):  # A rejection does not wait for the body.
                server.request(request.command, request.path, body, headers_signed_now(request))
            response = server.getresponse()
            content = response.read()
            self.requests += 1
            if response.status == HTTPStatus.OK and request.command == "PUT":
                now = self.clock.now()
                os.utime(f"{self.objects}{unquote(urlsplit(request.path).path)}", (now, now))
            return response, content

    def files(self) -> list[Path]:
        with self.lock:
            return files_below(self.bucket.folder)

    def close(self) -> None:
        self.shutdown()
        self.server_close()
        self.bucket.close()


def headers_signed_now(request: Relay) -> dict[str, str]:
    """AWS Signature Version 4."""
    headers = {name.lower(): value for name, value in request.headers.items()}
    now = headers["x-amz-date"] = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    names = re.findall(r"SignedHeaders=([^,]+)", headers["authorization"])[0]
    path, _, query = request.path.partition("?")
    lines = [request.command, path, "&".join(sorted(query.split("&")))]
    lines += [f"{name}:{headers[name]}" for name in names.split(";")]
    lines += ["", names, headers["x-amz-content-sha256"]]
    digest = hashlib.sha256("\n".join(lines).encode()).hexdigest()
    access, secret = KEYS.values()
    scope, signature = f"{now[:8]}/us-east-1/s3/aws4_request", f"AWS4{secret}".encode()
    for text in [*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{digest}"]:
        signature = hmac.digest(signature, text.encode(), "sha256")
    fields = f"Credential={access}/{scope}, SignedHeaders={names}, Signature={signature.hex()}"
    return headers | {"authorization": f"AWS4-HMAC-SHA256 {fields}"}


def files_below(root: Path) -> list[Path]:
    return [Path(directory, name) for directory, _, names in os.walk(root) for name in names]


class Relay(BaseHTTPRequestHandler):
    server: Storage
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self) -> None:
        with suppress(ConnectionError, HTTPException):  # A leap times out the requests in flight.
            super().handle()

    def relay(self) -> None:
        size = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(size)
        if len(body) < size:
            raise ConnectionAbortedError
        response, content = self.server.forward(self, body)
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            if name.lower() not in ("content-length", "transfer-encoding", "connection"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_PUT = do_DELETE = relay
