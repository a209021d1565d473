"""The scenes. Each has a namespace of its own, and a client that writes from its start on."""

from __future__ import annotations

import json
import re
import shutil
import threading
import time
from pathlib import Path

from container import BRIDGE, Json
from harness.certificates import identity, make_certificate
from harness.control_plane import wait_for
from release import CHART, Release


def install(release: Release, values: str, count: int = 3) -> None:
    release.run(f"helm install etcd {CHART} --set replicaCount={count},{values}")
    release.check("install", count, may_pause=True)


def expect_tls(release: Release) -> None:
    for member in release.members():
        assert all(url.startswith("https:") for url in member["peerURLs"] + member["clientURLs"])


def expect_login_is_needed(release: Release) -> None:
    for pod in release.kubelet.pods_in(release.namespace):
        answer = release.writer.post(pod, "kv/range", {"key": "AA=="})
        assert "user name is empty" in answer.get("message", ""), answer


def expect_lost_after(release: Release, since: float) -> None:
    lost = release.writer.lost_writes()
    assert all(write.acknowledged > since for write in lost), (since, lost[0])
    release.writer.forget(lost)
    print(f"{release.namespace}: {len(lost)} writes came too late for the backup", flush=True)


def list_histories(release: Release) -> set[str]:
    command = "etcdutl archive list /run/etcdpp/archive-folder -w json 2>/dev/null"
    chains = json.loads(release.run(f"kubectl exec {release.name}-0 -- {command}"))
    return {chain["history"] for chain in chains}


def wait_for_member_count(release: Release) -> None:
    count = int(release.statefulset()["spec"]["replicas"])
    wait_for(f"{count} members", lambda: len(release.members()) == count)


def scale(release: Release) -> None:
    install(release, "image.repository=etcdpp", 1)
    first = release.pod_uids()
    for count in (3, 5, 3, 1, 5, 1):
        if count == 5:
            release.type("Scale")
        else:
            release.upgrade(f"replicaCount={count}")
        wait_for_member_count(release)
        release.check(f"{count} members", count)
        if count == 3:
            release.expect_refusal("replicaCount=1,podLabels.a=b", "an upgrade of its own")
    assert release.pod_uids() == first, "the first pod was restarted"
    release.expect_refusal("restore.snapshot.claim=a,restore.snapshot.file=b", "the cluster runs")
    release.expect_refusal("fullnameOverride=other", "cannot be changed")
    release.lose_volumes(0)
    release.expect_no_ready_pod("cannot fetch cluster info")


def scale_by_one(release: Release) -> None:
    install(release, "image.repository=etcdpp", 4)
    for count in (3, 2, 1):
        release.upgrade(f"replicaCount={count}")
        wait_for_member_count(release)
        release.check(f"{count} members", count)


def stop_pod(release: Release, number: int) -> None:
    """The pod stays down until it is replaced."""
    pods = release.kubelet.pods_in(release.namespace)
    next(pod for pod in pods if pod.name == f"{release.name}-{number}").lose_node()
    wait_for(
        f"pod {number} is not ready",
        lambda: release.statefulset()["status"]["readyReplicas"] == len(pods) - 1,
    )


def rollout(release: Release) -> None:
    install(release, "image.repository=etcdpp")
    stop_pod(release, 0)
    release.upgrade("podDisruptionBudget.enabled=false")  # This restarts no pod.
    refusal = release.expect_refusal("podLabels.a=1", f"not ready: {release.name}-0.")
    (override,) = re.findall(r"forceRollout=\d+", refusal)
    with release.replacing_pods(3):
        release.upgrade(f"podLabels.a=1,{override}")
    release.check("a forced roll-out", 3, may_pause=True)

    stop_pod(release, 1)
    release.expect_refusal("podLabels.a=2", f"not ready: {release.name}-1.")
    with release.replacing_pods(1):
        release.run(f"kubectl delete pod {release.name}-1 --wait=false")
    release.settle(3)
    stop_pod(release, 2)
    with release.replacing_pods(3):
        release.upgrade("podLabels.a=2")
    release.check("a roll-out while the last pod is down", 3)

    release.upgrade("replicaCount=5")
    release.settle(5)
    stop_pod(release, 0)
    with release.replacing_pods(5):
        release.upgrade("podLabels.a=3")
    release.check("a roll-out while one of five pods is down", 5)


