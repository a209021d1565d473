#!/bin/bash
# The image as kubeadm's static pod, under containerd and a kubelet without an API server.
# shellcheck source=tests/robustness/guest/inside/common.sh
. "${0%/*}/common.sh"

unit=kubelet
address=192.0.2.1
manifest=/etc/kubernetes/manifests/etcd.yaml
limit=$((300 << 20))

# Each pod needs an image whose process only holds the namespaces.
import_pause_image() {
  mkdir /tmp/pause
  tar -cf /tmp/pause/layer.tar -C /bin busybox
  jq -n --arg layer "sha256:$(sha256sum </tmp/pause/layer.tar | cut -d' ' -f1)" '{
    architecture: "amd64", os: "linux", rootfs: {type: "layers", diff_ids: [$layer]},
    config: {Entrypoint: ["/busybox", "sleep", "86400"]}}' >/tmp/pause/config.json
  echo '[{"Config": "config.json", "RepoTags": ["localhost/pause:1"], "Layers": ["layer.tar"]}]' \
    >/tmp/pause/manifest.json
  tar -c -C /tmp/pause layer.tar config.json manifest.json | ctr -n k8s.io images import -
}

start_containerd() {
  cat >/etc/containerd/config.toml <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
END
  systemctl start containerd
  import_pause_image
}

write_manifest() {
  cat >/tmp/kubeadm.yaml <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: $address}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v1.34.0
encryptionAlgorithm: ECDSA-P256
END
  kubeadm init phase certs all --config /tmp/kubeadm.yaml
  kubeadm init phase etcd local --config /tmp/kubeadm.yaml
  sed -i "s/^    resources:/&\n      limits: {memory: $limit}/" $manifest
}

# Runs the manual's commands, which import our image and put it into the manifest.
switch_to_our_image() {
  local commands
  commands=$(awk '/^## Switch a control plane/ {is_section = 1}
    is_block && /^ *```/ {exit}
    is_block
    is_section && /^ *```sh/ {is_block = 1}' /host/kubeadm.md)
  bash -ec "${commands:?the manual lacks the commands}"
}

start_kubelet() {
  cat >/etc/kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
enableServer: false
address: 127.0.0.1
readOnlyPort: 10255
staticPodPath: ${manifest%/*}
makeIPTablesUtilChains: false
localStorageCapacityIsolation: false
runtimeRequestTimeout: 5m
END
  # The last flag and GOGC save time under emulation.
  systemd-run --unit kubelet --setenv GOGC=400 \
    kubelet --config /etc/kubelet.yaml --node-ip $address --housekeeping-interval 60s
}

is_ready_without_restart() {
  curl --silent --max-time 20 127.0.0.1:10255/pods |
    grep -F '"ready":true,"restartCount":0' >/dev/null
}

has_key() {
  [[ $(etcdctl get key --print-value-only) == value ]]
}

use_programs
cp /host/{kubelet,kubeadm} /usr/local/bin/
ip address add $address/32 dev lo
start_containerd
write_manifest
switch_to_our_image
start_kubelet
eventually 400 is_ready_without_restart

pki=/etc/kubernetes/pki/etcd
export ETCDCTL_ENDPOINTS=https://127.0.0.1:2379 ETCDCTL_CACERT=$pki/ca.crt
export ETCDCTL_CERT=$pki/healthcheck-client.crt ETCDCTL_KEY=$pki/healthcheck-client.key
etcdctl put key value
budget=$(metric 2381 etcdpp_memory_budget_bytes)
((0 < budget && budget <= limit)) || fail "the budget of $budget bytes ignores the pod's limit"
pid=$(pgrep --oldest -x etcd)
grep -qx $'Seccomp:\t2' "/proc/$pid/status" || fail "the server has no system call filter"

# The kubelet deletes the log with the pod.
cp -l /var/log/pods/*/etcd/0.log /var/log/etcd-pod.log
trap 'tail -n 10 /var/log/etcd-pod.log | cut -c -400' EXIT

# The server is the container's first process, and must repair itself without an exit.
truncate --size 8192 /var/lib/etcd/member/snap/db
eventually 120 has_key
eventually 120 grep -q "repair has finished" /var/log/etcd-pod.log
expect_value key value
eventually 120 is_ready_without_restart
[[ -e /proc/$pid ]] || fail "the repair has ended the container"

mv $manifest /etc/kubernetes/
eventually 120 test ! -e "/proc/$pid"
grep -q "closed etcd server" /var/log/etcd-pod.log || fail "the server has not stopped cleanly"
systemctl stop kubelet containerd
rm -r /var/lib/etcd
