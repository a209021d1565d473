# shellcheck shell=bash disable=SC2034,SC2154  # scene.sh shares its variables.
# `etcdctl clients` names a client, its prefix, its key and its watch, and needs root.

start_member 1
shows() { etcdctl "${@:2}" >shown && grep -qF -- "$1" shown; }
large=$(printf 'v%.0s' {1..20000})
etcdctl put $'/app/jobs/\e[2J\xff' "$large" >/dev/null
etcdctl watch --prefix /app/ >/dev/null &
for _ in 1 2 3; do
  curl -fsS --interface 127.0.0.9 -o /dev/null -d '{"key":"Zm9v"}' http://127.0.0.1:2179/v3/kv/range
done

shows ' 127.0.0.9 ' clients
shows '"client":"127.0.0.9","name":"","host":"127.0.0.9","connections":0,"total":{"requests":3,' \
  clients -w json
shows ' /app/jobs/ ' clients --by prefix
shows ' /app/jobs/\x1b[2J\xff ' clients --by key
eventually shows ' /app0 ' clients --watches
shows ' 127.0.0.9 ' top --count 1 -w table

etcdctl user add root:swordfish >/dev/null
etcdctl user add ann:secret >/dev/null
etcdctl auth enable &>/dev/null
fails 1 'this needs the role root' etcdctl --user ann:secret clients
etcdctl --user root:swordfish get foo
shows ' root@127.0.0.1 ' --user root:swordfish clients
