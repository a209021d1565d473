//go:build tools

// Package next pins, through go.mod, the newer of the two API servers that
// ../build.sh compiles, and the packages whose tests ../storage-tests.sh runs.
// It is not linked into anything here.
package next

import (
	_ "k8s.io/apiserver/pkg/registry/generic/registry"
	_ "k8s.io/apiserver/pkg/storage/cacher"
	_ "k8s.io/apiserver/pkg/storage/etcd3"
	_ "k8s.io/apiserver/pkg/storage/storagebackend/factory"
	_ "k8s.io/kubernetes/cmd/kube-apiserver"
)
