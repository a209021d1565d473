# shellcheck shell=bash disable=SC2034,SC2154  # scene.sh shares its variables.
# A script for etcd 3.5 saves, restores and defragments as root, for a server of another user.

mkdir programs lone share
cp "$(command -v etcd)" programs/
install -d -o 65534 -g 65534 -m 700 m1
wrapper=(setpriv --reuid 65534 --regid 65534 --clear-groups env PATH="$PWD/programs")
start_member 1
etcdctl put a saved >/dev/null
install -o 65534 -m 640 /dev/null s.db
etcdctl snapshot save s.db &>save.log
[[ $(stat -c '%u %a' s.db) == '65534 640' ]]

# A share may not support syncing a folder. A failing disk is still an error.
save_with_error() {
  strace -f -qq -o /dev/null -P "$PWD/share" -e "inject=fsync:error=$1" etcdctl snapshot save share/s.db
}
fails 0 'its folder cannot be synced' save_with_error EINVAL
fails 5 'input/output error' save_with_error EIO

etcdctl put a lost >/dev/null
stop_member 1
rm -r m1/member
ETCDCTL_WRITE_OUT=json etcdctl snapshot status s.db 2>status.log | grep -q '"revision":2'
etcdctl --endpoints https://127.0.0.1:1 --cacert missing.pem snapshot restore s.db --data-dir m1 \
  --name m1 --initial-cluster m1=http://127.0.0.1:2180 --bump-revision 10 --mark-compacted \
  --initial-advertise-peer-urls http://127.0.0.1:2180 2>restore.log
chmod 660 m1/member/snap/db
etcdctl defrag --data-dir m1 2>defrag.log
[[ $(stat -c '%u %g %a' m1/member/snap/db) == '65534 65534 660' ]]
install -d -o 65534 -g 65534 archive from-archive
start_member 1 --archive-to archive
[[ $(etcdctl get a --print-value-only) == saved ]]
etcdctl get a -w json | grep -q '"revision":12'
eventually etcdutl archive restore archive --name default --data-dir from-archive
[[ -f from-archive/member/snap/db && -z $(find from-archive ! -uid 65534) ]]

cp "$(command -v etcdctl)" lone/
fails 1 'install etcdutl' env PATH=/none lone/etcdctl snapshot status s.db
