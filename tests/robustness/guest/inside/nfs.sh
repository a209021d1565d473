#!/bin/bash
# nfs.sh VERSION: two members have a witness on the kernel's NFS server. Each member has a mount
# with a cache of its own, as on two hosts, and the default times for cached names.
# shellcheck source=tests/robustness/guest/inside/common.sh
. "${0%/*}/common.sh"

version=$1

start_member() {  # NUMBER
  local peer=http://127.0.0.1:2${1}80 client=http://127.0.0.1:2${1}79
  unit=pair$1
  systemd-run --quiet --collect --unit "$unit" -p "BindPaths=/mnt/nfs$1:/mnt/witness" \
    "$(command -v etcd)" --name "m$1" --data-dir "/srv/pair/m$1" --witness /mnt/witness \
    --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" \
    --listen-client-urls "$client" --advertise-client-urls "$client" \
    --initial-cluster m1=http://127.0.0.1:2180,m2=http://127.0.0.1:2280 \
    --heartbeat-interval 300 --election-timeout 3000
}

kill_member() {  # NUMBER
  systemctl kill --signal KILL "pair$1"
  eventually 60 is_gone "pair$1"
}

is_gone() {  # UNIT
  ! systemctl is-active --quiet "$1"
}

has_state() {  # NUMBER STATE
  [[ $(metric "2${1}79" "etcdpp_witness_state{state=\"$2\"}") == 1 ]]
}

use_programs
mkdir -p /srv/export /mnt/{witness,nfs1,nfs2}
systemctl start rpcbind nfs-server
exportfs -o rw,sync,no_root_squash,no_subtree_check,fsid=0 127.0.0.1:/srv/export
[[ $version == 3 ]] && export_path=/srv/export || export_path=/
for number in 1 2; do
  mount -t nfs -o "vers=$version,nosharecache,nolock" "127.0.0.1:$export_path" /mnt/nfs$number
  start_member $number
done

for lost in 1 2; do
  survivor=$((3 - lost))
  eventually 300 has_state 1 paired
  eventually 60 has_state 2 paired
  export ETCDCTL_ENDPOINTS=127.0.0.1:2${survivor}79
  ((lost == 1)) || expect_value written-without-1 yes
  kill_member $lost
  eventually 120 has_state $survivor alone
  eventually 120 etcdctl put written-without-$lost yes
  kill_member $survivor
  start_member $lost
  eventually 120 has_logged 'the other member has won the ticket'
  start_member $survivor
done

systemctl stop pair1 pair2
umount /mnt/nfs{1,2}
systemctl stop nfs-server
rm -r /srv/{pair,export}