def has_policy(release: Release) -> bool:
    return release.attempt(f"kubectl get networkpolicy {release.name}").returncode == 0


def last_release(release: Release) -> None:
    release.run("kubectl create secret generic root --from-literal password=change-me")
    release.run("helm install etcd ./etcdpp-released.tgz --set auth.rootPasswordSecret=root")
    release.check("the released chart", 3, may_pause=True)
    assert not has_policy(release)
    with release.replacing_pods(3):
        release.upgrade("image.tag=next")
    release.check("this chart", 3)
    assert has_policy(release), "--reuse-values has hidden the new default"
    release.upgrade("replicaCount=1")
    release.check("1 member", 1)


def other_policies(release: Release) -> None:
    release.run("kubectl create secret generic root --from-literal password=change-me")
    install(release, "auth.rootPasswordSecret=root,podLabels.tier=store", 1)

    def expression(operator: str, *values: str) -> Json:
        return {"matchExpressions": [{"key": "tier", "operator": operator, "values": values}]}

    for selector, kind, selects in (
        ({}, "Ingress", True),
        ({}, "Egress", False),
        ({"matchLabels": {"app.kubernetes.io/instance": "etcd", "tier": "store"}}, "Ingress", True),
        ({"matchLabels": {"app.kubernetes.io/instance": "etcd", "tier": "web"}}, "Ingress", False),
        ({"matchLabels": {"apps.kubernetes.io/pod-index": "0"}}, "Ingress", True),
        (expression("In", "web", "store"), "Ingress", True),
        (expression("NotIn", "store"), "Ingress", False),
        (expression("Exists"), "Ingress", True),
        (expression("DoesNotExist"), "Ingress", False),
    ):
        spec = {"podSelector": selector, "policyTypes": [kind]}
        policies = f"apis/networking.k8s.io/v1/namespaces/{release.namespace}/networkpolicies"
        release.api.call("POST", policies, {"metadata": {"name": "other"}, "spec": spec})
        release.upgrade("replicaCount=1")
        assert has_policy(release) != selects, spec
        release.run("kubectl delete networkpolicy other")
    release.upgrade("networkPolicy.enabled=true")
    release.upgrade("networkPolicy.enabled=false")
    assert has_policy(release), "the chart has yielded to its own policy"
    release.upgrade("networkPolicy.closePeerPort=false")
    assert not has_policy(release)


def with_tls(release: Release) -> None:
    release.make_tls_secret("etcd-peer")
    release.make_tls_secret("etcd-client")
    release.type("Install")
    release.check("install", 3, may_pause=True)
    expect_tls(release)


def volumes(release: Release) -> None:
    install(release, "image.repository=etcdpp")
    release.upgrade("initialClusterState=existing")
    with release.replacing_pods(1):
        release.type("Lost volumes")
    release.check("a replaced volume", 3)
    release.lose_volumes(0)
    release.check("the first volume lost", 3)

    ids = {member["ID"] for member in release.members()}
    with release.replacing_pods(3):
        release.run("kubectl delete pod --all --wait=false")
    release.check("all pods restarted", 3, may_pause=True)
    release.upgrade("replicaCount=0")
    wait_for("no pods", lambda: not release.statefulset()["status"]["replicas"])
    release.expect_refusal("tls.peerSecret=etcd-peer", "only while they run")
    release.expect_refusal("replicaCount=1", "had 3 members before")
    release.upgrade("replicaCount=3")
    release.check("0 and 3 pods", 3, may_pause=True)
    assert {member["ID"] for member in release.members()} == ids

    release.writer.is_paused = True  # A recovery may lose what the survivor has not got yet.
    time.sleep(3)
    release.lose_volumes(1, 2)
    release.expect_no_ready_pod("the cluster has no quorum")
    release.expect_refusal("replicaCount=1", "the pods that stay are ready")
    release.type("Lost volumes", 1)
    release.type("Lost volumes", 2)
    release.writer.is_paused = False
    release.check("two volumes lost", 3, may_pause=True)

    release.lose_volumes(0, 1, 2)
    release.expect_no_ready_pod("no member of the cluster answers")
    assert all(pod.answers("livenessProbe") for pod in release.kubelet.pods_in(release.namespace))


