"""Storages for a witness or an archive, and what the members say about a witness."""

from __future__ import annotations

import json
import signal
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from harness.cluster import GO_ETCD
from harness.host import Host
from harness.metrics import metrics_of
from harness.system import eventually

VERSITYGW = GO_ETCD.with_name("versitygw")
ROUTER, S3_PORT = "10.0.1.1", 9000  # Every host reaches this address, also during a partition.
BUCKET_URL = f"s3://witness/pair?endpoint=http://{ROUTER}:{S3_PORT}"
KEYS = {"AWS_ACCESS_KEY_ID": "access-key", "AWS_SECRET_ACCESS_KEY": "secret-key"}


class Directory:
    def __init__(self, folder: Path) -> None:
        self.folder, self.location = folder, str(folder)
        folder.mkdir(parents=True)

    def stop(self) -> None:
        self.folder.rename(self.folder.with_suffix(".away"))

    def resume(self) -> None:
        self.folder.with_suffix(".away").rename(self.folder)

    def tickets(self) -> list[Path]:
        return sorted(self.folder.iterdir())

    def lacks(self, name: str) -> bool:
        return all(ticket.stem != name for ticket in self.tickets())

    def empty(self) -> None:
        for ticket in self.tickets():
            ticket.unlink(missing_ok=True)

    def close(self) -> None:
        pass


class Bucket(Directory):
    """A real S3 server on the router. It ends with the namespaces of the harness, or at close()."""

    def __init__(self, root: Path) -> None:
        super().__init__(root / "objects/witness/pair")
        self.location = BUCKET_URL
        (root / "metadata").mkdir()
        access, secret = KEYS.values()
        flags = ["--quiet", f"--port=:{S3_PORT}", f"--access={access}", f"--secret={secret}"]
        self.arguments = [*flags, "posix", f"--sidecar={root}/metadata", f"{root}/objects"]
        self.start()

    def start(self) -> None:
        self.process = subprocess.Popen(
            [VERSITYGW, *self.arguments], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
        )
        eventually("the S3 server listens", is_s3_port_open)

    @contextmanager
    def killed(self) -> Iterator[None]:
        self.close()
        yield
        self.start()

    def stop(self) -> None:
        self.process.send_signal(signal.SIGSTOP)

    def resume(self) -> None:
        self.process.send_signal(signal.SIGCONT)

    def tickets(self) -> list[Path]:
        with suppress(FileNotFoundError):  # The server removes an empty prefix.
            return super().tickets()
        return []

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


def is_s3_port_open() -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", S3_PORT)) == 0


def use_witness(host: Host, location: str) -> None:
    host.configure(WITNESS=location)
    use_s3(host)


def use_s3(host: Host) -> None:
    """The server and the host's commands get the keys of the S3 server."""
    host.variables |= KEYS
    host.wrapper = ["env", *(f"{k}={v}" for k, v in KEYS.items())]


def note_of(host: Host) -> dict[str, Any]:
    return dict(json.loads((host.disk.data / "member/witness").read_text()))


def witness_of(host: Host) -> tuple[str, str]:
    """The state and the reason, from the member's metrics."""
    raised = [series for series, value in metrics_of(host).items() if value == 1]

    def label(metric: str) -> str:
        prefix = f"etcdpp_witness_{metric}{{"
        return "".join(series.split('"')[1] for series in raised if series.startswith(prefix))

    return label("state"), label("problem")


def are_paired(*hosts: Host) -> bool:
    return all(witness_of(host)[0] == "paired" for host in hosts)
