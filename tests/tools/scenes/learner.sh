# shellcheck shell=bash disable=SC2034,SC2154  # scene.sh shares its variables.
# A learner takes part in the maintenance of a cluster that has users.

start_member 1
etcdctl member add m2 --learner --peer-urls http://127.0.0.1:2280 >/dev/null
cluster=m1=http://127.0.0.1:2180,m2=http://127.0.0.1:2280
start_member 2 --initial-cluster-state existing
echo 'two words' | etcdctl user add root --interactive=false >/dev/null
etcdctl auth enable >/dev/null
export ETCDCTL_USER='root:two words'
for command in defrag 'endpoint health' 'endpoint hashkv'; do
  # shellcheck disable=SC2086  # The command has two words.
  etcdctl $command --cluster &>command.log
  grep -q 127.0.0.1:2279 command.log
done

# The learner keeps naming its leader after the only voter has died.
unset ETCDCTL_USER
etcdctl --user 'root:two words' auth disable >/dev/null
eventually etcdctl --endpoints 127.0.0.1:2279 endpoint health
stop_member 1 KILL
fails 1 'is unhealthy' etcdctl --endpoints 127.0.0.1:2279 endpoint health --command-timeout 1s