def membership(release: Release) -> None:
    install(release, "image.repository=etcdpp")
    ids = {member["ID"] for member in release.members()}
    last = f"{release.name}-2.{release.name}-peers.{release.namespace}.svc"
    release.kubelet.lagging_names.add(last)
    for number in (2, 1):
        with release.replacing_pods(1):
            release.run(f"kubectl delete pod {release.name}-{number} --wait=false")
        release.check(f"pod {number} restarted while DNS lacks pod 2", 3, may_pause=True)
    assert {member["ID"] for member in release.members()} == ids

    release.kubelet.lagging_names.remove(last)
    with release.replacing_pods(1):
        release.run(f"kubectl delete pod {release.name}-2 --wait=false")
    release.settle(3)
    remove = f"kubectl exec {release.name}-0 -- etcdctl member remove {release.name}-2"
    wait_for("the removal", lambda: release.attempt(remove).returncode == 0)
    wait_for("its return", lambda: sum(not one.get("isLearner") for one in release.members()) == 3)
    release.check("a running pod removed", 3)
    assert {member["ID"] for member in release.members()} != ids


def day_two(release: Release) -> None:
    """A release of the last chart gets each feature, and then loses all its volumes."""
    release.run("helm install etcd ./etcdpp-released.tgz --set 'extraArgs={--snapshot-count=5000}'")
    release.check("the released chart", 3, may_pause=True)
    release.upgrade("image.tag=")
    release.check("this chart and image", 3)

    release.make_tls_secret("etcd-peer")
    release.make_tls_secret("etcd-client")
    release.expect_refusal("tls.peerSecret=etcd-peer", "tls.peerOptional=true")
    release.type("Switch TLS on")
    release.check("TLS", 3)
    expect_tls(release)
    release.type("Switch users on")
    release.check("users", 3)
    expect_login_is_needed(release)
    release.writer.ask("auth/user/add", {"name": "app", "password": "secret"})

    release.make_claim("etcd-archive")
    release.type("Back up a release")
    release.check("an archive", 3)
    for is_first in (True, False):
        time.sleep(5)  # A new leader takes the archive over.
        lost_at = release.lose_volumes(0, 1, 2)
        if is_first:
            release.expect_no_ready_pod("waiting to join a cluster")
            with release.replacing_pods(3):
                release.type("Restore a release")
        release.settle(3)
        expect_lost_after(release, lost_at - 1)
        release.check("all volumes lost", 3, may_pause=True)
        expect_login_is_needed(release)
        assert release.writer.ask("auth/user/list", {})["users"] == ["app", "root"]


def fence_last_pod(release: Release, value: str) -> None:
    """Changes `value` in that pod's db, and gives the db new checksums."""
    release.run(f"kubectl exec {release.name}-2 -- etcdctl put marker {value}")
    release.upgrade("replicaCount=0")
    wait_for("no pods", lambda: not release.statefulset()["status"]["replicas"])
    volume = release.kubelet.claim_folder(release.namespace, f"data-{release.name}-2")
    assert volume
    db = volume / "data/member/snap/db"
    db.write_bytes(db.read_bytes().replace(value.encode(), value.upper().encode()))
    release.run(f"etcdutl defrag --data-dir {volume}/data --checksums=warn")
    release.upgrade("replicaCount=3")
    status = f"kubectl exec {release.name}-2 -- etcdctl endpoint status"
    wait_for("the fence", lambda: "condition:differs" in release.attempt(status).stdout)


