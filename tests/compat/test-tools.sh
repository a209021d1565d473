#!/usr/bin/env bash
# Vets and tests the tools of this directory themselves.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
# shellcheck source=/dev/null
. ./go-check.sh
go vet ./...
go test -v -timeout 5m ./... | sed 's/^ *--- SKIP:/skipped:/'
