"""Stands in for kubelet, scheduler, storage and DNS. It runs the first container of each pod."""

from __future__ import annotations

import base64
import contextlib
import itertools
import threading
import time
import urllib.request
from pathlib import Path

import yaml  # type: ignore[import-untyped]
from container import Container, Json, expand, write_hosts
from harness.control_plane import ControlPlane

START_SECONDS = 3  # This is about what volumes and a sandbox take.
RESTART_SECONDS = 10
SYNC_SECONDS = 10  # A real kubelet updates mounted Secrets about once a minute.


class Kubelet:
    def __init__(self, api: ControlPlane, images: dict[str, Path]) -> None:
        """`images` has the programs for parts of image names. The first match counts."""
        self.api = api
        self.images = images
        self.pods: dict[str, Pod] = {}  # The keys are uids.
        self.lagging_names: set[str] = set()  # DNS does not learn their new addresses.
        self._numbers = itertools.count(1)
        self._names: dict[str, str] = {}
        self._lock = threading.Lock()
        Path("resolv.conf").write_text("nameserver 127.0.0.1\n")
        Path("exec").mkdir()
        write_hosts({})
        threading.Thread(target=self._follow_pods, daemon=True).start()

    def _follow_pods(self) -> None:
        while True:
            for found in self.api.call("GET", "api/v1/pods").get("items", []):
                uid = found["metadata"]["uid"]
                if uid not in self.pods:
                    self.pods[uid] = Pod(self, found)
                    threading.Thread(target=self.pods[uid].run, daemon=True).start()
                if "deletionTimestamp" in found["metadata"]:
                    self.pods[uid].is_deleted.set()
            time.sleep(1)

    def follow_manifest(self, manifest: Path) -> None:
        """Runs a static pod with hostPath volumes, and restarts it when its file changes."""
        running, container = "", None
        while True:
            text = manifest.read_text() if manifest.exists() else ""
            if text != running and container:
                container.stop(30)
            if text != running and text:
                spec = yaml.safe_load(text)["spec"]
                container = self.make_container(spec)
                for volume in spec["volumes"]:
                    container.mount_volume(volume["name"], Path(volume["hostPath"]["path"]))
                container.start(self.api.logs / "static-pod.log")
            running = text
            time.sleep(1)

    def make_container(self, spec: Json) -> Container:
        image = spec["containers"][0]["image"]
        programs = next(folder for part, folder in self.images.items() if part in image)
        return Container(spec, next(self._numbers), programs)

    def set_name(self, name: str, address: str | None) -> None:
        with self._lock:
            self._names.pop(name, None)
            if address and name not in self.lagging_names:
                self._names[name] = address
            write_hosts(self._names)

    def pods_in(self, namespace: str) -> list[Pod]:
        pods = list(self.pods.values())
        return [pod for pod in pods if pod.namespace == namespace and not pod.is_deleted.is_set()]

    def claim_folder(self, namespace: str, claim: str) -> Path | None:
        path = f"api/v1/namespaces/{namespace}/persistentvolumeclaims/{claim}"
        metadata = self.api.call("GET", path).get("metadata")
        if not metadata or "deletionTimestamp" in metadata:
            return None
        folder = Path("volumes", metadata["uid"]).resolve()
        folder.mkdir(parents=True, exist_ok=True)
        return folder


