#!/usr/bin/env bash
# Tests with real processes that a single member repairs itself from its archive or its WAL.
# Usage: [RUNS=100] tests/repair/from-archive.sh [BIN_DIR [SCENE]]
# shellcheck disable=SC1091,SC2034,SC2154 # scenes.bash shares its variables.
source "$(dirname "${BASH_SOURCE[0]}")/scenes.bash"

# A restore is the founding here, so that the WAL alone cannot rebuild the db.
found_by_restore() {
  start 1
  eventually ctl 1 put first value
  ctl 1 snapshot save "$work/snapshot" >/dev/null 2>&1
  crash 1
  rm -r "$work/m1"
  "$bin/etcdutl" snapshot restore "$work/snapshot" --data-dir "$work/m1" --name m1 \
    --initial-cluster "m1=$(peer_url 1)" --initial-advertise-peer-urls "$(peer_url 1)" 2>/dev/null
}

start_archived() { start 1 --archive-to "$work/archive" --snapshot-count 7 "$@"; }
is_archived() { "$bin/etcdutl" archive get --at newest "$work/archive" "$@" | grep -q value; }
count_repairs() { grep -c "rebuilt the database from the archive" "$work/m1.log" || true; }

# The member is killed under load, so its archive ends before its WAL and often before its snapshot.
a_sound_wal_loses_nothing_with_tls_auth_and_encryption() {
  use_tls
  if command -v age-keygen >/dev/null; then
    age-keygen -o "$work/key" 2>/dev/null
    export ETCD_ARCHIVE_KEY_FILE=$work/key
  fi
  found_by_restore
  start_archived
  eventually is_archived first
  enable_auth 1
  local run id writer compacted
  id=$(field 1 ClusterID)/$(field 1 MemberID)
  : >"$work/acknowledged"
  for ((run = 1; run <= ${RUNS:-2}; run++)); do
    ctl 1 put "run$run" value >/dev/null
    compacted=$(field 1 Revision)
    ctl 1 compact "$compacted" >/dev/null
    write_until_exit 1 "key$run-" &
    writer=$!
    eventually has_acknowledged $(($(wc -l <"$work/acknowledged") + 10 + RANDOM % 20))
    crash 1
    wait "$writer"
    if ((run % 2)); then rm "$work/m1/member/snap/db"; else truncate -s 9000 "$work/m1/member/snap/db"; fi
    rm -f "$work/m1/member/repair" # It allows three repairs a day.
    start_archived
    eventually ctl 1 get first
    check_acknowledged 1
    (($(count_repairs) == run)) || fail "the archive was not the source"
    ! ctl 1 get first --rev $((compacted - 1)) 2>/dev/null || fail "a compaction is lost"
  done
  [[ $(field 1 ClusterID)/$(field 1 MemberID) == "$id" ]] || fail "an id has changed"
  ! ETCDCTL_USER='' ctl 1 get first 2>/dev/null || fail "authentication is off"
}

the_archive_of_a_twin_is_not_taken() {
  found_by_restore
  cp -a "$work/m1" "$work/original"
  start_archived
  eventually ctl 1 put twin value
  eventually is_archived twin
  crash 1
  rm -r "$work/m1"
  mv "$work/original" "$work/m1"
  start 1 --archive-to "$work/other" --snapshot-count 7
  for _ in {1..20}; do eventually ctl 1 put own value; done
  crash 1
  rm "$work/m1/member/snap/db"
  start_archived
  eventually has_exited 1
  has_logged 1 "names no writer of the archive" || fail "the member does not say why it exits"
}

a_lost_wal_needs_repair_lossy() {
  start_archived --repair lossy
  eventually ctl 1 put first value
  eventually is_archived first
  crash 1
  rm -r "$work/m1/member/wal"
  start_archived
  eventually has_exited 1
  start_archived --repair lossy
  eventually ctl 1 put second value
  [[ $(count_keys 1 first) == 1 ]] || fail "an archived key is lost"
  [[ $(field 1 Revision) == 2000000001 ]] || fail "the revision was not bumped"
  [[ -e $work/m1/before-repair/snap/db ]] || fail "the old files were not kept"
  eventually is_archived second
  crash 1
  rm -r "$work/m1"
  start_archived --repair lossy
  eventually ctl 1 get first
  [[ $(count_keys 1 second) == 1 ]] || fail "a key of the restored cluster is lost"
}

