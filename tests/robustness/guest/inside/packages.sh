#!/bin/bash
# packages.sh FUNCTION: the .deb under systemd. Each check ends with the package purged.
# shellcheck source=tests/robustness/guest/inside/common.sh
. "${0%/*}/common.sh"

drop_ins=/etc/systemd/system/etcd.service.d
refusal="refuses an optional system call"

# The unit has no timeout for its start.
start() {
  timeout 180 systemctl restart etcd
}

set_in_unit() {  # SETTING
  mkdir -p $drop_ins
  printf '[Service]\n%s\n' "$1" >$drop_ins/test.conf
  systemctl daemon-reload
}

# Purges our package, which must leave the data. Then removes what it leaves.
purge_ours() {  # DATA_DIR
  dpkg --purge etcdpp
  [[ ! -e /usr/bin/etcd ]] || fail "the program is still there"
  ! pgrep -x etcd || fail "the server still runs"
  [[ ! -L /etc/systemd/system/multi-user.target.wants/etcd.service ]] ||
    fail "the service is still enabled"
  [[ -s $1/member/snap/db ]] || fail "the purge has deleted the data"
  [[ -s /etc/default/etcd ]] || fail "the purge has deleted the settings"
  userdel etcd
  rm -rf /var/lib/etcd /etc/default/etcd $drop_ins /var/lib/systemd/deb-systemd-helper-enabled/etcd*
}

# Leaves Debian's server stopped, with the key "debian" and a setting of the operator.
install_debians() {
  dpkg --install /host/etcd-server.deb
  systemctl is-active etcd
  curl --silent --fail --data '{"key": "ZGViaWFu", "value": "ZGF0YQ=="}' 127.0.0.1:2379/v3/kv/put
  echo 'DAEMON_ARGS="--listen-metrics-urls http://127.0.0.1:2381"' >>/etc/default/etcd
  systemctl stop etcd
}

expect_debians_state() {
  expect_value debian data
  [[ -n $(metric 2381 etcdpp_memory_budget_bytes) ]] || fail "DAEMON_ARGS has no effect"
}

expect_debians_is_purged() {
  [[ ! -e /etc/init.d/etcd ]] || fail "Debian's package was not purged"
}

check_install() {
  apt-get install -qy -o Dpkg::Use-Pty=0 /host/etcdpp.deb
  ! systemctl is-active etcd || fail "the service has started before it was configured"
  systemctl enable etcd
  start
  local pid
  pid=$(property MainPID)
  [[ $(stat -c %U "/proc/$pid") == etcd ]] || fail "the server does not run as the user etcd"
  grep -qx $'Seccomp:\t2' "/proc/$pid/status" || fail "the server has no system call filter"
  etcdctl put key old
  etcdctl put key new
  etcdctl compact --physical 3
  etcdctl defrag
  has_logged "ready to serve client requests" || fail "the journal lacks the server's log"
  ! has_logged "$refusal" || fail "our unit refuses a system call that the server wants"

  # The control: a filter without mincore, and with systemd's default action, which is to kill.
  set_in_unit $'SystemCallErrorNumber=\nSystemCallFilter=~mincore'
  start
  expect_value key new
  has_logged "$refusal" || fail "the server does not report a refused system call"
  purge_ours /var/lib/etcd
}

check_directories() {
  local directory
  dpkg --install /host/etcdpp.deb
  install -d -o etcd -m 700 {/var/tmp,/dev/shm,/home}/etcd
  for directory in {/var/tmp,/dev/shm}/etcd; do
    echo "ETCD_DATA_DIR=$directory" >/etc/default/etcd
    start
    etcdctl put key "$directory"
    systemctl stop etcd
    start
    expect_value key "$directory"
  done

  echo ETCD_DATA_DIR=/home/etcd >/etc/default/etcd
  set_in_unit Restart=no
  ! start || fail "the sandbox lets the server write below /home"
  has_logged ReadWritePaths= || fail "the error does not name ReadWritePaths="
  set_in_unit ReadWritePaths=/home/etcd
  start
  etcdctl put key value
  purge_ours /home/etcd
  rm -r {/var/tmp,/dev/shm,/home}/etcd
}

# The host has come from Debian's package to our last release.
check_upgrade() {
  install_debians
  dpkg --install /host/last-release.deb
  start
  etcdctl put last release
  local pid
  pid=$(property MainPID)
  dpkg --install /host/etcdpp.deb
  [[ $(property MainPID) == "$pid" ]] || fail "the upgrade has stopped or restarted the server"
  ! cmp --silent "/proc/$pid/exe" /usr/bin/etcd || fail "the upgrade has not changed the program"
  apt-get purge -qy -o Dpkg::Use-Pty=0 etcd-server
  expect_debians_is_purged
  start
  expect_debians_state
  expect_value last release
  systemctl is-enabled etcd
  purge_ours /var/lib/etcd/default
}

replace_debians() {
  install_debians
  apt-get install -qy -o Dpkg::Use-Pty=0 /host/etcdpp.deb
  start
  expect_debians_state
  etcdctl put before reboot
  apt-get purge -qy -o Dpkg::Use-Pty=0 '~c'
  expect_debians_is_purged
}

check_after_reboot() {
  eventually 180 systemctl is-active etcd
  expect_debians_state
  expect_value before reboot
  [[ $(journalctl --boot -1 --unit etcd --lines 10) == *"closed etcd server"* ]] ||
    fail "the shutdown has not stopped the server cleanly"
  purge_ours /var/lib/etcd/default
}

"$@"
