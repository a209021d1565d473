#!/usr/bin/env bash
# Tests that a server restarts itself as the same program, with the same settings.
# Usage: tests/repair/restart.sh [BIN_DIR [SCENE]]
# shellcheck disable=SC1091,SC2034,SC2154 # scenes.bash shares its variables.
source "$(dirname "${BASH_SOURCE[0]}")/scenes.bash"

has_repairs() { [[ $(grep -c "repair has finished" "$work/m1.log") == "$1" ]]; }
is_in_db() { grep -qa "$1" "$work/m1/member/snap/db"; }

# The next read of the key gets SIGBUS.
cut_db() {
  eventually ctl 1 put "key$1" "value$1"
  eventually is_in_db "value$1"
  truncate -s 8192 "$work/m1/member/snap/db"
}
is_repaired() {
  ctl 1 get "key$1" || true
  has_repairs "$1"
}

# restart_by_damage N causes the Nth repair of member 1, from its own WAL.
restart_by_damage() {
  cut_db "$1"
  eventually is_repaired "$1"
  eventually ctl 1 get "key$1"
  [[ $(count_keys 1 key) == "$1" ]] || fail "keys are lost"
}

write_config() {
  cat <<END
name: m1
data-dir: $work/$1
listen-client-urls: http://127.0.0.1:23791
advertise-client-urls: http://127.0.0.1:23791
listen-peer-urls: $(peer_url 1)
END
}

a_replaced_or_deleted_program_keeps_running() {
  install "$bin/etcd" "$work/my-etcd"
  program=$work/my-etcd start 1
  eventually ctl 1 get key
  local process=/proc/${pids[1]} before
  before=$(cat "$process/comm" "$process/cmdline" | cksum)
  install /bin/false "$work/my-etcd"
  restart_by_damage 1
  rm "$work/my-etcd"
  restart_by_damage 2
  [[ $(cat "$process/comm" "$process/cmdline" | cksum) == "$before" ]] ||
    fail "the process has another name or other arguments"
}

a_piped_config_is_kept() {
  "$bin/etcd" --config-file <(write_config m1) >"$work/m1.log" 2>&1 &
  pids[1]=$!
  restart_by_damage 1
  restart_by_damage 2
}

an_edited_config_file_has_no_effect() {
  write_config m1 >"$work/config"
  start 1 --config-file "$work/config"
  eventually ctl 1 get key
  write_config future >"$work/config"
  restart_by_damage 1
}

an_edited_flags_directory_has_no_effect() {
  mkdir "$work/flags"
  echo 7 >"$work/flags/max-txn-ops"
  start 1 --flags-dir "$work/flags"
  eventually ctl 1 get key
  echo broken >"$work/flags/max-txn-ops"
  echo "$work/future" >"$work/flags/wal-dir"
  restart_by_damage 1
  ! { echo && seq -f 'put %g value' 8 && echo && echo; } | ctl 1 txn >/dev/null 2>&1 ||
    fail "the limit of the first start is gone"
}

make_certificate() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/O=$1" \
    -keyout "$work/tls.key" -out "$work/tls.crt" 2>/dev/null
}
shows_certificate() {
  { openssl s_client -connect 127.0.0.1:23791 </dev/null || true; } | grep "subject=.*$1"
}

certificates_are_still_reloaded() {
  use_tls
  unset ETCD_AUTO_TLS
  make_certificate first
  start 1 --cert-file "$work/tls.crt" --key-file "$work/tls.key"
  restart_by_damage 1
  make_certificate second
  eventually shows_certificate second
}

# A member that cannot apply a write leaves at once.
has_restarted() {
  ctl 1 put key1 other --prev-kv || true
  [[ $(grep -c "starting an etcd server" "$work/m1.log") == 2 ]]
}
has_exited_or_bootstrapped() { has_exited 1 || [[ -e $work/m1/member/wal ]]; }

# The archive counts as a source, so the member restarts although its directory has vanished.
a_self_restart_never_bootstraps() {
  start 1 --archive-to "$work/archive" --scrub-interval 0
  eventually ctl 1 put key1 value1
  eventually is_in_db value1
  sleep 0.5 # The flush commits.
  mv "$work/m1" "$work/unmounted"
  local db=$work/unmounted/member/snap/db offset
  grep -abo value1 "$db" | cut -d: -f1 | while read -r offset; do
    printf V | dd of="$db" bs=1 seek="$offset" conv=notrunc status=none
  done
  eventually has_restarted
  eventually has_exited_or_bootstrapped
  [[ ! -e $work/m1/member/wal ]] || fail "the member has bootstrapped a cluster"
}

# A forced start would remove member 2 before the order is obeyed, and so void the order.
a_new_cluster_is_forced_only_once() {
  start 1
  eventually ctl 1 put key value
  crash 1
  start 1 --force-new-cluster
  eventually ctl 1 member add m2 --peer-urls "$(peer_url 2)"
  eventually "$bin/etcdutl" recover "$work/m1" --yes
  eventually ctl 1 get key
  ! has_logged 1 "forcing restart member" || fail "the restart has forced a new cluster"
}

play a_replaced_or_deleted_program_keeps_running a_piped_config_is_kept \
  an_edited_config_file_has_no_effect an_edited_flags_directory_has_no_effect \
  certificates_are_still_reloaded a_self_restart_never_bootstraps \
  a_new_cluster_is_forced_only_once
