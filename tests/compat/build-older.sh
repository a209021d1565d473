#!/usr/bin/env bash
# Builds the servers of older releases of etcd, as build/reference/etcd-VERSION.
# Usage: build-older.sh [VERSION...]     (default: 3.4, and each folder of older/)
# 3.4 is unpacked from Debian 12's package, which is kept as etcd-server.deb.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
out=$here/../../build/reference
mkdir -p "$out"

unpack_debian_package() {
  if ! command -v mmdebstrap >/dev/null; then
    echo "skipped: without mmdebstrap, Debian's package of etcd 3.4 cannot be fetched"
    return
  fi
  local work
  work=$(mktemp -d)
  "$here/../../tools/debian-root" unpack 12 "$work/root" --include=etcd-server --skip=cleanup/apt
  mv "$work"/root/var/cache/apt/archives/etcd-server_3.4.*.deb "$out/etcd-server.deb"
  mv "$work/root/usr/bin/etcd" "$out/etcd-3.4"
  rm -r "$work"
}

# shellcheck disable=SC2046  # versions have no blanks
(($# > 0)) || set -- 3.4 $(ls "$here/older")
for version; do
  [[ ! -x $out/etcd-$version ]] || continue
  echo "building etcd $version"
  if [[ $version == 3.4 ]]; then
    unpack_debian_package
  else
    # shellcheck source=/dev/null
    . "$here/go-check.sh"
    CGO_ENABLED=0 nice go build -C "$here/older/$version" -o "$out/etcd-$version" \
      go.etcd.io/etcd/server/v3
  fi
done
