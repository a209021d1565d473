#!/usr/bin/env bash
# The tools of this folder in turn, but for kube and the clients of other languages,
# against build/release/bin/etcd; fails if one fails.
# Usage: all.sh sample|full       (sample: what fits into continuous integration)
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$(cd "$here/../.." && pwd)
. "$here/go-check.sh"
"$here/build.sh"

echo "== the tools themselves"
(cd "$here" && go vet ./... && go test -timeout 5m ./...)

failed=()
passed=0
limit=2h # of each tool
[[ ${1:-full} != sample ]] || limit=10m
tool() {
  echo "== $*"
  if timeout --foreground --verbose --kill-after=10s "$limit" "$here/run.sh" "$@"; then
    passed=$((passed + 1))
  else
    failed+=("$1")
  fi
}

suites() { # list, further flags
  tool suites -list "$here/suites/$1.txt" -retries 1 -compare "${@:2}"
}

# Two at a time where tests mostly wait; those of the first two lists measure delays.
for list in one-node peers; do suites "$list"; done
for list in tls auth; do suites "$list" -jobs 2; done
tool swap
tool gatewaycheck
tool lagcheck
tool certcheck
tool ctlcheck
tool utlcheck
tool restorecheck
tool archive -trouble gone
tool cachewait
tool h2spec
if [[ ${1:-full} == sample ]]; then
  suites cluster-sample -jobs 2
  tool killtest -cycles 10
  tool apicheck -seeds 1
  tool encodings -requests 4000
  tool badinput
  tool loglife -only one
  tool faults -cycles 1 -only leader
  tool proxycheck -only proxy-auth -seeds 1 -faults 5
else
  for list in one-node-more three-members discovery variants; do suites "$list" -jobs 2; done
  tool proxycheck
  tool proxycheck -go-members -seeds 1
  suites proxies
  suites behind-proxies -jobs 2
  suites failpoints -etcd "$root/build/gofail/bin/etcd"
  tool clients go
  tool archive -only troubles
  tool s3
  tool killtest
  tool apicheck
  tool encodings
  tool badinput
  tool loglife
  tool cluster
  tool authstate
  tool traces
  for flags in "" -mixed; do tool faults -cycles 2 $flags; done
fi

((${#failed[@]} == 0)) || echo "failed: ${failed[*]}"
echo "$passed passed, ${#failed[@]} failed"
((${#failed[@]} == 0))
