# shellcheck shell=bash disable=SC2034,SC2154  # scene.sh shares its variables.
# The tools exit on SIGTERM as the first process of a container.

# ends_with STATUS READY COMMAND...: sends SIGTERM once the function READY succeeds.
ends_with() {
  unshare --pid --fork "${@:3}" &>container.log &
  local outer=$! inner status=0
  eventually "$2"
  inner=$(<"/proc/$outer/task/$outer/children")
  kill -TERM "${inner% }"
  wait "$outer" || status=$?
  [[ $status == "$1" ]]
}
has_printed() { grep -q PUT container.log; }
holds_lock() { test -e running; }
has_connected() { ss -Htn state established dport = :2179 | grep -q .; }

start_member 1
etcdctl put a 1 >/dev/null
ends_with 143 has_printed etcdctl watch a --rev 1
ends_with 7 holds_lock etcdctl lock job -- sh -c 'trap "exit 7" TERM; touch running; sleep 600 & wait'
[[ -z $(etcdctl get --prefix job/) ]]

# This etcdutl waits for a storage that never answers.
kill -STOP "${pids[1]}"
ends_with 143 has_connected env AWS_ACCESS_KEY_ID=a AWS_SECRET_ACCESS_KEY=b \
  etcdutl archive list 's3://bucket?region=here&endpoint=http://127.0.0.1:2179'