a_sound_db_is_not_replaced_by_an_older_archive() {
  start_archived
  eventually ctl 1 put first value
  eventually is_archived first
  crash 1
  start 1
  eventually ctl 1 put later unarchived
  eventually grep -qa unarchived "$work/m1/member/snap/db"
  sleep 0.5 # The flush commits.
  crash 1
  mv "$work/m1/member/wal" "$work/wal"
  start_archived --repair lossy
  eventually has_exited 1
  has_logged 1 "sound and newer than the archive" || fail "the member does not say why it exits"
  mv "$work/wal" "$work/m1/member/wal"
  start_archived --repair lossy
  eventually ctl 1 get later
  [[ $(count_keys 1 later) == 1 ]] || fail "the key is lost"
}

# Later writes do not touch the page of this key.
put_precious_key() {
  eventually ctl 1 put key precious-value
  for _ in {1..6}; do ctl 1 put padding "$(printf '%020000d' 0)" >/dev/null; done
}

# repairs_under_load SOURCE: member 1 runs, and makes its new db before it restarts.
repairs_under_load() {
  put_precious_key
  : >"$work/acknowledged"
  write_until_exit 1 load &
  eventually has_acknowledged 20
  [[ $1 == WAL ]] || eventually is_archived key
  rot 1 precious-value
  ctl 1 get key &>/dev/null || true # The scrub may have met the damage already.
  eventually has_logged 1 "\"source\":\"$1\""
  eventually ctl 1 get key
  [[ $(ctl 1 get key --print-value-only) == precious-value ]] || fail "the value is wrong"
  cp "$work/acknowledged" "$work/so-far"
  ctl 1 get --prefix --keys-only '' >"$work/keys"
  ! grep -vxFf "$work/keys" "$work/so-far" || fail "these acknowledged writes are lost"
}

a_running_member_rebuilds_from_its_wal() {
  start 1 --snapshot-count 7
  repairs_under_load WAL
}

a_running_member_rebuilds_from_its_archive() {
  found_by_restore
  start_archived
  repairs_under_load archive
}

a_member_without_a_source_keeps_serving() {
  found_by_restore
  start 1 --archive-to "$work/archive"
  put_precious_key
  eventually is_archived first
  mount -t tmpfs -o ro none "$work/archive"
  rot 1 precious-value
  ! ctl 1 get key &>/dev/null || fail "the damaged value is served"
  eventually has_logged 1 "repair is waiting"
  ctl 1 put later value >/dev/null || fail "the member takes no write"
  ! has_logged 1 "restarting for a repair" || fail "the member has left"
  umount -l "$work/archive"
  eventually has_logged 1 "repair has finished"
}

the_archive_of_a_running_cluster_is_not_restored() {
  start_archived
  eventually ctl 1 put first value
  eventually is_archived first
  start 2 --archive-to "$work/archive" --repair lossy
  eventually has_exited 2
  has_logged 2 "not of this member alone" || fail "the member does not say why it exits"
  write_until_exit 1 key &
  start 3 --archive-to "$work/archive" --repair lossy --name m1
  eventually has_exited 3
  has_logged 3 "still growing" || fail "the member does not say why it exits"
}

play a_sound_wal_loses_nothing_with_tls_auth_and_encryption the_archive_of_a_twin_is_not_taken \
  a_lost_wal_needs_repair_lossy the_archive_of_a_running_cluster_is_not_restored \
  a_sound_db_is_not_replaced_by_an_older_archive a_running_member_rebuilds_from_its_wal \
  a_running_member_rebuilds_from_its_archive a_member_without_a_source_keeps_serving
