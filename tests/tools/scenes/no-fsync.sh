# shellcheck shell=bash disable=SC2034,SC2154  # scene.sh shares its variables.
# With --unsafe-no-fsync, only an orderly stop syncs, and a killed process loses nothing.

wrapper=(strace -D -f -qq --seccomp-bpf -o syncs -e signal=none
  -e 'trace=fsync,fdatasync,sync_file_range,syncfs,sync,msync')
start_member 1 --unsafe-no-fsync --wal-dir wal
for i in {1..1000}; do echo "{\"key\":\"k$i\",\"value\":\"\"}"; done | etcdctl import >/dev/null
etcdctl defrag >/dev/null
[[ ! -s syncs ]]
curl -fsS http://127.0.0.1:2179/metrics >metrics
grep -qx 'etcdpp_unsafe_no_fsync 1' metrics
grep -q '"warn".*--unsafe-no-fsync is set' m1.log
stop_member 1 KILL

wrapper+=(-y)
start_member 1 --unsafe-no-fsync --wal-dir wal
[[ $(etcdctl export 2>/dev/null | wc -l) == 1000 ]]
stop_member 1
eventually grep -q 'fsync(.*/wal/.*\.wal>' syncs
grep -q 'fsync(.*/member/snap/db>' syncs
