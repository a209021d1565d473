# shellcheck shell=bash disable=SC2034,SC2154  # scene.sh shares its variables.
# Input without an end is refused before it fills 256 MiB of address space.

capped() { prlimit --as=$((256 << 20)) etcdctl "$@"; }
letters() { tr '\0' a </dev/zero; }

start_member 1
fails 1 'the value is larger than 32 MiB' capped put a </dev/zero
fails 3 'the transaction is larger than 32 MiB' capped txn </dev/zero
fails 3 'the transaction has more than 65536 lines' capped txn < <(echo && yes put a b || :)
fails 3 'the line has too many words' capped txn < <(echo && seq -s ' ' 3000000)
fails 3 'the line is larger than 32 MiB' capped watch -i </dev/zero
fails 3 'line 1: expected a JSON object, but found "\x00' capped import /dev/zero
fails 3 'line 1: the object is larger than 32 MiB' capped import < <(printf '{"key":"' && letters || :)
fails 3 'is larger than 32 MiB' capped import < <(yes '' || :)
fails 3 'contains an array or object' capped import < <(printf '{"key":"a","x":[' && yes 0, || :)
fails 3 'too many fields' capped import < <(printf '{' && seq -f '"%.0f":0,' 2000000 && echo '"a":0}')
fails 3 'prints keys and values in base64' capped import < <(etcdctl get --prefix '' -w json)
fails 3 'line 2: the object is not valid JSON' capped import <<<$'\n{"key":"a",}'
fails 128 'the password is longer than 64 KiB' capped user add ann --interactive=false </dev/zero
fails 1 'the password is longer than 64 KiB' capped get a --user ann </dev/zero
fails 1 'too large for a configuration file' prlimit --as=$((512 << 20)) etcd --config-file /dev/zero

# The flag raises the limit, so this value reaches the server.
fails 1 'received message larger than max' etcdctl put a --max-request-bytes 50000000 \
  < <(head -c 40000000 /dev/zero)
