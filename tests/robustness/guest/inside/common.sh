#!/bin/bash
# What the scripts of this directory share. They run as root in the guest, and change its system.
set -Eeuo pipefail
shopt -s inherit_errexit
[[ -x /usr/local/sbin/guest-agent ]] || { echo "$0 runs only in the guest" >&2; exit 2; }
trap 'fail "${BASH_SOURCE[0]##*/}:$LINENO: $BASH_COMMAND"' ERR

export DEBIAN_FRONTEND=noninteractive
export ETCDCTL_DIAL_TIMEOUT=60s ETCDCTL_COMMAND_TIMEOUT=60s
unit=etcd # A failure shows the end of this unit's journal.

fail() {
  journalctl --unit "$unit" --lines 15 --output cat --no-pager | cut -c -400 >&2
  echo "error: $*" >&2
  exit 1
}

# eventually SECONDS COMMAND...
eventually() {
  local end=$((SECONDS + $1))
  until "${@:2}"; do
    ((SECONDS < end)) || fail "timed out: ${*:2}"
    sleep 2
  done
}

expect_value() {  # KEY VALUE
  local value
  value=$(etcdctl get "$1" --print-value-only)
  [[ $value == "$2" ]] || fail "the key $1 has the value '$value', not '$2'"
}

property() {  # NAME
  systemctl show --value --property "$1" "$unit"
}

# Whether the unit's log has the text, since the unit's last start.
has_logged() {
  journalctl --sync
  [[ $(journalctl --output cat "_SYSTEMD_INVOCATION_ID=$(property InvocationID)") == *"$1"* ]]
}

metric() {  # PORT NAME
  curl --silent --max-time 60 "127.0.0.1:$1/metrics" |
    awk -v name="$2" '$1 == name {printf "%.0f", $2}'
}

# Puts the programs of the .tar.gz first in the PATH.
use_programs() {
  [[ -d /opt/etcdpp ]] || cp -r /host/bin /opt/etcdpp
  PATH=/opt/etcdpp:$PATH
}
