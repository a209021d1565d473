"""A real API server and controller manager, in the current folder and network namespace."""

from __future__ import annotations

import json
import ssl
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

from harness.certificates import identity, make_certificate

SERVER = "https://127.0.0.1:6443"
STORE = "http://127.0.0.1:12379"

Json = dict[str, Any]


def wait_for(what: str, condition: Callable[[], object], seconds: int = 300) -> None:
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            raise AssertionError(f"timeout while waiting for {what}")
        time.sleep(1)


class ControlPlane:
    def __init__(
        self, programs: Path, logs: Path, *, etcd_flags: str = "", api_flags: str = ""
    ) -> None:
        self.logs = logs
        self.last_error = ""
        self.processes: list[subprocess.Popen[bytes]] = []
        make_certificate(identity("ca"), "/CN=ca")
        make_certificate(identity("api"), "/CN=api", "IP:127.0.0.1", ca=identity("ca"))
        self.trust = ssl.create_default_context(cafile="ca.crt")
        Path("tokens").write_text("admin,admin,1,system:masters\n")
        self._start(f"""{programs}/etcd --data-dir control --listen-client-urls {STORE}
            --advertise-client-urls {STORE} --listen-peer-urls http://127.0.0.1:12380 {etcd_flags}""")
        self.api_server = self._start_api_server(api_flags)
        self.write_kubeconfig(Path("kubeconfig"), "default")

    def restart_api_server(self, flags: str) -> None:
        self.api_server.kill()
        self.api_server.wait()
        self.api_server = self._start_api_server(flags)

    def _start_api_server(self, flags: str) -> subprocess.Popen[bytes]:
        server = self._start(f"""kube-apiserver --etcd-servers {STORE} --bind-address 127.0.0.1
            --advertise-address 127.0.0.1 --endpoint-reconciler-type none --token-auth-file tokens
            --tls-cert-file api.crt --tls-private-key-file api.key
            --service-cluster-ip-range 192.0.2.0/24 --service-account-key-file api.crt
            --service-account-signing-key-file api.key --service-account-issuer {SERVER}
            {flags}""")

        def serves() -> bool:
            assert server.poll() is None, f"the API server has exited; see {self.logs}"
            return bool(self.call("GET", "api/v1/namespaces/default"))

        wait_for("the API server", serves, 600)
        return server

    def start_controllers(self, names: str, flags: str) -> subprocess.Popen[bytes]:
        controllers = ",".join(f"{name}-controller" for name in names.split())
        return self._start(f"""kube-controller-manager --kubeconfig kubeconfig --secure-port 0
            --controllers {controllers} {flags}""")

    def close(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()

    def _start(self, command: str) -> subprocess.Popen[bytes]:
        """The process ends with close(), or with the pid namespace."""
        words = command.split()
        with (self.logs / f"{Path(words[0]).name}.log").open("a") as log:
            self.processes.append(subprocess.Popen(words, stdout=log, stderr=log))
        return self.processes[-1]

    @staticmethod
    def write_kubeconfig(path: Path, namespace: str) -> None:
        cluster = {"server": SERVER, "certificate-authority": str(Path("ca.crt").resolve())}
        context = {"cluster": "c", "user": "u", "namespace": namespace}
        config = {
            "clusters": [{"name": "c", "cluster": cluster}],
            "users": [{"name": "u", "user": {"token": "admin"}}],
            "contexts": [{"name": "c", "context": context}],
            "current-context": "c",
        }
        path.touch(0o600)
        path.write_text(json.dumps({"apiVersion": "v1", "kind": "Config", **config}))

    def call(self, method: str, path: str, body: Json | None = None) -> Json:
        """If the call fails, it returns an empty object, and `last_error` has the reason."""
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": "Bearer admin", "Content-Type": kind}
        data = json.dumps(body).encode() if body else None
        request = urllib.request.Request(f"{SERVER}/{path}", data, headers, method=method)
        try:
            with urllib.request.urlopen(request, context=self.trust, timeout=30) as response:
                return dict(json.load(response))
        except urllib.error.HTTPError as error:
            text = error.read().decode()
            self.last_error = json.loads(text)["message"] if text.startswith("{") else text
        except OSError as error:
            self.last_error = str(error)
        return {}
