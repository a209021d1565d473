#!/usr/bin/env bash
# Builds robustness.test: etcd's robustness suite together with suites/robustness/.
# Usage: build-robustness.sh [OUTPUT_DIR]      (default: build/reference in the repository)
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$(cd "$here/../.." && pwd)
out=${1:-$root/build/reference}

# shellcheck disable=SC1091  # it is found at run time
. "$here/go-check.sh"

mkdir -p "$out/robustness"
out=$(cd "$out" && pwd)
cd "$here"
export CGO_ENABLED=0

# The suite's two tests call our functions to start a cluster and to run a scenario.
module=go.etcd.io/etcd/tests/v3
go mod download "$module"
original=$(go list -m -f '{{.Dir}}' "$module")/robustness/main_test.go
patched=$out/robustness/main_test.go
sed -E -e 's/e2e\.NewEtcdProcessCluster\(/startCluster(/' \
  -e 's/^(\s+)testRobustness\(/\1runAndCheck(/' "$original" >"$patched"
changed=$(diff "$original" "$patched" | grep -c '^>' || true)
if [[ $changed != 4 ]]; then
  echo "$original changed in $changed lines, not in four" >&2
  exit 1
fi

# The overlay adds the patched file to our package without writing into the source tree.
overlay=$out/robustness/overlay.json
printf '{"Replace": {"suites/robustness/main_test.go": "%s"}}\n' "$patched" >"$overlay"
echo "building robustness.test"
nice go test -c -vet=all -tags robustness -overlay "$overlay" -o "$out/robustness.test" \
  ./suites/robustness
