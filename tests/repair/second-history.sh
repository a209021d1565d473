#!/usr/bin/env bash
# Tests with real processes that a member keeps sound data after an accident has begun a second
# history under the same ids, and that the operator can choose either history.
# Usage: tests/repair/second-history.sh [BIN_DIR [SCENE]]
# shellcheck disable=SC1091,SC2034,SC2154 # scenes.bash shares its variables.
source "$(dirname "${BASH_SOURCE[0]}")/scenes.bash"
urls=$(peer_url 1),$(peer_url 2),$(peer_url 3)
ETCD_INITIAL_CLUSTER=m1=$(peer_url 1),m2=$(peer_url 2),m3=$(peer_url 3)
export ETCD_INITIAL_CLUSTER

# write NUMBER PREFIX COUNT
write() {
  local i
  for ((i = 0; i < $3; i++)); do eventually ctl "$1" put "$2$i" "value-of-$2$i"; done
}
has_keys() { [[ $(count_keys "$1" "$2") == "$3" ]]; }
is_in_db() { grep -qa "value-of-$2" "$work/m$1/member/snap/db"; }

write_and_stop_all() {
  found 3
  write 1 old 10
  local number
  for number in 1 2 3; do eventually is_in_db "$number" old9; done
  sleep 0.5 # The flushes commit.
  crash 1 2 3
}

start_an_empty_majority() {
  rm -r "$work"/m[12]
  start 1
  start 2
  write 1 new "$1"
}

# Members 1 and 2 write so much that member 3 needs a snapshot, and shares no digest with them.
outvote_the_last_copy() {
  export ETCD_SNAPSHOT_COUNT=5 ETCD_SNAPSHOT_CATCHUP_ENTRIES=2
  write_and_stop_all
  start_an_empty_majority 300
  start 3
  eventually has_logged 3 "contradicts this member's data"
  ctl 1 put more value >/dev/null || fail "the majority takes no write"
  if ! is_in_db 3 old9 || is_in_db 3 new; then fail "the snapshot has replaced the db"; fi
}

