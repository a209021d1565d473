#!/usr/bin/env bash
# Tests the built programs with members whose states differ, and with sound ones that Go's etcd has
# run before.
# Usage: tests/repair/differs.sh BIN_DIR [SCENE...]
# shellcheck disable=SC1091,SC2154 # scenes.bash shares its variables.
source "$(dirname "${BASH_SOURCE[0]}")/scenes.bash"
theirs=$root/build/reference/etcd
if [[ $$ != 1 ]]; then
  if ! unshare --net --mount true 2>/dev/null; then
    echo "skipped: tests/repair/differs.sh needs namespaces"
    exit 0
  fi
  # All ports and processes end with these namespaces.
  exec unshare --net --mount --pid --fork --kill-child --mount-proc bash "$0" "$bin" "${@:2}"
fi
ip link set lo up
work=$(mktemp -d)
verdict='"state differs from the majority"'
cluster=m1=http://127.0.0.1:23801,m2=http://127.0.0.1:23802,m3=http://127.0.0.1:23803
export ETCD_INITIAL_CLUSTER=$cluster

stop_all() {
  {
    kill -9 "${pids[@]}" || true
    wait "${pids[@]}" || true
  } 2>/dev/null
  pids=()
}
trap 'stop_all; rm -rf "$work"' EXIT

value() { ctl "$1" get --consistency s --print-value-only key; }
has_metric() { grep -qE "^$2" <(curl --silent --max-time 2 "127.0.0.1:2379$1/metrics"); }

stop() {
  kill "${pids[$1]}"
  wait "${pids[$1]}" 2>/dev/null || true
}

# make_snapshot NAME VALUE... saves a db in which `key` has had these values.
make_snapshot() {
  local one
  ETCD_INITIAL_CLUSTER=m4=http://127.0.0.1:23804 start 4
  eventually ctl 4 get key
  for one in "${@:2}"; do ctl 4 put key "$one" >/dev/null; done
  ctl 4 snapshot save "$work/$1.db" &>/dev/null
  stop 4
  rm -r "$work/m4"
}

# restore NUMBER SNAPSHOT
restore() {
  rm -rf "$work/m$1"
  "$bin/etcdutl" snapshot restore "$work/$2.db" --name "m$1" --data-dir "$work/m$1" \
    --initial-cluster "$cluster" --initial-advertise-peer-urls "http://127.0.0.1:2380$1" \
    >>"$work/restore.log" 2>&1 || fail "the restore of m$1 failed"
}

restore_all() {
  restore 1 right
  restore 2 right
  restore 3 "$1"
}

is_repaired() { has_logged 3 "repair has finished" && [[ $(value 3) == right ]]; }

expect_only_m3_to_differ() {
  eventually has_logged 3 "$verdict"
  eventually ctl 1 put other value
  [[ -z $(value 3 2>/dev/null) ]] || fail "a fenced member serves"
  ! has_logged 3 "restarting for a repair" || fail "m3 has left without a consent"
  consent 3
  eventually is_repaired
  eventually has_voters 1 3
  ! grep -qF "$verdict" "$work"/m[12].log || fail "a sound member was fenced"
  [[ -z $(ctl 1 alarm list) ]] || fail "there is an alarm"
}

# All three have the same cluster id, index and revision.
restored_from_another_snapshot() {
  restore_all wrong
  start 1
  start 2
  eventually ctl 1 get key
  eventually ctl 2 get key
  start 3
  expect_only_m3_to_differ
  # The comparison comes first: the member logs that it serves only after its verdict.
  [[ $(grep -oE -m1 "$verdict|ready to serve client requests" "$work/m3.log") == "$verdict" ]] ||
    fail "m3 served before its verdict"
}

# The member applies the whole log to a db that has all of it already.
restored_alone() {
  for member in 1 2 3; do start "$member"; done
  eventually ctl 3 put key right
  ctl 3 snapshot save "$work/own.db" &>/dev/null
  stop_all
  restore 3 own
  for member in 1 2 3; do start "$member"; done
  expect_only_m3_to_differ
}

