#!/bin/bash
# A member has 256 MiB. Its watchers stop reading while another client puts large values. The
# cgroup counts the unsent events in the sockets, so the member must limit them to stay alive.
# shellcheck source=tests/robustness/guest/inside/common.sh
. "${0%/*}/common.sh"

watchers=150
limit=$((256 << 20))
unit=limited

# Opens a connection with one watch of the key "w", and never reads from it.
open_stalled_watcher() {
  local socket
  exec {socket}<>/dev/tcp/127.0.0.1/2379
  {
    printf 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'
    printf '\0\0\6\4\0\0\0\0\0\0\4\0\100\0\0' # SETTINGS: a stream's window is 4 MiB.
    printf '\0\0\4\10\0\0\0\0\0\0\100\0\0'    # WINDOW_UPDATE: the same for the connection.
    printf '\0\0\63\1\4\0\0\0\1\203\206'      # HEADERS
    printf '\4\31/etcdserverpb.Watch/Watch\1\1e\17\20\20application/grpc'
    printf '\0\0\12\0\0\0\0\0\1\0\0\0\0\5\12\3\12\1w' # DATA: a WatchCreateRequest.
  } >&$socket
}

has_all_watchers() {
  [[ $(metric 2379 etcd_debugging_mvcc_watcher_total) == "$watchers" ]]
}

use_programs
# As on a host with 16 GiB. With the guest's own value, the kernel keeps the buffers small.
echo 188000 251000 376000 >/proc/sys/net/ipv4/tcp_mem
systemd-run --collect --unit $unit -p Type=notify -p MemoryMax=$limit etcd --data-dir /srv/limited
budget=$(metric 2379 etcdpp_memory_budget_bytes)
((0 < budget && budget <= limit)) || fail "the budget of $budget bytes ignores the cgroup's limit"

for ((i = 0; i < watchers; i++)); do open_stalled_watcher; done
eventually 60 has_all_watchers
printf '%0500000d' 0 >/tmp/value
for put in {1..10}; do
  etcdctl put w </tmp/value || fail "put $put has failed"
  grep -E '^(anon|sock) ' "/sys/fs/cgroup/system.slice/$unit.service/memory.stat" | xargs
done
systemctl is-active $unit
systemctl stop $unit
rm -r /srv/limited
