# shellcheck shell=bash
# Each member records the changes of members that it applies, also if no client asked for them.
logged() { jq -r 'select(.host == null) | .method + " " + .subject' "m$1.requests" | paste -sd,; }
votes() { etcdctl member list | grep "m$1.*false"; }
id_of() { etcdctl member list | grep ":2${1}80" | cut -d, -f1; }
start() { start_member "$1" --request-log "m$1.requests" --request-log-level deletes "${@:2}"; }
has_logged() { [[ $(logged "$1") =~ ^$2$ ]]; }

start 1
etcdctl member add gone --learner --peer-urls http://127.0.0.1:2980 >/dev/null
gone=$(id_of 9)
fails 1 'Peer URLs already exists' etcdctl member update "$gone" --peer-urls http://127.0.0.1:2180
etcdctl member update "$gone" --peer-urls http://127.0.0.1:2880 >/dev/null
etcdctl member remove "$gone" >/dev/null
by_client="MemberAdded learner $gone at 127.0.0.1:2980"
by_client+=",MemberUpdated learner $gone at 127.0.0.1:2880"
by_client+=",MemberRemoved learner $gone at 127.0.0.1:2880"
eventually has_logged 1 "$by_client"

# The new member adds and promotes itself through the peer port. It replays the earlier changes.
start 2 --join http://127.0.0.1:2180
eventually votes 2
second="$(id_of 2) at 127.0.0.1:2280"
joined="MemberAdded learner $second( named m2)?,MemberPromoted member $second named m2"
eventually has_logged 1 "$by_client,$joined"
eventually has_logged 2 "$joined"
etcdctl requests --deleted >list.log
[[ $(grep -c "(the cluster)  MemberPromoted \"member $second" list.log) == 2 ]]

# A start does not record earlier changes again, but it records those that it makes.
stop_member 2
stop_member 1
start 1 --force-new-cluster
eventually has_logged 1 "$by_client,$joined,MemberRemoved member $second named m2"
