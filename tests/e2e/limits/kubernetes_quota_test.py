"""A client floods a real API server with objects of a custom resource."""

from __future__ import annotations

import itertools
import shutil
from contextlib import closing
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.control_plane import STORE, ControlPlane, wait_for
from harness.system import run

pytestmark = pytest.mark.slow

WIDGETS = "apis/example.com/v1/namespaces/default/widgets"
PREFIX = "/registry/example.com/widgets/"
SCHEMA = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
DEFINITION = {
    "metadata": {"name": "widgets.example.com"},
    "spec": {
        "group": "example.com",
        "scope": "Namespaced",
        "names": {"plural": "widgets", "kind": "Widget"},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": SCHEMA}],
    },
}
VITAL = {
    "api/v1/namespaces/default/pods": {"spec": {"containers": [{"name": "c", "image": "i"}]}},
    "api/v1/nodes": {},
    "apis/coordination.k8s.io/v1/namespaces/default/leases": {},
}


class Flood:
    def __init__(self, plane: ControlPlane) -> None:
        self.plane, self.numbers, self.vital_errors = plane, itertools.count(), set[str]()
        plane.call("POST", "apis/apiextensions.k8s.io/v1/customresourcedefinitions", DEFINITION)
        wait_for("the custom resource", lambda: plane.call("GET", WIDGETS))

    def create(self, path: str, fields: dict[str, object]) -> str:
        """Returns the error."""
        made = self.plane.call("POST", path, {"metadata": {"name": f"n{next(self.numbers)}"}, **fields})
        return "" if made else self.plane.last_error

    def step(self) -> str:
        """Returns the error of a widget, and notes those of the objects that Kubernetes needs."""
        widget = {"apiVersion": "example.com/v1", "kind": "Widget", "data": "x" * 500_000}
        error = self.create(WIDGETS, dict(widget))
        self.vital_errors |= {self.create(path, dict(fields)) for path, fields in VITAL.items()}
        self.vital_errors.discard("")
        return error


@pytest.mark.parametrize("server", ["ours", "theirs"])
def test_keeps_kubernetes_writable_during_a_flood(
    cluster: Cluster,
    ours: Path,
    request: pytest.FixtureRequest,
    monkeypatch: pytest.MonkeyPatch,
    server: str,
) -> None:
    if not shutil.which("kube-apiserver"):
        pytest.skip("needs kube-apiserver")
    monkeypatch.chdir(cluster.work)
    etcdctl = (ours.with_name("etcdctl"), "--endpoints", STORE)
    flags = {
        "etcd_flags": "--quota-backend-bytes 40000000",
        "api_flags": "--disable-admission-plugins ServiceAccount --etcd-compaction-interval 5s",
    }
    programs = request.getfixturevalue(server).parent
    with closing(ControlPlane(programs, cluster.work, **flags)) as plane:
        flood = Flood(plane)
        if server == "ours":
            run(*etcdctl, "quota", "set", PREFIX, "15MB")
        errors = [flood.step() for _ in range(110)]
        if server == "theirs":
            assert any("database space exceeded" in error for error in flood.vital_errors)
            return
        assert errors.count("") == 30 and f'the prefix "{PREFIX}" is exceeded' in errors[-1]
        assert plane.call("DELETE", WIDGETS)
        wait_for("a compaction", lambda: flood.step() == "", 60)
        assert not flood.vital_errors
