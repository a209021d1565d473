# shellcheck shell=bash
# Defines what all scenes use, and runs one. Usage: scene.sh EMPTY_FOLDER SCENE; see run.
set -eEuo pipefail
root=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")
mount -t tmpfs -o mode=755 tmpfs "$1"
cd "$1"
ip link set lo up
trap 'echo "${BASH_SOURCE[0]##*/}:$LINENO: failed: $BASH_COMMAND" >&2; tail -qn 5 ./*.log >&2 || true' ERR
declare -a pids wrapper
cluster=

# eventually COMMAND...: retries the command for 30 seconds.
eventually() {
  local end=$((SECONDS + 30))
  until "$@" &>eventually.log; do
    ((SECONDS < end)) || return
    sleep 0.1
  done
}

# fails STATUS TEXT COMMAND...: the command must exit with this status and print this text.
fails() {
  local status=0
  "${@:3}" &>fails.log || status=$?
  [[ $status == "$1" ]] && grep -qF -- "$2" fails.log
}

# start_member N [FLAG...]: clients connect to port 2N79 and peers to 2N80. `wrapper` runs the server.
start_member() {
  local n=$1 client=http://127.0.0.1:2${1}79 peer=http://127.0.0.1:2${1}80
  "${wrapper[@]}" etcd --name "m$n" --data-dir "m$n" --initial-cluster "${cluster:-m$n=$peer}" \
    --listen-client-urls "$client" --advertise-client-urls "$client" --bcrypt-cost 4 \
    --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" "${@:2}" &>>"m$n.log" &
  pids[n]=$!
  eventually curl -fsS "$client/version"
}

stop_member() {
  kill "-${2:-TERM}" "${pids[$1]}"
  wait "${pids[$1]}" 2>/dev/null || true
}

export ETCDCTL_ENDPOINTS=127.0.0.1:2179
# shellcheck source=/dev/null
. "$root/tests/tools/scenes/$2.sh"
