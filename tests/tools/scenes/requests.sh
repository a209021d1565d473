# shellcheck shell=bash
# Each way to delete a key is traced to its cause, whichever member took the request. The request
# log has a line for each write and no secret.
peer() { echo "m$1=http://127.0.0.1:2${1}80"; }
cluster=$(peer 1),$(peer 2)
# Neither member serves before the other one runs.
start_member 2 --request-log m2.requests &
second=$!
start_member 1
wait "$second"
other() { etcdctl --endpoints 127.0.0.1:2279 "$@"; }
blames() { etcdctl requests --deleted "$1" >blames.log && grep -E -- "$2" blames.log >/dev/null; }
grant() { etcdctl lease grant "$1" | cut -d' ' -f2; }

etcdctl put /expired hunter2 --lease "$(grant 2)" >/dev/null
etcdctl user add root:hunter2 >/dev/null
etcdctl auth enable &>/dev/null
fails 1 'user name is empty' etcdctl requests --slow
export ETCDCTL_USER=root:hunter2

etcdctl requests --follow --prefix /followed/ -w json >follow.log 2>&1 &
eventually sh -c 'etcdctl --endpoints 127.0.0.1:2279 get /followed/ && grep "\"member\":\"m2\".*Range" follow.log'

lease=$(grant 600)
odd=$'/odd \e[2J\xff'
for key in /range/{1..3} /txn "$odd"; do other put "$key" hunter2 >/dev/null; done
other put /revoked hunter2 --lease "$lease" >/dev/null
other del --prefix /range/ >/dev/null
printf '\ndel /txn\n\n\n' | etcdctl txn >/dev/null
other lease revoke "$lease" >/dev/null
etcdctl del "$odd" >/dev/null

blames /range/2 ' m2  root@127.0.0.1:[0-9]+  DeleteRange /range/ up to /range0  deleted /range/1, '
blames /txn ' m1  root@.* Txn delete /txn  deleted /txn at revision'
blames /revoked " m2  root@.* LeaseRevoke $lease  deleted /revoked"
blames "$odd" 'deleted "/odd \\x1b\[2J\\xff"'
eventually blames /expired '\(the leader\)  LeaseExpiry [0-9a-f]{16}  deleted /expired'
fails 0 'Found no such request since' etcdctl requests --deleted /range/4

eventually grep LeaseRevoke m2.requests
[[ $(jq -s 'map(select(.method == "Put")) | length' m2.requests) == 6 ]]
[[ $(cat m2.requests follow.log) != *hunter2* && $(<follow.log) != */range/* ]]

mkfifo pipe
fails 1 'must be a regular file' env -u ETCDCTL_USER etcd --data-dir piped --request-log pipe
