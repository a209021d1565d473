"""A control plane that several seeds share, and what the judges see of it."""

from __future__ import annotations

import base64
import itertools
import json
import os
import subprocess
from pathlib import Path

from harness.control_plane import STORE, ControlPlane, Json, wait_for

from robustness.objects import graph
from robustness.objects.graph import Item

CONTROLLERS = """garbage-collector namespace deployment replicaset persistentvolume-binder
    persistentvolumeclaim-protection persistentvolume-protection"""
# A high rate lets the controllers do as much harm as they can.
CONTROLLER_FLAGS = "--kube-api-qps 500 --kube-api-burst 500 --pvclaimbinder-sync-period 2s"


def encryption_flag(resources: list[str]) -> str:
    key = {"name": "one", "secret": base64.b64encode(bytes(32)).decode()}
    rule = {"resources": resources, "providers": [{"aescbc": {"keys": [key]}}]}
    config = {"apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration"}
    Path("encryption.json").write_text(json.dumps(config | {"resources": [rule]}))
    return "--encryption-provider-config encryption.json" if resources else ""


class Site:
    """It lives in the current directory, which must be below /tmp for Kubernetes to erase disks."""

    def __init__(self, programs: Path, encrypted: list[str]) -> None:
        self.programs, self.disks = programs, Path("disks").resolve()
        self.api = ControlPlane(
            programs,
            Path.cwd(),
            etcd_flags=f"--archive-to {Path('archive').resolve()}",
            api_flags=f"--disable-admission-plugins ServiceAccount {encryption_flag(encrypted)}",
        )
        self.controllers: subprocess.Popen[bytes] | None = None
        self.probes = itertools.count()
        for resource in (graph.TENANT, graph.WIDGET):
            self.define(resource)
        self.create(Item(graph.NAMESPACE, "probes"))
        self.start_controllers()

    def define(self, resource: graph.Resource) -> None:
        schema = {"openAPIV3Schema": {"type": "object"}}
        spec = {
            "group": "example.org",
            "names": {"kind": resource.kind, "plural": resource.plural},
            "scope": "Namespaced" if resource.is_namespaced else "Cluster",
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
        }
        body = {"metadata": {"name": f"{resource.plural}.example.org"}, "spec": spec}
        assert self.api.call("POST", "apis/apiextensions.k8s.io/v1/customresourcedefinitions", body)
        wait_for(resource.plural, lambda: self.api.call("GET", f"{resource.api}/{resource.plural}"))

    def start_controllers(self) -> None:
        if not self.controllers:
            self.controllers = self.api.start_controllers(CONTROLLERS, CONTROLLER_FLAGS)

    def stop_controllers(self) -> None:
        if self.controllers:
            self.controllers.terminate()
            self.controllers.wait()
        self.controllers = None

    def shell(self, line: str) -> subprocess.CompletedProcess[str]:
        variables = {"KUBECONFIG": "kubeconfig", "HOME": ".", "ETCDCTL_ENDPOINTS": STORE}
        done = subprocess.run(
            ["bash", "-c", line],
            env=variables | {"PATH": f"{self.programs}:{os.environ['PATH']}"},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=300,
            check=False,
        )
        with Path("commands.log").open("a") as log:
            log.write(f"$ {line}\n{done.stdout}")
        return done

    def run(self, line: str) -> str:
        done = self.shell(line)
        assert done.returncode == 0, f"{line}: {done.stdout}"
        return done.stdout

    def revision(self) -> int:
        return int(json.loads(self.run("etcdctl get none -w json"))["header"]["revision"])

    def create(self, item: Item) -> None:
        if item.resource == graph.VOLUME:
            (self.disks / item.name).mkdir(parents=True)
            (self.disks / item.name / "file").touch()
        created = self.api.call("POST", item.collection, item.body())
        assert created, f"cannot create {item.key}"
        item.uid = created["metadata"]["uid"]

    def objects(self) -> dict[str, tuple[Item, Json]]:
        """All objects of the drawn kinds, by their keys."""
        found = {}
        for resource in graph.RESOURCES:
            for one in self.api.call("GET", f"{resource.api}/{resource.plural}")["items"]:
                name, uid = one["metadata"]["name"], one["metadata"]["uid"]
                item = Item(resource, name, one["metadata"].get("namespace", ""), uid=uid)
                found[item.key] = (item, one)
        return found

    def intact_disks(self) -> set[str]:
        return {file.parent.name for file in self.disks.glob("*/file")}

    def probe(self) -> None:
        """Waits until the garbage collector and the volume controller have erased a new disk."""
        claim = graph.claim_in("probes", f"c{next(self.probes)}", [])
        volume = graph.volume_of(claim, self.disks, "Delete")
        self.create(volume)
        self.create(claim)
        wait_for("a bound claim", lambda: is_bound(self.api.call("GET", claim.path)))
        claim.owners = [Item(graph.POD, "none", uid="none")]
        assert self.api.call("PATCH", claim.path, {"metadata": claim.body()["metadata"]})
        wait_for("an erased disk", lambda: not self.api.call("GET", volume.path))

    def settle(self) -> None:
        """Waits until the controllers work, and have changed nothing for eight seconds."""
        self.probe()
        seen: list[object] = []

        def is_quiet() -> bool:
            versions = {key: one["metadata"]["uid"] for key, (_, one) in self.objects().items()}
            seen.append((versions, self.intact_disks()))
            return seen[-8:] == [seen[-1]] * 8

        wait_for("quiet controllers", is_quiet)


def is_bound(claim: Json) -> bool:
    return bool(claim.get("status", {}).get("phase") == "Bound")
