#!/usr/bin/env bash
# The scenes of ./run. Each is the first process of its namespaces, so its servers exit with it.
set -euxo pipefail

# await COMMAND...: repeats the command until it succeeds, for 40 s at most.
await() {
  local until=$((SECONDS + 40))
  until "$@" &>/dev/null; do
    ((SECONDS < until))
    sleep 0.1
  done
}

# start FOLDER [FLAG...]: starts a server, whose log is FOLDER.out.
start() {
  rm -f "$1.out"
  etcd --data-dir "$@" &>"$1.out" &
  server=$!
  await grep -q 'ready to serve client requests' "$1.out"
}
start_archiving() {
  start "$1" --archive-to archive "${@:2}"
  await grep -q '"archiving"' "$1.out"
  await etcdutl archive list archive
}
start_with_copy() {
  start_archiving "$@"
  await grep -q 'stored a copy' "$1.out"
}
stop() {
  kill "$server"
  wait "$server" || true
}

# put KEY VALUE: returns when a log file has the change.
put() {
  etcdctl put "$@"
  await grep_log "$1"
}
grep_log() { etcdutl archive log archive "$1" --accept-less | grep "$1"; }
value_at() { etcdutl archive get archive "$1" --print-value-only --at "${@:2}"; }
restore() { etcdutl archive restore archive --name default --data-dir "$@"; }
metric() { curl -s --noproxy '*' http://127.0.0.1:2379/metrics | grep -x "etcdpp_archive_$1"; }

# refuses TEXT COMMAND...: the command must fail with that text, which refusal.out keeps.
refuses() {
  if "${@:2}" &>refusal.out; then return 1; fi
  grep -- "$1" refusal.out
}
# Prints the id of the n-th choice in the last refusal.
choice() { sed -n 's/.*--history \([0-9a-f]*\) .*/\1/p' refusal.out | sed -n "$1p"; }

scene_empty_member() {
  start_with_copy data
  put key real
  stop
  rm -r data
  start_with_copy data
  grep '"level":"error".*another history' data.out
  metric 'foreign_histories 1'
  stop
  refuses 'several histories' etcdutl archive check archive
  refuses 'several histories' restore new
  local real empty
  real=$(choice 1) empty=$(choice 2)
  [[ $(value_at key newest --history "$real") == real ]]
  etcdutl archive remove archive --history "$empty" | grep 'Nothing was removed'
  etcdutl archive remove archive --history "$empty" --write
  refuses 'only history' etcdutl archive remove archive --history "$real" --write
  restore new | grep 'Restored revision 2 '
}

scene_reverted_machine() {
  start_with_copy data
  put common value
  stop
  cp -a data earlier
  start_archiving data
  put lost value
  stop
  start earlier --archive-to archive
  etcdctl put other value
  await grep -q 'another history' earlier.out
  await grep_log other
  stop
  refuses 'several histories' restore new
  local first second
  first=$(choice 1) second=$(choice 2)
  etcdutl archive log archive --history "$first" | awk '{print $4}' | xargs >keys.out
  etcdutl archive log archive --history "$second" | awk '{print $4}' | xargs >>keys.out
  grep -x 'common lost' keys.out
  grep -xE 'common( other)?' keys.out
}

# The copy's list of writers is from before the crash, and its log has grown since.
scene_copy_that_ran_without_archive() {
  start_with_copy data
  put common value
  kill -9 "$server"
  wait "$server" || true
  grep -q '"live":true' data/member/archive.json
  cp -a data copy
  start_archiving data
  put original value
  stop
  grep -q '{"id":"[0-9a-f]*","index":5}' data/member/archive.json
  start copy
  for key in one two three four; do etcdctl put "$key" value; done
  stop
  start_archiving copy
  await grep -q 'another history' copy.out
  stop
  refuses 'several histories' restore new
}

scene_disk_mounted_late() {
  mkdir archive
  start_with_copy data
  mount -t tmpfs late archive
  put key value
  await restore new
  grep 'files are missing in the archive' data.out
}

scene_restores() {
  start_with_copy data
  put key1 old
  put key2 new
  stop
  ETCD_DATA_DIR=$PWD/data etcdutl archive restore archive --settings-from environment
  start_with_copy data
  put key3 later
  stop
  [[ $(value_at key3 newest) == later ]]
  [[ $(grep_log key | wc -l) == 3 ]]
  restore drill
  start_with_copy drill
  stop
  refuses 'several clusters' restore new
  [[ $(etcdutl archive check archive | grep -c 'The archive restores up to') == 3 ]]
}

scene_missing_and_damaged_files() {
  start_with_copy data --archive-base-interval 2s
  put key1 value
  await bash -c "(($(grep -c 'stored a copy' data.out) < \$(grep -c 'stored a copy' data.out)))"
  stop
  start_archiving data
  for key in key2 key3 key4; do put "$key" value; done
  stop
  local parts=(archive/*/*/base/*/000000.zst)
  truncate -s 100 "${parts[-1]}"
  restore whole &>restore.out
  grep 'Warning: skipped' restore.out
  grep 'Restored revision 5 ' restore.out
  refuses 'does not restore' etcdutl archive check archive
  rm archive/*/*/log/*-0000000000000004-2*
  refuses 'files are missing' restore new
  refuses 'files are missing' etcdutl archive check archive
  refuses 'files are missing' etcdutl archive log archive
  refuses 'files are missing' value_at key4 newest
  restore new --accept-less &>restore.out
  grep 'Warning: this is not the state' restore.out
  grep 'Restored revision 3 ' restore.out
  refuses 'has a gap' value_at key1 "$(date -d '+1 hour' -Ins)"
}

scene_encryption_turned_on() {
  start_with_copy data
  put key plain
  stop
  age-keygen -o key
  export ETCD_ARCHIVE_KEY_FILE=$PWD/key
  start_with_copy data
  etcdctl put key encrypted
  stop
  [[ $(value_at key newest) == encrypted ]]
  etcdutl archive check archive
  refuses 'is encrypted' restore new --key-file=
  [[ $(value_at key 2 --key-file= --accept-less) == plain ]]
}

scene_standing_copy() {
  start_with_copy data
  put key1 value
  put key2 value
  stop
  etcdutl archive follow archive --copy copy --interval 1ms &>follow.out &
  local follower=$!
  for round in 1 2 3 4 5 6; do
    await test -e copy/base
    restore "new$round" --copy copy | grep 'Restored revision 3 '
  done
  await test -e copy/base
  kill "$follower"
  wait "$follower" || true
  rm archive/*/*/log/*-0000000000000003-2*
  refuses 'ahead of the archive' restore new --copy copy
}

scene_db_with_much_history() {
  start_with_copy data
  head -c 500000 /dev/zero | tr '\0' x >value
  for _ in {1..40}; do etcdctl put key <value; done
  put last value
  stop
  restore new | grep 'Restored revision 42 '
  restore from-copy --copy copy
  (($(stat -c %s new/member/snap/db) < 4000000 && $(stat -c %s from-copy/member/snap/db) < 4000000))
  start new
  [[ $(etcdctl get key --print-value-only) == "$(<value)" ]]
}

# A FUSE mount that no process serves hangs like a hard NFS mount whose server is gone.
scene_hanging_folder() {
  [[ -w /dev/fuse ]] || return 0
  mkdir share
  start data --archive-to share/etcd
  await grep -q 'stored a copy' data.out
  exec 7<>/dev/fuse
  mount -i -t fuse -o fd=7,rootmode=40000,user_id=0,group_id=0 hanging share
  etcdctl put key value
  stop
  start data --archive-to share/etcd
  etcdctl put key value
  stop
}

ip link set lo up
"scene_$1"
