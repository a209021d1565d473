"""The steps of "Move the events to their own cluster" in kubeadm.md, under a real API server."""

from __future__ import annotations

import shutil
from contextlib import closing
from pathlib import Path

import pytest
from harness.cluster import Cluster
from harness.control_plane import STORE, ControlPlane, Json
from harness.shell import Shell
from harness.system import run

EVENTS = "api/v1/namespaces/default/events"


def create_event(api: ControlPlane, name: str) -> None:
    event = {"metadata": {"name": name}, "involvedObject": {"namespace": "default"}}
    assert api.call("POST", EVENTS, event)


def watch_from(api: ControlPlane, version: str) -> Json:
    return api.call("GET", f"{EVENTS}?watch=1&timeoutSeconds=5&resourceVersion={version}")


@pytest.mark.slow
@pytest.mark.cluster(restarts=False)
def test_a_watch_of_events_resumes_in_their_own_cluster(
    cluster: Cluster, ours: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    if not shutil.which("kube-apiserver"):
        pytest.skip("needs kube-apiserver")
    monkeypatch.chdir(cluster.work)
    [host] = cluster.bootstrap(ours)
    sh = Shell(host)
    with closing(ControlPlane(ours.parent, cluster.work)) as api:
        create_event(api, "before")
        seen = api.call("GET", EVENTS)["metadata"]["resourceVersion"]

        sh("etcdctl snapshot save empty.db")
        host.stop()
        bump = f"--bump-revision {int(seen) + 10**9} --mark-compacted"
        sh(f"etcdutl snapshot restore empty.db --settings-from {host.settings_file} {bump}")
        host.start()
        export = f"etcdctl --endpoints {STORE} export /registry/events/"
        run("bash", "-c", f"{export} | etcdctl --endpoints {host.client_url} import")
        api.restart_api_server(f"--etcd-servers-overrides=/events#{host.client_url}")

        assert watch_from(api, seen)["object"]["code"] == 410
        listed = api.call("GET", EVENTS)
        assert [event["metadata"]["name"] for event in listed["items"]] == ["before"]
        create_event(api, "after")
        resumed = watch_from(api, listed["metadata"]["resourceVersion"])
        assert resumed["object"]["metadata"]["name"] == "after"
        assert sh("etcdctl get --keys-only /registry/events/default/after")
