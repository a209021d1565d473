#!/usr/bin/env bash
# Tests `etcdutl recover` with real processes.
# Usage: tests/repair/lost-quorum.sh [BIN_DIR [SCENE]]
# shellcheck disable=SC1091,SC2034,SC2154 # scenes.bash shares its variables.
source "$(dirname "${BASH_SOURCE[0]}")/scenes.bash"
theirs=$root/build/reference/etcd

count_members() { ctl "$1" member list | wc -l; }

# Root runs the command on the folder of another user.
one_of_two_loses_nothing_with_tls_and_auth() {
  use_tls
  local as_nobody=(setpriv --reuid 65534 --regid 65534 --clear-groups)
  if "${as_nobody[@]}" "$bin/etcd" --version >/dev/null 2>&1; then
    run_as=("${as_nobody[@]}")
    chmod 777 "$work"
  fi
  found 2
  enable_auth 1
  local leader=1 follower=2
  [[ $(field 1 Leader) == "$(field 1 MemberID)" ]] || leader=2 follower=1
  write_until_exit "$leader" key &
  eventually has_acknowledged 10
  crash "$follower" "$leader"
  start "$follower"
  eventually test -e "$work/m$follower/member/survivors"
  accepts "Nothing acknowledged is lost unless m$leader has continued alone" "$follower" --yes
  eventually ctl "$follower" put again value
  check_acknowledged "$follower"
  ! ETCDCTL_USER='' ctl "$follower" get first 2>/dev/null || fail "authentication is off"
  start "$leader"
  eventually has_logged "$leader" "permanently removed from the cluster"
}

a_stopped_survivor_of_three_bumps_and_grows() {
  found 3 --wal-dir "$work/wal@"
  refuses "cannot read a member's data" 9
  crash 1
  refuses "give --wal-dir" 1 --yes
  refuses "a quorum is alive" 1 --yes --wal-dir "$work/wal1"
  crash 2 3
  cp "$root/src/node/repair/testdata/note-1" "$work/m1/member/repair"
  refuses "waits for a repair" 1 --yes --wal-dir "$work/wal1"
  rm "$work/m1/member/repair"
  accepts "may be lost" 1 --wal-dir "$work/wal1"
  [[ ! -e $work/m1/member/recovery-order ]] || fail "there is an order without --yes"
  accepts "Start the server" 1 --yes --wal-dir "$work/wal1"
  start 1 --wal-dir "$work/wal1"
  eventually ctl 1 put again value
  local bumped
  bumped=$(field 1 Revision)
  ((bumped > 10 ** 15)) || fail "the revision was not bumped"
  ! ctl 1 get first --rev 2 2>/dev/null || fail "old revisions are not compacted"
  eventually ctl 1 member add m4 --peer-urls "$(peer_url 4)" --learner
  start 4 --initial-cluster "m1=$(peer_url 1),m4=$(peer_url 4)" --initial-cluster-state existing
  eventually ctl 4 get first --consistency s
  [[ $(field 4 Revision) == "$bumped" ]] || fail "a new member lacks the bump"
  crash 1 4
  refuses "a quorum is alive" 1 --yes --wal-dir "$work/wal1"
  [[ -x $theirs ]] || return 0
  program=$theirs start 1 --wal-dir "$work/wal1"
  eventually ctl 1 put under-go value
  [[ $(field 1 Revision) == $((bumped + 1)) ]] || fail "Go's etcd has another revision"
}

a_second_recovery_raises_the_revision() {
  found 2
  crash 2
  accepts "continues alone" 1 --yes
  eventually ctl 1 put later value
  local before
  before=$(field 1 Revision)
  crash 1
  accepts "unless m1 has continued alone" 2 --yes
  start 2
  eventually ctl 2 get first
  (($(field 2 Revision) > before)) || fail "the revision has gone back"
}

# Member 3 is removed in its absence, and member 2 while it runs. Then member 1 is lost.
a_removed_member_is_recovered() {
  export ETCD_JOIN ETCD_SHRINK_ON_STOP=true
  ETCD_JOIN=$(peer_url 1),$(peer_url 2),$(peer_url 3)
  found 3
  crash 3
  eventually ctl 1 member remove m3
  eventually ctl 2 put later value
  ctl 2 move-leader "$(printf %x "$(field 1 MemberID)")" >/dev/null 2>&1 || true
  eventually ctl 1 member remove m2
  eventually has_exited 2
  # This learner takes the place that member 2 would need for its return.
  eventually ctl 1 member add m4 --peer-urls "$(peer_url 4)" --learner
  start 2
  eventually has_logged 2 "repair is waiting"
  crash 1
  accepts "may be lost: the cluster has removed this member" 2 --yes
  eventually ctl 2 put again value
  [[ $(count_keys 2 later) == 1 ]] || fail "the last write is lost"
  consent 3
  start 3
  eventually has_voters 2 2
}

a_living_quorum_is_left_alone() {
  found 3
  refuses "reports no lost quorum" 1 --yes --timeout 3s
  crash 1 2 3
  accepts "Start the server" 1 --yes
  # The others were not lost after all. Go's members show no state.
  [[ ! -x $theirs ]] || local program=$theirs
  start 2
  start 3
  eventually ctl 2 get first
  refuses "a quorum is alive" 1
  program='' start 1
  eventually has_logged 1 "dropped the recovery order"
  eventually ctl 1 put again value
  [[ $(count_members 1) == 3 ]] || fail "members were removed"
}

# Until its election timeout, the other survivor still has a leader.
is_refused_for_newer_log() {
  ! "$bin/etcdutl" recover "$work/m$1" --yes >"$work/out" 2>&1 && grep -q "newer log" "$work/out"
}

