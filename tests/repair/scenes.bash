# Shared by the scripts here. Each scene is a function; `play` runs it in namespaces of its own,
# beside the others.
set -euo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
bin=$(realpath "${1:-$root/build/release/bin}")
scene=${2:-}
scheme=http
pids=()
run_as=()
export ETCD_BCRYPT_COST=4

fail() {
  echo "FAILED: $scene: $*"
  tail -n 8 "$work"/*.log "$work"/out 2>/dev/null | cut -c1-400
  exit 1
}

# A request that is repeated gives up early. Any other outlasts a busy disk.
command_timeout=20s
eventually() {
  local end=$((SECONDS + 60)) command_timeout=2s
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < end)) || fail "timed out: $*"
    sleep 0.05
  done
}

ctl() {
  "$bin/etcdctl" --endpoints "$scheme://127.0.0.1:2379$1" --command-timeout "$command_timeout" "${@:2}"
}
field() { ctl "$1" endpoint status -w fields | sed -n "s/^\"$2\" : //p"; }
count_keys() { ctl "$1" get --prefix --keys-only "$2" | grep -c . || true; }
has_logged() { grep -qF "$2" "$work/m$1.log"; }
peer_url() { echo "$scheme://127.0.0.1:2380$1"; }

# start NUMBER [FLAG...] runs $program, or our server.
start() {
  local client=$scheme://127.0.0.1:2379$1
  "${run_as[@]}" "${program:-$bin/etcd}" --name "m$1" --data-dir "$work/m$1" \
    --listen-client-urls "$client" --advertise-client-urls "$client" \
    --listen-peer-urls "$(peer_url "$1")" --initial-advertise-peer-urls "$(peer_url "$1")" \
    "${@:2}" >>"$work/m$1.log" 2>&1 &
  pids[$1]=$!
}

# found COUNT [FLAG...] starts a cluster. A flag's @ becomes the member's number.
found() {
  local number cluster='' flags=("${@:2}")
  for number in $(seq "$1"); do cluster+=,m$number=$(peer_url "$number"); done
  for number in $(seq "$1"); do
    ETCD_INITIAL_CLUSTER=${cluster#,} start "$number" "${flags[@]//@/$number}"
  done
  eventually ctl 1 put first value
  for number in $(seq "$1"); do eventually ctl "$number" get first; done
}

# accepts TEXT NUMBER [FLAG...] and refuses TEXT NUMBER [FLAG...] run the command on a member.
accepts() {
  "$bin/etcdutl" recover "$work/m$2" "${@:3}" >"$work/out" 2>&1 || fail "recover has failed"
  grep -qF -- "$1" "$work/out" || fail "recover does not say: $1"
}
refuses() {
  ! "$bin/etcdutl" recover "$work/m$2" "${@:3}" >"$work/out" 2>&1 || fail "recover has succeeded"
  grep -qF -- "$1" "$work/out" || fail "recover does not say: $1"
}

has_voters() { [[ $(ctl "$1" member list | grep -c 'started.*false$') == "$2" ]]; }
consent() { "$bin/etcdutl" rejoin "$work/m$1" --yes "${@:2}" >"$work/out" 2>&1 || fail "rejoin has failed"; }

# rot NUMBER TEXT changes a byte in each copy of the text that the member's db has.
rot() {
  local db=$work/m$1/member/snap/db at
  eventually grep -qa "$2" "$db"
  sleep 0.5 # A flush may still rewrite the page.
  while read -r at; do
    printf X | dd of="$db" bs=1 seek="$at" conv=notrunc status=none
  done < <(grep -abo "$2" "$db" | cut -d: -f1)
}

use_tls() {
  scheme=https
  export ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true ETCD_AUTO_TLS=true ETCD_PEER_AUTO_TLS=true
}

enable_auth() {
  ctl "$1" role add root
  ctl "$1" user add root:secret
  ctl "$1" user grant-role root root
  ctl "$1" auth enable
  export ETCDCTL_USER=root:secret
} >/dev/null

crash() {
  local number
  for number; do kill -9 "${pids[$number]}"; done
  for number; do wait "${pids[$number]}" || true; done
} 2>/dev/null

has_exited() { [[ ! -e /proc/${pids[$1]}/exe ]]; }

# write_until_exit NUMBER PREFIX notes each acknowledged key in $work/acknowledged.
write_until_exit() {
  local i=0 command_timeout=2s
  until has_exited "$1"; do
    ! ctl "$1" put "$2$((++i))" value >/dev/null 2>&1 || echo "$2$i" >>"$work/acknowledged"
  done
}

has_acknowledged() { (($(wc -l <"$work/acknowledged") >= $1)); }

check_acknowledged() {
  ctl "$1" get --prefix --keys-only '' >"$work/keys"
  ! grep -vxFf "$work/keys" "$work/acknowledged" || fail "these acknowledged writes are lost"
}

# play SCENE... runs all of them, or the one that the second argument of the script names.
play() {
  if [[ $$ == 1 ]]; then
    ip link set lo up
    work=$(mktemp -d)
    trap '{ kill -9 "${pids[@]}" || true; wait "${pids[@]}" || true; } 2>/dev/null; rm -rf "$work"' EXIT
    "$scene"
    echo "ok: ${scene//_/ }"
    return
  fi
  if ! unshare --net --pid --fork true 2>/dev/null; then
    echo "skipped: $0 needs namespaces"
    return
  fi
  local name jobs=() job status=0
  for name in ${scene:-"$@"}; do
    # All ports and processes end with these namespaces.
    unshare --net --pid --fork --kill-child --mount-proc bash "$0" "$bin" "$name" &
    jobs+=($!)
  done
  for job in "${jobs[@]}"; do wait "$job" || status=1; done
  return "$status"
}
