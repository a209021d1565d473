"""Draws the objects of a seed and its accident, and says which objects the rules bring back."""

from __future__ import annotations

import random
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from harness.control_plane import Json


@dataclass(frozen=True)
class Resource:
    kind: str
    version: str
    plural: str
    is_namespaced: bool = True

    @property
    def api(self) -> str:
        return f"api{'s' * ('/' in self.version)}/{self.version}"

    @property
    def prefix(self) -> str:
        group = "example.org/" * self.version.startswith("example.org")
        return f"/registry/{group}{self.plural}/"


TENANT = Resource("Tenant", "example.org/v1", "tenants", is_namespaced=False)
WIDGET = Resource("Widget", "example.org/v1", "widgets")
NAMESPACE = Resource("Namespace", "v1", "namespaces", is_namespaced=False)
VOLUME = Resource("PersistentVolume", "v1", "persistentvolumes", is_namespaced=False)
CLAIM = Resource("PersistentVolumeClaim", "v1", "persistentvolumeclaims")
DEPLOYMENT = Resource("Deployment", "apps/v1", "deployments")
REPLICA_SET = Resource("ReplicaSet", "apps/v1", "replicasets")
POD = Resource("Pod", "v1", "pods")
SECRET = Resource("Secret", "v1", "secrets")
CONFIG_MAP = Resource("ConfigMap", "v1", "configmaps")
RESOURCES = (
    *(TENANT, WIDGET, NAMESPACE, VOLUME, CLAIM),
    *(DEPLOYMENT, REPLICA_SET, POD, SECRET, CONFIG_MAP),
)
STORAGE = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
CONTAINERS = {"containers": [{"name": "main", "image": "none"}]}


@dataclass(eq=False)
class Item:
    resource: Resource
    name: str
    namespace: str = ""
    owners: list[Item] = field(default_factory=list)
    spec: Json = field(default_factory=dict)
    uid: str = ""

    @property
    def collection(self) -> str:
        within = f"namespaces/{self.namespace}/" if self.namespace else ""
        return f"{self.resource.api}/{within}{self.resource.plural}"

    @property
    def path(self) -> str:
        return f"{self.collection}/{self.name}"

    @property
    def key(self) -> str:
        return self.resource.prefix + "/".join(filter(None, (self.namespace, self.name)))

    def body(self) -> Json:
        references = [
            {"apiVersion": one.resource.version, "kind": one.resource.kind}
            | {"name": one.name, "uid": one.uid}
            for one in self.owners
        ]
        body = {"apiVersion": self.resource.version, "kind": self.resource.kind}
        metadata = {"name": self.name, "ownerReferences": references}
        return body | {"metadata": metadata} | ({"spec": self.spec} if self.spec else {})


def volume_of(claim: Item, disks: Path, policy: str) -> Item:
    name = f"{claim.namespace}-{claim.name}"
    spec = STORAGE | {
        "capacity": {"storage": "1Mi"},
        "hostPath": {"path": str(disks / name)},
        "claimRef": {"namespace": claim.namespace, "name": claim.name},
        "persistentVolumeReclaimPolicy": policy,
    }
    return Item(VOLUME, name, spec=spec)


def claim_in(namespace: str, name: str, owners: list[Item]) -> Item:
    spec = STORAGE | {"resources": {"requests": {"storage": "1Mi"}}}
    return Item(CLAIM, name, namespace, owners, spec | {"volumeName": f"{namespace}-{name}"})


class Graph:
    """All names outside of namespaces begin with `prefix`, so that seeds can share a cluster."""

    def __init__(self, seed: int, disks: Path) -> None:
        self.seed, self.prefix = seed, f"s{seed}-"
        self.random = random.Random(seed)
        self.items: list[Item] = []  # Owners come first.
        for number in range(self.random.randint(0, 2)):
            self.items.append(Item(TENANT, f"{self.prefix}t{number}", owners=self.draw_owners("")))
        for number in range(self.random.randint(1, 2)):
            self.fill(f"{self.prefix}n{number}", disks)
        victims = [one for one in self.items if one.resource not in (VOLUME, POD)]
        self.victims = self.random.sample(victims, min(len(victims), self.random.randint(1, 3)))
        self.accident = self.random.choice(["api", "api", "api", "keys", "prefix"])
        self.recreates = self.random.random() < 0.3
        self.uses_namespace_flag = self.random.random() < 0.4

    def of(self, resource: Resource) -> list[Item]:
        return [one for one in self.items if one.resource == resource]

    def draw_owners(self, namespace: str) -> list[Item]:
        kinds = (TENANT, WIDGET, DEPLOYMENT, SECRET)
        near = [one for kind in kinds for one in self.of(kind) if one.namespace in ("", namespace)]
        return self.random.sample(near, min(len(near), self.random.choice([0, 1, 1, 1, 2])))

    def fill(self, namespace: str, disks: Path) -> None:
        self.items.append(Item(NAMESPACE, namespace, owners=self.draw_owners("")))
        labels = {"app": "web"}
        pods = {"metadata": {"labels": labels}, "spec": CONTAINERS}
        deployment = {"replicas": 2, "selector": {"matchLabels": labels}, "template": pods}
        kinds = self.random.choices([WIDGET, WIDGET, SECRET, CONFIG_MAP], k=3) + [DEPLOYMENT]
        for number, kind in enumerate(self.random.sample(kinds, len(kinds))):
            spec = deployment if kind == DEPLOYMENT else {}
            self.items.append(Item(kind, f"o{number}", namespace, self.draw_owners(namespace), spec))
        for number in range(self.random.randint(1, 3)):
            claim = claim_in(namespace, f"c{number}", self.draw_owners(namespace))
            policy = self.random.choice(["Delete", "Delete", "Retain"])
            self.items += [claim, volume_of(claim, disks, policy)]
            if self.random.random() < 0.5:  # This pod keeps a deleted claim terminating.
                uses = [{"name": "data", "persistentVolumeClaim": {"claimName": claim.name}}]
                spec = CONTAINERS | {"nodeName": "node", "volumes": uses}
                self.items.append(Item(POD, f"user-{claim.name}", namespace, spec=spec))

    def allowed(self, live: dict[str, str], is_selected: Callable[[Item], bool]) -> list[Item]:
        """The missing objects that must come back. `live` has the UIDs by key."""
        back: list[Item] = []
        for item in self.items:
            has_owners = all(live.get(one.key) == one.uid or one in back for one in item.owners)
            around = NAMESPACE.prefix + item.namespace
            has_namespace = not item.namespace or around in {*live, *(one.key for one in back)}
            if item.key not in live and is_selected(item) and has_owners and has_namespace:
                back.append(item)
        return back
