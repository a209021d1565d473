# shellcheck shell=bash disable=SC2034,SC2154  # scene.sh shares its variables.
# Three members and a client, each on a host whose only route leads to tinyproxy. The third member is
# Go's etcd if tests/compat/build.sh has made it. The second has TLS for its peers.

programs=('' etcd etcd "$root/build/reference/etcd")
[[ -x ${programs[3]} ]] || { echo "without Go's etcd: it is not built" && programs[3]=etcd; }
peers=('' http://10.0.1.2:2380 https://10.0.2.2:2380 http://10.0.3.2:2380)
cluster=m1=${peers[1]},m2=${peers[2]},m3=${peers[3]}

mount -t tmpfs tmpfs /run
echo 0 >/proc/sys/net/ipv4/ip_forward
for n in 1 2 3 4; do
  ip netns add "host$n"
  ip link add "to$n" up type veth peer eth0 netns "host$n"
  ip address add "10.0.$n.1/24" dev "to$n"
  ip -n "host$n" address add "10.0.$n.2/24" dev eth0
  for link in lo eth0; do ip -n "host$n" link set "$link" up; done
done
printf '%s\n' 'Port 3128' 'Listen 0.0.0.0' 'BasicAuth ann swordfish' 'LogLevel Connect' >tinyproxy.conf
tinyproxy -d -c tinyproxy.conf &>tinyproxy.log &

# on N COMMAND...: replaces this shell by the command on host N.
on() {
  local proxy=http://ann:swordfish@10.0.$1.1:3128
  exec ip netns exec "host$1" env http_proxy="$proxy" HTTPS_PROXY="$proxy" "${@:2}"
}
start() {
  on "$1" "${programs[$1]}" --name "m$1" --data-dir "m$1" --initial-cluster "$cluster" --peer-auto-tls \
    --listen-peer-urls "${peers[$1]}" --initial-advertise-peer-urls "${peers[$1]}" \
    --listen-client-urls "http://10.0.$1.2:2379" --advertise-client-urls "http://10.0.$1.2:2379" \
    --snapshot-count 10 --snapshot-catchup-entries 10 "${@:2}" &>>"m$1.log" &
  pids[$1]=$!
}
ctl() { (on 4 etcdctl --endpoints "10.0.$1.2:2379" "${@:2}"); }
id_of() { ctl "$1" member list | awk -F', ' -v name="m$1" '$3 == name {print $1}'; }
make_leader() { (on 4 etcdctl --endpoints 10.0.1.2:2379,10.0.2.2:2379,10.0.3.2:2379 move-leader "$(id_of "$1")"); }
has() { [[ $(ctl "$1" get "$2" --consistency s --print-value-only) == v ]]; }

for n in 1 2 3; do start $n; done
eventually ctl 1 endpoint health --cluster
NO_PROXY=10.0.0.0/16 fails 1 'network is unreachable' ctl 1 get a --command-timeout 200ms
ctl 1 top --count 1 >top.log
[[ $(grep -c 'server=etcd' top.log) == 3 ]]
ctl 1 space >space.log
[[ $(grep -c 'GET http://10.0.1.2:2379' tinyproxy.log || :) == 0 ]]
HTTPS_PROXY=https://ann:swordfish@10.0.4.1:3128 ip netns exec host4 etcdctl --endpoints 10.0.1.2:2379 get a
fails 0 'HTTPS_PROXY is not a valid URL' env 'HTTPS_PROXY=http://ann:p@secret/x@10.0.4.1:3128' \
  etcdctl --endpoints 10.0.1.2:2379 get a

# Each member leads once, renews a lease for another, and sends it a snapshot.
for leader in 1 2 3; do
  follower=$((leader % 3 + 1))
  eventually make_leader $leader
  lease=$(ctl $follower lease grant 600 | cut -d' ' -f2)
  ctl $follower lease keep-alive --once "$lease" >/dev/null
  stop_member $follower
  for i in {1..50}; do ctl $leader put "k$leader-$i" v >/dev/null; done
  start $follower
  eventually has $follower "k$leader-50"
  grep -q 'received and saved database snapshot' "m$follower.log"
done

# A member joins.
eventually make_leader 3
eventually ctl 3 member remove m1
stop_member 1 KILL 2>/dev/null || true
rm -r m1
eventually ctl 3 member add m1 --peer-urls "${peers[1]}"
start 1 --initial-cluster-state existing
eventually has 1 k3-50

on 4 etcd grpc-proxy start --endpoints 10.0.1.2:2379 --listen-addr 127.0.0.1:23790 --data-dir proxy &>proxy.log &
(on 4 etcdctl --endpoints 127.0.0.1:23790 put relayed v) >/dev/null
eventually has 3 relayed

grep -q 'peers are reached through a forward proxy' m1.log
[[ $(cat m1.log m2.log proxy.log | grep -c -e swordfish -e YW5uOnN3b3JkZmlzaA || :) == 0 ]]
fails 1 'only http:// proxies are supported' env HTTPS_PROXY=socks5://10.0.1.1 etcd --initial-cluster "$cluster" \
  --name m1 --initial-advertise-peer-urls "${peers[1]}"
