#!/usr/bin/env bash
# Builds Kubernetes' API server at the versions that go.mod and next/go.mod pin ->
# build/reference/kube-apiserver and kube-apiserver-next.
# Each has 1,400 packages, which compile at the lowest priority, without debug information.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
reference=$(cd "$here/../../.." && pwd)/build/reference
. "$here/../go-check.sh"

build_api_server() { # folder of the module, program
  local out=$reference/$2 stamp version
  cd "$1"
  stamp=$(cat go.mod go.sum "$here/build.sh" <(go version) | sha256sum | cut -d' ' -f1)
  [[ -x $out && -f $out.stamp && $(<"$out.stamp") == "$stamp" ]] && return
  version=$(go list -m -f '{{.Version}}' k8s.io/kubernetes)
  echo "building kube-apiserver $version; this takes long"
  mkdir -p "$reference"
  nice -n 19 go build -p 2 -o "$out" -gcflags "k8s.io/kubernetes/...=-dwarf=false" \
    -ldflags "-s -w -X k8s.io/component-base/version.gitVersion=$version" \
    k8s.io/kubernetes/cmd/kube-apiserver
  echo "$stamp" >"$out.stamp"
}

build_api_server "$here" kube-apiserver
unset GOEXPERIMENT  # Kubernetes 1.38 needs the new JSON package.
build_api_server "$here/next" kube-apiserver-next
