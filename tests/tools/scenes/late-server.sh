# shellcheck shell=bash disable=SC2034,SC2154  # scene.sh shares its variables.
# Commands wait for a server that is starting, and the timeouts limit the wait.

commands=('put a 1' 'endpoint health' 'endpoint status --cluster' 'member list' 'lease grant 9'
  'snapshot save s.db' 'top --count 1' 'lock job true' 'get a --user ann:pw' defrag space ls)
clients=()

# start_all PROGRAM...: starts the program in the background, once for each command.
start_all() {
  for command in "${commands[@]}"; do
    # shellcheck disable=SC2086  # The command has several words.
    "$@" $command &>"${command// /-}.log" &
    clients+=($!)
  done
}

# Without the flags they would wait for five seconds.
start_all timeout 4.5 etcdctl --dial-timeout 1s --command-timeout 500ms
for client in "${clients[@]}"; do wait "$client" || echo $? >>statuses; done
[[ $(grep -vcx 124 statuses) == "${#commands[@]}" && -z $(grep -L 'connection refused' ./*.log) ]]
fails 5 'connection refused' etcdctl watch a --dial-timeout 1s --command-timeout 500ms
fails 2 'connection refused' timeout 4.5 etcdctl watch a --dial-timeout 500ms --user ann:pw

clients=()
start_all env ETCDCTL_DIAL_TIMEOUT=1m etcdctl
sleep 1.5
start_member 1
for client in "${clients[@]}"; do wait "$client"; done

# A server that accepts connections may not answer yet.
kill -STOP "${pids[1]}"
fails 5 'no answer' timeout 15 etcdctl watch a --dial-timeout 1s --command-timeout 500ms
