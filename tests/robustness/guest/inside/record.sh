#!/bin/bash
# record.sh FILE_SYSTEM MIB ROUNDS [FLAG...]: a busy member works on a new file system on /dev/vdb.
# dm-log-writes copies each write and flush of that device to /dev/vdc.
# shellcheck source=tests/robustness/guest/inside/common.sh
. "${0%/*}/common.sh"

free_mib=150 # With little free space, the WAL has short segments.

use_programs
modprobe dm-log-writes
blkdiscard --force /dev/vdb # The replay begins with zeros, too.
dmsetup create logged --table "0 $(($2 * 2048)) log-writes /dev/vdb /dev/vdc"
options=(-q)
[[ $1 != ext4 ]] || options+=(-b 4096) # Small file systems would get blocks of 1 KiB.
"mkfs.$1" "${options[@]}" /dev/mapper/logged
mount /dev/mapper/logged /mnt
fallocate --length $(($(df -m --output=avail /mnt | tail -n 1) - free_mib))M /mnt/ballast
PYTHONPATH=/host python3 -B -m robustness.guest.record /mnt/etcd "${@:3}" 2>/tmp/record.log ||
  fail "$(tail -n 20 /tmp/record.log | cut -c -400)"
umount /mnt
dmsetup remove --retry logged
sync /dev/vdc