the_operator_chooses_the_majority() {
  outvote_the_last_copy
  "$bin/etcdutl" rejoin "$work/m3" | grep -q "Nothing was changed" || fail "rejoin has acted"
  ! "$bin/etcdutl" rejoin "$work/m1" --yes &>"$work/out" || fail "a serving member gets a consent"
  consent 3
  eventually has_voters 1 3
  eventually has_keys 3 new 300
  grep -qa value-of-old9 "$work"/m3/member/damaged/*/snap/db || fail "the old db is not kept"
  ctl 3 doctor >"$work/out" || true
  grep -q "keeps its earlier data" "$work/out" || fail "the doctor does not name the kept files"
}

the_operator_chooses_the_fenced_member() {
  outvote_the_last_copy
  refuses "stop the other members" 3
  crash 1 2
  accepts "continues alone" 3 --yes
  eventually has_keys 3 old 10
  local number
  for number in 1 2; do
    consent "$number"
    start "$number"
  done
  eventually has_voters 3 3
  eventually has_keys 1 old 10
}

a_damaged_last_copy_is_rebuilt_from_its_own_wal() {
  write_and_stop_all
  rot 3 value-of-old5
  start_an_empty_majority 20
  start 3
  eventually has_logged 3 "member is fenced"
  eventually is_in_db 3 old5
}

# The second history has its second election at an index that member 3 has committed.
a_leader_with_another_term_fences_the_member() {
  write_and_stop_all
  start_an_empty_majority 1
  crash 1 2
  start 1
  start 2
  write 1 new 300
  start 3
  eventually has_logged 3 "another entry at the committed index"
}

the_fence_is_lifted_when_the_own_disks_return() {
  export ETCD_SNAPSHOT_COUNT=5 ETCD_SNAPSHOT_CATCHUP_ENTRIES=2
  write_and_stop_all
  mkdir "$work/disks"
  cp -a "$work"/m[12] "$work/disks"
  start_an_empty_majority 300
  start 3
  eventually has_logged 3 "member is fenced"
  crash 1 2
  rm -r "$work"/m[12]
  mv "$work/disks/m1" "$work"
  start 1
  eventually has_keys 3 old 10
}

# Its files name no other member. Without a place for a learner, its rejoin stops half way.
a_forced_member_rejoins_though_it_is_interrupted() {
  found 3
  eventually ctl 2 member add m4 --learner --peer-urls "$(peer_url 4)"
  crash 1 2 3
  start 1 --force-new-cluster
  eventually ctl 1 put forced value
  crash 1
  start 2
  start 3
  write 2 later 3
  consent 1
  start 1
  eventually has_logged 1 "as many learners as"
  crash 1
  rm -r "$work"/m1/member/{snap,wal}
  eventually ctl 2 member remove "$(ctl 2 member list | grep unstarted | cut -d, -f1)"
  ETCD_INITIAL_CLUSTER=m1=$(peer_url 1) start 1
  eventually has_voters 2 3
  eventually has_keys 1 later 3
}

a_restored_host_exits_beside_the_old_members() {
  export ETCD_JOIN=$urls
  found 3
  eventually ctl "1,127.0.0.1:23792,127.0.0.1:23793" move-leader "$(printf %x "$(field 1 MemberID)")"
  write 1 old 5
  ctl 1 snapshot save "$work/snapshot" &>/dev/null
  write 3 later 300 # The others forget the digest by which they would fence member 3.
  crash 3
  rm -r "$work/m3"
  "$bin/etcdutl" snapshot restore "$work/snapshot" --name m3 --data-dir "$work/m3" \
    --initial-cluster "$ETCD_INITIAL_CLUSTER" --initial-advertise-peer-urls "$(peer_url 3)" \
    &>"$work/out"
  start 3
  eventually has_exited 3
  has_logged 3 "is out of range" || fail "m3 exits for another reason"
  rm -r "$work/m3/member/wal"
  start 3
  eventually has_exited 3
  has_logged 3 "has just been restored" || fail "m3 exits for another reason without its WAL"
  [[ ! -e $work/m3/member/damaged ]] || fail "m3 has set its files aside"
}

# With these flags a member expects to be removed, but not by a minority.
a_majority_outlasts_a_forced_member() {
  export ETCD_JOIN=$urls ETCD_REMOVE_ABSENT_AFTER=10m
  found 3
  crash 1
  write 2 later 5
  crash 2 3
  start 1 --force-new-cluster
  write 1 forced 20
  ctl 1 compact "$(field 1 Revision)" >/dev/null
  local number
  for number in 2 3; do start "$number"; done
  for number in 2 3; do
    eventually has_exited "$number"
    has_logged "$number" "cannot confirm the removal" || fail "m$number exits for another reason"
  done
  crash 1
  for number in 2 3; do start "$number"; done
  eventually has_keys 2 later 5
}

a_member_returns_if_the_hash_proves_its_history() {
  export ETCD_JOIN=$urls
  found 3
  local id
  id=$(printf %x "$(field 3 MemberID)")
  crash 3
  eventually ctl 1 member remove "$id"
  write 1 later 3
  start 3
  eventually has_voters 1 3
}

a_db_of_another_history_stays_though_the_wal_is_lost() {
  export ETCD_JOIN=$urls
  write_and_stop_all
  mv "$work/m3" "$work/disk"
  rm -r "$work"/m[12] "$work/disk/member/wal"
  found 3
  write 1 new 20
  crash 3
  rm -r "$work/m3"
  mv "$work/disk" "$work/m3"
  start 3
  eventually has_exited 3
  has_logged 3 "lacks writes that the database has" || fail "m3 exits for another reason"
}

disks_that_are_mounted_late_are_noticed() {
  export ETCD_JOIN=$urls
  found 3
  crash 2 3
  local number
  for number in 2 3; do
    mv "$work/m$number" "$work/disk$number"
    mkdir "$work/m$number"
    start "$number"
    eventually has_logged "$number" "waiting to join a cluster"
  done
  for number in 2 3; do mv "$work/disk$number/member" "$work/m$number"; done
  eventually ctl 2 put again value
}

# Without a leader, the joiner gets no entry before it stops.
an_interrupted_joiner_notices_its_removal() {
  found 3
  local id
  eventually ctl 1 member add m4 --learner --peer-urls "$(peer_url 4)"
  id=$(ctl 1 member list | grep unstarted | cut -d, -f1)
  crash 2 3
  eventually has_logged 1 "lost leader"
  ETCD_INITIAL_CLUSTER+=,m4=$(peer_url 4) start 4 --initial-cluster-state existing
  eventually has_logged 4 "bootstrap successfully"
  crash 4
  start 2
  start 3
  eventually ctl 1 member remove "$id"
  start 4 --join "$urls"
  eventually has_voters 1 4
}

# The name of member 3 leads to member 3 on each host but that of its copy.
a_copy_of_a_running_member_does_not_remove_it() {
  export ETCD_JOIN=$urls NO_PROXY='*'
  ETCD_INITIAL_CLUSTER=${ETCD_INITIAL_CLUSTER%,*},m3=http://third:23803
  echo "127.0.0.1 third" >"$work/hosts"
  echo "127.0.0.4 third" >"$work/hosts-of-copy"
  mount --bind "$work/hosts" /etc/hosts
  start 1
  start 2
  start 3 --initial-advertise-peer-urls http://third:23803
  eventually has_voters 1 3
  # shellcheck disable=SC2016
  run_as=(unshare --mount sh -c 'mount --bind "$0" /etc/hosts && exec "$@"' "$work/hosts-of-copy")
  start 4 --name m3 --initial-advertise-peer-urls http://third:23803 \
    --listen-peer-urls http://127.0.0.4:23803
  eventually has_logged 4 "is connected to member"
  ctl 3 put again value >/dev/null || fail "m3 does not serve"
}

play the_operator_chooses_the_majority the_operator_chooses_the_fenced_member \
  a_restored_host_exits_beside_the_old_members a_majority_outlasts_a_forced_member \
  a_member_returns_if_the_hash_proves_its_history \
  a_db_of_another_history_stays_though_the_wal_is_lost disks_that_are_mounted_late_are_noticed \
  an_interrupted_joiner_notices_its_removal a_copy_of_a_running_member_does_not_remove_it \
  a_damaged_last_copy_is_rebuilt_from_its_own_wal a_leader_with_another_term_fences_the_member \
  the_fence_is_lifted_when_the_own_disks_return a_forced_member_rejoins_though_it_is_interrupted
