//go:build tools

// Package tools pins, through go.mod, etcd's own benchmark tool for bench/e2e/crosscheck.py.
package tools

import _ "go.etcd.io/etcd/v3/tools/benchmark"