class Pod:
    def __init__(self, kubelet: Kubelet, pod: Json) -> None:
        self.kubelet, self.api, self.spec = kubelet, kubelet.api, pod["spec"]
        self.name, self.namespace, self.uid = (
            pod["metadata"][key] for key in ("name", "namespace", "uid")
        )
        self.host = f"{self.name}.{self.spec['subdomain']}.{self.namespace}.svc"
        self.path = f"api/v1/namespaces/{self.namespace}/pods/{self.name}"
        self.log = self.api.logs / f"{self.namespace}.{self.name}.log"
        self.container = kubelet.make_container(self.spec)
        self.is_deleted = threading.Event()
        self.is_ready = False
        self.has_lost_node = False

    def run(self) -> None:
        binding = {"metadata": {"name": self.name}, "target": {"kind": "Node", "name": "node"}}
        self.api.call("POST", f"{self.path}/binding", binding)
        for volume in self.spec["volumes"]:
            self._mount(volume)
        self.is_deleted.wait(START_SECONDS)
        self.kubelet.set_name(self.host, self.container.address)
        while not self.is_deleted.is_set():
            if not self.has_lost_node:
                self._run_container()
            self.is_deleted.wait(RESTART_SECONDS)
        self.container.stop(self.spec["terminationGracePeriodSeconds"])
        self.container.unplug()
        self.kubelet.set_name(self.host, None)
        options = {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}}
        self.api.call("DELETE", self.path, options)

    def lose_node(self) -> None:
        """Kills the process, and does not start it again."""
        self.has_lost_node = True
        if self.container.process:
            self.container.process.kill()

    def answers(self, probe_name: str) -> bool:
        probe = self.container.spec.get(probe_name)
        if not probe:
            return True
        ports = {port["name"]: port["containerPort"] for port in self.container.spec["ports"]}
        get = probe["httpGet"]
        url = f"http://{self.container.address}:{ports[get['port']]}{get['path']}"
        try:
            urllib.request.urlopen(url, timeout=probe["timeoutSeconds"]).close()
        except OSError:
            return False
        return True

    def _own_folder(self, volume: Json) -> Path:
        folder = Path("volumes", f"{self.uid}-{volume['name']}").resolve()
        folder.mkdir(parents=True, exist_ok=True)
        return folder

    def _mount(self, volume: Json) -> None:
        claim = volume.get("persistentVolumeClaim", {}).get("claimName")
        folder = None if claim else self._own_folder(volume)
        while not folder:
            folder = self.kubelet.claim_folder(self.namespace, claim)
            if not folder and self.is_deleted.wait(1):
                return
        self.container.mount_volume(volume["name"], folder)

    def _secret(self, name: str) -> dict[str, bytes]:
        data = self.api.call("GET", f"api/v1/namespaces/{self.namespace}/secrets/{name}")["data"]
        return {key: base64.b64decode(value) for key, value in data.items()}

    def _update_secrets(self) -> None:
        for volume in self.spec["volumes"]:
            if "secret" not in volume:
                continue
            folder, data = self._own_folder(volume), self._secret(volume["secret"]["secretName"])
            for old in folder.iterdir():
                if old.name not in data:
                    old.unlink()
            for key, value in data.items():
                (folder / ".new").write_bytes(value)
                (folder / ".new").replace(folder / key)

    def _read_variables(self) -> None:
        variables = self.container.variables
        for variable in self.container.spec.get("env", []):
            source = variable.get("valueFrom", {})
            if key_ref := source.get("secretKeyRef"):
                text = self._secret(key_ref["name"])[key_ref["key"]].decode()
            else:
                text = self.name if source else expand(variable.get("value", ""), variables)
            variables[variable["name"]] = text

    def _run_container(self) -> None:
        """Returns when the process has exited, or the pod is deleted."""
        self._update_secrets()
        self._read_variables()
        self.container.write_exec_script(Path("exec", f"{self.namespace}.{self.name}"))
        self.container.start(self.log)
        misses = 0
        for seconds in itertools.count(1):
            if self.is_deleted.wait(1) or not self.container.is_running():
                break
            if seconds % SYNC_SECONDS == 0:
                with contextlib.suppress(KeyError):  # An uninstall has deleted the Secret.
                    self._update_secrets()
            misses = 0 if self.answers("readinessProbe") else misses + 1
            self._report(is_ready=misses == 0 or (self.is_ready and misses < 3))
        self._report(is_ready=False)

    def _report(self, *, is_ready: bool) -> None:
        if is_ready == self.is_ready:
            return
        self.is_ready = is_ready
        now = time.strftime("%FT%TZ", time.gmtime())
        condition = {"type": "Ready", "status": str(is_ready), "lastTransitionTime": now}
        status = {"phase": "Running", "conditions": [condition]}
        self.api.call("PATCH", f"{self.path}/status", {"status": status})
