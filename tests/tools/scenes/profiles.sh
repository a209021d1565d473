# shellcheck shell=bash disable=SC2034,SC2154  # scene.sh shares its variables.
# `go tool pprof` names the functions of a busy server, as it is packaged, without having its file.

command -v go >/dev/null || { echo "skipped: it needs Go" && exit; }
mkdir programs
PYTHONPATH=$root/packaging python3 -B - "$(command -v etcd)" <<'END'
import sys
from pathlib import Path
from pack.release import read_release
Path("programs/etcd").write_bytes(read_release(Path(sys.argv[1]).parent).programs["etcd"])
END
chmod +x programs/etcd
wrapper=(env PATH="$PWD/programs")
pages=http://127.0.0.1:2179/debug/pprof
top() { PPROF_TMPDIR=$PWD go tool pprof -top -nodefraction 0 "${@:2}" "$pages/$1" 2>pprof.log; }

start_member 1
fails 22 404 curl -fsS "$pages/heap"
stop_member 1
start_member 1 --enable-pprof --discovery-password swordfish
rm programs/etcd

# etcdctl fails if any of its puts fails.
(for ((i = 0; ; i++)); do
  seq -f "{\"key\":\"$i-%g\",\"value\":\"v\"}" 10000
  [[ ! -e enough ]] || break
done) | etcdctl import >load.log 2>&1 &
load=$!
top 'profile?seconds=3' -sample_index samples >cpu.log
top heap >heap.log
touch enough
wait $load

# pprof shows samples without a name as [etcd].
awk '/^Showing nodes/ { total = $(NF - 1) }
  $2 ~ /%$/ && $6 !~ /^(\[etcd\]|<unknown>|)$/ { named += $1 }
  END { print named " of " total " samples have a name"; exit !(total > 0 && named >= 0.95 * total) }' cpu.log
grep -q ' etcd::node::' cpu.log
grep -q ' etcd::mvcc::' heap.log
[[ $(grep -c -e pprof::Symbols -e prof_backtrace heap.log || :) == 0 ]]

# A client that leaves ends its profile.
fails 28 'timed out' curl -sS --max-time 0.3 "$pages/profile"
eventually curl -fsS -o /dev/null "$pages/profile?seconds=1"
fails 0 'Unknown profile' curl -sS "$pages/goroutine"
command_line=$(curl -fsS "$pages/cmdline" | tr '\0' ' ')
[[ $command_line == *' --enable-pprof '* && $command_line != *swordfish* ]]

# The gRPC proxy has the same pages.
stop_member 1
etcd grpc-proxy start --listen-addr 127.0.0.1:2179 --enable-pprof 2>proxy.log &
eventually curl -fsS "$pages/cmdline"
top heap >proxy-heap.log
grep -q '^Showing nodes' proxy-heap.log