without_a_majority() {
  restore_all wrong
  start 1
  start 3
  for member in 1 3; do
    eventually has_metric "$member" "etcdpp_digest_disputed 1"
    has_logged "$member" "members differ, and no majority shows which is right" || fail "no log line"
    ! has_logged "$member" "$verdict" || fail "m$member was fenced without a majority"
  done
  [[ $(value 1) == right && $(value 3) == wrong ]] || fail "a member has stopped serving"
}

# After the restart, only one other member is left, so no majority could repeat the verdict.
fenced_across_a_restart() {
  restore_all wrong
  for member in 1 2 3; do start "$member"; done
  eventually has_logged 3 "$verdict"
  kill -STOP "${pids[1]}" "${pids[2]}"
  eventually test -e "$work/m3/member/repair"
  stop_all
  start 3
  start 1
  eventually has_metric 3 'etcdpp_condition\{condition="differs"\} 1'
  ctl 3 endpoint status | grep -q condition:differs || fail "Status does not show the fence"
  [[ -z $(value 3 2>/dev/null) ]] || fail "the restart has lifted the fence"
}

has_bases() { (($(find "$work/archive" -name base.json 2>/dev/null | wc -l) >= $1)); }

# The wrong member leads and writes the archive until the third one makes a majority.
wrong_writer_of_the_archive() {
  restore_all wrong
  start 3 --archive-to "$work/archive"
  start 2
  eventually ctl 3 get key
  eventually ctl "2,127.0.0.1:23793" move-leader "$(printf %x "$(field 3 MemberID)")"
  eventually has_bases 1
  start 1 --archive-to "$work/archive"
  expect_only_m3_to_differ
  eventually has_bases 2
  "$bin/etcdutl" archive restore "$work/archive" --name m4 --data-dir "$work/m4" \
    --initial-cluster m4=http://127.0.0.1:23804 >>"$work/restore.log" 2>&1 ||
    fail "the archive cannot be restored"
  ETCD_INITIAL_CLUSTER=m4=http://127.0.0.1:23804 start 4
  eventually value 4
  [[ $(value 4) == right ]] || fail "the archive has kept the wrong state"
}

# Only an old revision differs, which the digest does not cover.
another_history() {
  restore_all history
  for member in 1 2 3; do start "$member" --corrupt-check-time 500ms; done
  expect_only_m3_to_differ
}

# Each member's db is written by Go's etcd up to another index, with another least TTL.
sound_after_gos_etcd() {
  local member lease
  [[ -x $theirs ]] || return 0
  for member in 1 2 3; do program=$theirs start "$member" --election-timeout "${member}500"; done
  for member in 1 2 3; do
    eventually ctl 1 put key "$member"
    lease=$(ctl 1 lease grant 600 | cut -d' ' -f2)
    {
      ctl 1 put "leased$member" value --lease "$lease"
      ctl 1 put deleted value
      ctl 1 del deleted
      ctl 1 compact "$(field 1 Revision)"
      ctl 1 user add "user$member:secret"
      ctl 1 role add "role$member"
      ctl 1 role grant-permission "role$member" read a b
      ctl 1 user grant-role "user$member" "role$member"
      ctl 1 lease grant 1
    } >/dev/null || fail "a request failed"
    stop "$member"
    start "$member" --election-timeout "${member}500"
    eventually ctl "$member" get key
  done
  for member in 2 3; do
    eventually has_metric "$member" "etcdpp_digest_agreed_time_seconds [1-9]"
  done
  ! grep -qE "$verdict|members differ" "$work"/m?.log || fail "sound members differ"
}

make_snapshot right old right
make_snapshot wrong old wrong
make_snapshot history other right
scenes=("${@:2}")
((${#scenes[@]} > 0)) || scenes=(restored_from_another_snapshot restored_alone without_a_majority
  fenced_across_a_restart wrong_writer_of_the_archive another_history sound_after_gos_etcd)
for scene in "${scenes[@]}"; do
  "$scene"
  echo "ok: ${scene//_/ }"
  stop_all
  rm -rf "$work"/m? "$work"/*.log "$work/archive"
done
