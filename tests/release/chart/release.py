"""What a scene works with: a namespace, a shell, the manual, and a client that writes."""

from __future__ import annotations

import os
import re
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from container import Json
from harness.certificates import identity, make_certificate
from harness.control_plane import wait_for
from helm_tools import ROOT
from kubelet import Kubelet
from writer import Writer

CHART = "./etcdpp-1.4.0.tgz"
PAGES = ("docs/start/kubeadm.md", "docs/start/kubernetes.md")
BLOCK = r"<!-- not run: tests/release/chart/run does -->\n *```sh\n(.*?)```"


def read_manual() -> dict[tuple[str, int], str]:
    """The blocks of commands in the pages, by their heading and number."""
    parts = re.split(r"(?m)^#+ (.*)\n", "".join((ROOT / page).read_text() for page in PAGES))
    return {
        (heading, number): block
        for heading, text in zip(parts[1::2], parts[2::2], strict=True)
        for number, block in enumerate(re.findall(BLOCK, text, re.DOTALL))
    }


class Release:
    def __init__(self, kubelet: Kubelet, namespace: str) -> None:
        self.kubelet, self.api, self.namespace = kubelet, kubelet.api, namespace
        self.name = "etcd-etcdpp"  # This is the StatefulSet.
        self.typed: set[tuple[str, int]] = set()
        self.home = Path("homes", namespace).resolve()
        self.home.mkdir(parents=True)
        for chart in Path.cwd().glob("*.tgz"):
            (self.home / chart.name).symlink_to(chart)
        self.api.write_kubeconfig(self.home / "kubeconfig", namespace)
        self.variables = {
            "HOME": str(self.home),
            "KUBECONFIG": str(self.home / "kubeconfig"),
            "POD_SCRIPTS": str(Path("exec", namespace).resolve()),
        }
        self.run(f"kubectl create namespace {namespace}")
        self.writer = Writer(kubelet, namespace)
        self._checked = time.time()

    def attempt(self, commands: str) -> subprocess.CompletedProcess[str]:
        done = subprocess.run(
            ["bash", "-eo", "pipefail", "-c", commands],
            cwd=self.home,
            env=os.environ | self.variables,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=600,
            check=False,
        )
        with (self.api.logs / f"{self.namespace}.log").open("a") as log:
            log.write(f"{time.strftime('%T')} $ {commands}\n{done.stdout}")
        return done

    def run(self, commands: str) -> str:
        done = self.attempt(commands)
        assert done.returncode == 0, f"{commands}\n{done.stdout}"
        return done.stdout

    def type(self, heading: str, number: int = 0, *, before: str = "") -> None:
        """Runs a block of the manual."""
        self.run(f"{before}\n{read_manual()[heading, number]}")
        self.typed.add((heading, number))

    def upgrade(self, values: str) -> None:
        self.run(f"helm upgrade etcd {CHART} --reuse-values --set {values}")

    def expect_refusal(self, values: str, advice: str) -> str:
        before = self.statefulset()["metadata"]["generation"]
        done = self.attempt(f"helm upgrade etcd {CHART} --reuse-values --set {values}")
        assert done.returncode != 0 and advice in done.stdout, f"{values}: {done.stdout}"
        assert self.statefulset()["metadata"]["generation"] == before
        return done.stdout

    def statefulset(self) -> Json:
        path = f"apis/apps/v1/namespaces/{self.namespace}/statefulsets/{self.name}"
        return self.api.call("GET", path)

    def pod_uids(self) -> set[str]:
        return {pod.uid for pod in self.kubelet.pods_in(self.namespace)}

    @contextmanager
    def replacing_pods(self, count: int) -> Iterator[None]:
        """`kubectl delete` cannot do the waiting: it may hang if a new pod takes the name."""
        before = self.pod_uids()
        yield
        wait_for(f"{count} new pods", lambda: len(self.pod_uids() - before) >= count)

    def members(self) -> list[Json]:
        return list(self.writer.ask("cluster/member/list", {"linearizable": True})["members"])

    def make_tls_secret(self, name: str, ca: str = "ca") -> None:
        """It has the names that the chart asks cert-manager for."""
        domain = f"{self.name}-peers.{self.namespace}.svc"
        file = self.home / name
        names = f"DNS:*.{domain},DNS:*.{domain}.cluster.local"
        make_certificate(identity(file), "/CN=etcd", names, ca=identity(ca))
        self.run(f"""kubectl create secret generic {name} --from-file tls.crt={file}.crt \
                       --from-file tls.key={file}.key --from-file ca.crt={Path(ca).resolve()}.crt""")

    def make_claim(self, name: str) -> Path:
        spec = {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}
        claims = f"api/v1/namespaces/{self.namespace}/persistentvolumeclaims"
        self.api.call("POST", claims, {"metadata": {"name": name}, "spec": spec})
        folder = self.kubelet.claim_folder(self.namespace, name)
        assert folder
        return folder

    def lose_volumes(self, *numbers: int) -> float:
        """Kills these pods and deletes their volumes. Returns the time of the loss."""
        names = [f"{self.name}-{number}" for number in numbers]
        lost_at = time.time()
        for pod in self.kubelet.pods_in(self.namespace):
            if pod.name in names:
                pod.lose_node()
        self.run(f"kubectl delete pvc --wait=false {' '.join(f'data-{name}' for name in names)}")
        with self.replacing_pods(len(names)):
            self.run(f"kubectl delete pod --wait=false {' '.join(names)}")
        return lost_at

    def expect_no_ready_pod(self, reason: str) -> None:
        """Waits until a pod logs the reason, and then checks for a while."""
        logs = {pod: pod.stat().st_size for pod in self.api.logs.glob(f"{self.namespace}.*.log")}
        wait_for(reason, lambda: any(reason in log.read_text()[at:] for log, at in logs.items()))
        time.sleep(15)
        assert not any(pod.is_ready for pod in self.kubelet.pods_in(self.namespace))

    def settle(self, count: int) -> None:
        """Waits until `count` pods are up to date and ready, and are the voters."""

        def is_rolled_out() -> bool:
            found = self.statefulset()
            status = found.get("status", {})
            counts = {status.get(key) for key in ("replicas", "readyReplicas", "updatedReplicas")}
            is_seen = counts == {count} and (
                status["observedGeneration"] == found["metadata"]["generation"]
            )
            ready = [pod.is_ready for pod in self.kubelet.pods_in(self.namespace)]
            return is_seen and ready == [True] * count

        wait_for(f"{count} ready pods", is_rolled_out)
        voters = sorted((one.get("name"), one.get("isLearner", False)) for one in self.members())
        assert voters == [(f"{self.name}-{number}", False) for number in range(count)], voters
        written = len(self.writer.writes)
        wait_for("more writes", lambda: len(self.writer.writes) > written + 5)

    def check(self, step: str, count: int, *, may_pause: bool = False) -> None:
        """Ends a step: no acknowledged write may be missing."""
        self.settle(count)
        lost = self.writer.lost_writes()
        assert not lost, f"{step}: {len(lost)} writes are lost, first {lost[0]}"
        gap = self.writer.longest_gap(self._checked)
        pause = "" if may_pause else f", at most {gap:.1f} s apart"
        print(f"{self.namespace}: {step}: {len(self.writer.writes)} writes kept{pause}", flush=True)
        self._checked = time.time()
