#!/usr/bin/env bash
# Runs the tests of the API server's storage layer, at the version of next/go.mod, against a server.
# Usage: storage-tests.sh [ETCD [FLAGS OF go test]]      (default: build/release/bin/etcd)
# KUBE_TEST_PACKAGE=storage/etcd3 picks one of the packages below k8s.io/apiserver/pkg.
# KUBE_TEST_PROXY=1 puts `ETCD grpc-proxy` in front of each server.
#
# The tests run in a copy of k8s.io/apiserver in which next/testserver starts their servers.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$(cd "$here/../../.." && pwd)
# shellcheck source=/dev/null
. "$here/../go-check.sh"
unset GOEXPERIMENT  # Kubernetes 1.38 needs the new JSON package.
KUBE_TEST_ETCD=$(realpath --canonicalize-existing "${1:-$root/build/release/bin/etcd}")
export KUBE_TEST_ETCD
cd "$here/next"

copy=$root/build/reference/kube-storage-tests
rm -rf "$copy"
mkdir -p "$copy"
go mod download k8s.io/apiserver
cp -r --no-preserve=mode "$(go list -m -f '{{.Dir}}' k8s.io/apiserver)" "$copy/apiserver"
rm -r "$copy/apiserver/pkg/storage/etcd3/testserver"
cp -r testserver "$copy/apiserver/pkg/storage/etcd3"
cp go.mod go.sum "$copy"
go mod edit -replace "k8s.io/apiserver=$copy/apiserver" "$copy/go.mod"

packages=(storage/{etcd3,cacher,storagebackend/factory} registry/generic/registry)
[[ -z ${KUBE_TEST_PACKAGE:-} ]] || packages=("$KUBE_TEST_PACKAGE")
exec go test -modfile="$copy/go.mod" -count=1 -timeout=30m -vet=off \
  "${packages[@]/#/k8s.io/apiserver/pkg/}" "${@:2}"