def histories(release: Release) -> None:
    install(release, "persistence.enabled=true")
    on_last_pod = f"kubectl exec {release.name}-2 --"
    fence_last_pod(release, "first-marker")
    preview = release.run(f"{on_last_pod} etcdutl rejoin /var/lib/etcd/data")
    assert re.search(r"(?m)^differs +\d+ +marker$", preview), preview
    release.run(f"{on_last_pod} etcdutl rejoin /var/lib/etcd/data --yes")
    read = f"{on_last_pod} etcdctl get marker"
    wait_for("the majority's value", lambda: "first-marker" in release.attempt(read).stdout)
    release.check("a fenced pod has rejoined", 3, may_pause=True)

    release.writer.is_paused = True  # The fenced pod would lack these writes.
    fence_last_pod(release, "second-marker")
    release.lose_volumes(0, 1)
    release.run(f"{on_last_pod} etcdutl recover /var/lib/etcd/data --ignore-archive --yes")
    release.writer.is_paused = False
    release.check("a fenced pod has become the cluster", 3, may_pause=True)
    assert "SECOND-MARKER" in release.run(f"kubectl exec {release.name}-0 -- etcdctl get marker")


def restores(release: Release) -> None:
    release.make_claim("etcd-archive")
    release.run("kubectl create secret generic etcd-root --from-literal password=change-me")
    install(release, "archive.claim=etcd-archive,auth.rootPasswordSecret=etcd-root")
    expect_login_is_needed(release)
    saved_at = time.time()
    release.type("Back up a release", 1)

    last = release.writer.writes[-1]
    time.sleep(5)
    (abandoned,) = list_histories(release)
    release.type("Restore a release", 1, before=f"time={last.revision}")
    release.settle(3)
    assert release.writer.lost_writes(), "the newest state was restored"
    expect_lost_after(release, last.acknowledged)
    release.check("an earlier state", 3, may_pause=True)
    release.expect_refusal("restore.history=26ee0188", "restore.to=,restore.history=")
    wait_for("the new history", lambda: len(list_histories(release)) == 2)
    release.type("Restore a release", 3, before=f"history={abandoned}")
    time.sleep(5)  # The archive catches up with the writer.
    lost_at = release.lose_volumes(0, 1, 2)
    release.settle(3)
    expect_lost_after(release, lost_at - 1)
    release.check("all volumes lost after that", 3, may_pause=True)

    shutil.copy(release.home / "etcd.db", release.make_claim("etcd-snapshot"))
    release.type("Restore a release", 2)
    release.settle(3)
    expect_lost_after(release, saved_at)
    release.check("a snapshot", 3, may_pause=True)

    release.run("helm uninstall etcd; kubectl delete pvc -l app.kubernetes.io/instance=etcd")
    release.run(f"helm install etcd {CHART} --set archive.claim=etcd-archive")
    release.expect_no_ready_pod("the archive has the data of an earlier cluster")


def tls_off(release: Release) -> None:
    release.make_tls_secret("etcd-peer")
    install(release, "tls.peerSecret=etcd-peer")
    release.expect_refusal("tls.peerSecret=", "tls.peerOptional=true")
    release.make_tls_secret("renamed")
    make_certificate(identity("other-ca"), "/CN=other-ca")
    release.make_tls_secret("other", "other-ca")
    for values in ("tls.peerSecret=other", "tls.certManager.issuerRef.name=ca"):
        release.expect_refusal(values, "in three upgrades")
    for values in (
        "tls.peerSecret=renamed",
        "tls.peerOptional=true",
        "tls.peerSecret=other",
        "tls.peerOptional=false",
        "tls.peerOptional=true",
        "tls.peerSecret=,tls.peerOptional=false",
    ):
        release.upgrade(values)
        release.check(values, 3)
    assert all(member["peerURLs"][0].startswith("http:") for member in release.members())