a_damaged_survivor_does_not_block_the_recovery() {
  found 5
  ctl 1 put key precious-value >/dev/null
  eventually ctl 2 get key
  crash 3 4 5
  rot 1 precious-value
  ! ctl 1 get key --consistency s &>/dev/null || fail "the damaged value is served"
  accepts "continues alone" 2 --yes
  ! has_logged 1 "restarting for a repair" || fail "the damaged member has left"
}

only_one_of_two_survivors_continues() {
  found 5
  crash 1
  eventually ctl 2 put later value
  eventually ctl 3 get later
  crash 3 4 5
  eventually is_refused_for_newer_log 1
  crash 2
  start 2
  start 3
  local number commands=() succeeded=()
  eventually test -e "$work/m2/member/survivors" -a -e "$work/m3/member/survivors"
  for number in 2 3; do
    "$bin/etcdutl" recover "$work/m$number" --yes >"$work/recover$number.log" 2>&1 &
    commands[number]=$!
  done
  for number in 2 3; do ! wait "${commands[number]}" || succeeded+=("$number"); done
  ((${#succeeded[@]} == 1)) || fail "${#succeeded[@]} survivors continue alone"
  eventually ctl "${succeeded[0]}" get later
  eventually has_logged $((5 - succeeded[0])) "permanently removed from the cluster"
}

is_archived() { "$bin/etcdutl" archive get --at newest "$work/archive" "$1" | grep -q value; }

# Member 2 has lost its disk, and member 3 was only down.
members_with_join_return() {
  export ETCD_JOIN ETCD_REMOVE_ABSENT_AFTER=10m
  ETCD_JOIN=$(peer_url 1),$(peer_url 2),$(peer_url 3)
  found 3
  crash 2 3
  rm -r "$work/m2"
  start 2
  accepts "continues alone" 1 --yes
  grep -q "empty, no log" "$work/out" || fail "the empty member is not shown"
  eventually has_voters 1 2
  start 3
  eventually has_exited 3
  has_logged 3 "cannot confirm the removal" || fail "m3 does not say why it exits"
  consent 3
  start 3 --repair never
  eventually has_voters 1 3
  [[ $(ctl 1 endpoint hashkv --cluster | cut -d, -f2 | sort -u | wc -l) == 1 ]] ||
    fail "the members differ"
}

# Member 1 stops, and the others are lost after they have archived one more key.
fall_behind_the_archive() {
  found 3 --archive-to "$work/archive"
  eventually knows_all_writers 1
  crash 1
  eventually ctl 2 put only-archived value
  eventually is_archived only-archived
}

knows_all_writers() { [[ $(grep -o '"live"' "$work/m$1/member/archive.json" | wc -l) == 3 ]]; }

later_writes_are_taken_from_the_archive() {
  fall_behind_the_archive
  local cluster
  cluster=$(field 2 ClusterID)
  crash 2 3
  refuses "--archive-to, or --ignore-archive" 1 --yes
  refuses "cannot be read" 1 --yes --archive-to "$work/elsewhere"
  accepts "may be lost" 1 --ignore-archive
  start 1 --archive-to "$work/archive"
  eventually test -e "$work/m1/member/survivors"
  accepts "put     only-archived" 1 --yes
  eventually ctl 1 put again value
  [[ $(count_keys 1 only-archived) == 1 ]] || fail "the archived key is lost"
  [[ $(field 1 ClusterID) == "$cluster" ]] || fail "the cluster has another id"
  eventually is_archived again
}

later_writes_of_an_unknown_writer_need_a_restore() {
  fall_behind_the_archive
  crash 2 3
  rm "$work/m1/member/archive.json"
  refuses "put     only-archived" 1 --yes --archive-to "$work/archive"
  PATH=$bin:$PATH bash -c "$(grep 'etcdutl archive restore' "$work/out")" \
    >"$work/restore.log" 2>&1 || fail "the command that recover names has failed"
  start 1 --archive-to "$work/archive"
  eventually ctl 1 put again value
  [[ $(count_keys 1 only-archived) == 1 ]] || fail "the archived key is lost"
}

# Each of two members is in every quorum, so only the archive shows that the other has gone on.
the_archive_reveals_an_earlier_recovery() {
  found 2 --archive-to "$work/archive"
  eventually is_archived first
  crash 1
  accepts "continues alone" 2 --yes
  eventually ctl 2 put only-archived value
  eventually is_archived only-archived
  crash 2
  "$bin/etcdutl" recover "$work/m1" --archive-to "$work/archive" >"$work/out" 2>&1 || true
  grep -q "reaches further" "$work/out" || fail "recover does not show the later writes"
  ! grep -q "Nothing acknowledged is lost" "$work/out" || fail "recover says that nothing is lost"
}

# Member 1 is in a network of its own, and only the archive shows that the others work.
a_growing_archive_reveals_a_partition() {
  fall_behind_the_archive
  write_until_exit 2 key &
  ! unshare --net "$bin/etcdutl" recover "$work/m1" --yes --archive-to "$work/archive" \
    >"$work/out" 2>&1 || fail "recover has succeeded"
  grep -q "the archive is growing" "$work/out" || fail "recover does not say why it refuses"
}

play one_of_two_loses_nothing_with_tls_and_auth a_stopped_survivor_of_three_bumps_and_grows \
  a_living_quorum_is_left_alone only_one_of_two_survivors_continues \
  later_writes_are_taken_from_the_archive later_writes_of_an_unknown_writer_need_a_restore \
  the_archive_reveals_an_earlier_recovery a_growing_archive_reveals_a_partition \
  members_with_join_return a_second_recovery_raises_the_revision a_removed_member_is_recovered \
  a_damaged_survivor_does_not_block_the_recovery