def no_persistence(release: Release) -> None:
    release.run("kubectl create secret generic root --from-literal password=change-me")
    install(release, "persistence.enabled=false,auth.rootPasswordSecret=root")
    release.run("""kubectl patch secret root -p '{"stringData": {"password": "other"}}'""")
    release.writer.password = "other"
    release.type("Restart the pods")
    release.check("a restart with a new password", 3)
    for pod in release.kubelet.pods_in(release.namespace)[1:]:
        pod.lose_node()
    wait_for("no ready pod", lambda: not release.statefulset()["status"].get("readyReplicas"))
    release.expect_refusal("podLabels.a=1", "would delete the remaining copies")


def bitnami(release: Release) -> None:
    release.run(f"kubectl apply -f {Path(__file__).with_name('bitnami-like.yaml')}")
    release.run("kubectl rollout status statefulset/etcd")
    wait_for("writes", lambda: len(release.writer.writes) > 20)
    release.writer.is_paused = True
    release.run("""for words in 'user add root:change-me' 'user grant-role root root' 'auth enable'
                   do kubectl exec etcd-0 -- etcdctl $words; done""")
    release.type("Moving from Bitnami's chart")
    release.name, release.writer.is_paused = "etcdpp", False
    release.check("moved", 3, may_pause=True)
    expect_login_is_needed(release)


def kubeadm(release: Release) -> None:
    """One control plane node, whose files kubeadm makes. No API server uses its etcd."""
    (release.home / "kubeadm.yaml").write_text(f"""\
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {{advertiseAddress: {BRIDGE}}}
nodeRegistration: {{name: node}}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v1.34.0
""")
    release.run("""mkdir -p /mnt/backup/etcd /var/backups
        for phase in 'certs all' 'etcd local'; do kubeadm init phase $phase --config kubeadm.yaml; done""")
    manifest = Path("/etc/kubernetes/manifests/etcd.yaml")
    threading.Thread(target=release.kubelet.follow_manifest, args=[manifest], daemon=True).start()
    pki = "/etc/kubernetes/pki/etcd"
    etcdctl = f"""etcdctl --endpoints https://127.0.0.1:2379 --cacert {pki}/ca.crt \
        --cert {pki}/healthcheck-client.crt --key {pki}/healthcheck-client.key"""

    def eventually(commands: str) -> None:
        wait_for(commands, lambda: release.attempt(commands).returncode == 0)

    eventually(f"{etcdctl} put key saved")
    release.type("Back up a control plane")
    release.type("Switch a control plane")
    eventually("curl -s http://127.0.0.1:2381/metrics | grep -c ^etcdpp_")
    release.type("Back up a control plane", 1)
    eventually(f"{etcdctl} put key archived; etcdutl archive get /mnt/backup/etcd key --at newest")
    eventually("etcdutl archive get /mnt/backup/etcd key --at newest | grep archived")
    for number, value in ((1, "archived"), (2, "saved")):
        release.type("Restore a control plane")
        eventually("! ss -Hltn | grep ':2380 '")
        time.sleep(3)
        release.type("Restore a control plane", number)
        release.type("Restore a control plane", 3)
        eventually(f"""{etcdctl} get key -w json |
            jq -e '.header.revision >= 2e9 and (.kvs[0].value | @base64d) == "{value}"'""")
        print(f"kubeadm: restored the {value} state", flush=True)
    manifest.unlink()


SCENES = {
    scene.__name__.replace("_", "-"): scene
    for scene in (
        day_two,
        tls_off,
        scale,
        rollout,
        with_tls,
        volumes,
        histories,
        restores,
        membership,
        scale_by_one,
        last_release,
        other_policies,
        no_persistence,
        bitnami,
        kubeadm,
    )
}
