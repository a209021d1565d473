# shellcheck shell=bash
# The doctor's scenes. Usage: scenes.sh EMPTY_FOLDER SCENE; see run.
set -eEuo pipefail
here=$(realpath "$(dirname "${BASH_SOURCE[0]}")")
mount -t tmpfs -o mode=755 tmpfs "$1"
cd "$1"
ip link set lo up
trap 'echo "scenes.sh:$LINENO: failed: $BASH_COMMAND" >&2
  jq -c "del(.facts, .passed)" report.json >&2 || tail -qn 3 ./*.log >&2 || true' ERR
declare -a pids wrapper=() peers=(- http://127.0.0.1:2{1,2,3,4}80) clients=(- http://127.0.0.1:2{1,2,3,4}79)
export ETCDCTL_ENDPOINTS=${clients[1]}

eventually() {
  local end=$((SECONDS + 30))
  until "$@" &>eventually.log; do
    ((SECONDS < end)) || return
    sleep 0.2
  done
}

# start N [FLAG...]: starts the member mN of `cluster`. `wrapper` runs the server.
start() {
  local n=$1
  "${wrapper[@]}" "$SERVER" --name "m$n" --data-dir "m$n" --initial-cluster "$cluster" --bcrypt-cost 4 \
    --listen-client-urls "${clients[n]}" --advertise-client-urls "${clients[n]}" \
    --listen-peer-urls "${peers[n]}" --initial-advertise-peer-urls "${peers[n]}" "${@:2}" &>>"m$n.log" &
  pids[n]=$!
  disown
}

plan_three() { cluster=m1=${peers[1]},m2=${peers[2]},m3=${peers[3]}; }
await_cluster() {
  eventually sh -c '! etcdctl member list | grep ", , " && etcdctl endpoint health --cluster'
  eventually etcdctl endpoint health --cluster
}
one() {
  cluster=m1=${peers[1]}
  start 1 "$@"
  await_cluster
}
three() {
  plan_three
  for n in 1 2 3; do start "$n" "$@"; done
  await_cluster
}

is_go() { ! curl -fsS "${clients[1]}/metrics" | grep ^etcdpp_ >/dev/null; }
id_of() { etcdctl member list | awk -F', ' -v name="m$1" '$3 == name {print $1}'; }
lead() { eventually etcdctl --endpoints "${clients[1]},${clients[2]},${clients[3]}" move-leader "$(id_of "$1")"; }
examine() { etcdctl doctor --interval 2s -w json "$@" >report.json && status=0 || status=$?; }

# finds SEVERITY CHECK TEXT [FLAG...]: this must be the first finding.
finds() {
  examine "${@:4}"
  jq -e --arg severity "$1" --arg check "$2" --arg text "$3" \
    '.findings[0] | .severity == $severity and .check == $check and (.text | test($text))' report.json >/dev/null
  [[ $1$status == problem1 || $1$status == warning0 ]]
}

run_its_commands() { jq -er '.findings[0].commands[]' report.json >fix.sh && bash -e fix.sh >fix.log 2>&1; }

# The commands of the first finding must make that finding go away.
is_fixed() {
  local check
  check=$(jq -r '.findings[0].check' report.json)
  eventually run_its_commands
  examine
  jq -e --arg check "$check" '.passed | index($check)' report.json >/dev/null
}

# slow_down N MICROSECONDS: delays each sync of a running member.
slow_down() {
  strace -f -o /dev/null -e trace=fdatasync -e inject="fdatasync:delay_exit=$2" -p "${pids[$1]}" 2>strace.log &
  eventually grep attached strace.log
}

fill() { head -c 100000 /dev/zero | tr '\0' x | etcdctl put /big/key >/dev/null 2>&1; }

scene_healthy() {
  three
  (while etcdctl put key value; do sleep 0.1; done) &>writer.log &
  for ((run = 0; run < RUNS; run++)); do
    examine --deep
    [[ $status == 0 ]]
    jq -e '.findings == [] and .facts.log_probes.committed > 0 and (.passed | index("hashes"))' report.json >/dev/null
  done
}

scene_nobody_answers() {
  finds problem endpoints '2179.*connection refused'
}

scene_member_down() {
  three
  lead 1
  kill -KILL "${pids[3]}"
  finds problem reachable '^m3 does not answer.*connection refused'
}

scene_member_paused() {
  three
  lead 1
  kill -STOP "${pids[2]}"
  finds problem reachable '^m2 does not answer' --command-timeout 2s
}

lose_quorum() {
  kill -KILL "${pids[2]}" "${pids[3]}"
  eventually sh -c "curl -fsS ${clients[1]}/metrics | grep '^etcd_server_has_leader 0'"
}

scene_no_quorum() {
  three
  lose_quorum
  finds problem quorum 'only 1 of 3 voters.*Start m2 .* and m3 '
  jq -e '.findings | length == 1 and (.[0].commands[0] | startswith("etcdutl recover"))' report.json >/dev/null
}

# A login needs a quorum.
scene_no_quorum_with_users() {
  three
  etcdctl user add root:hunter2 >/dev/null
  etcdctl auth enable >/dev/null 2>&1
  lose_quorum
  finds problem quorum 'only 1 of 3 voters' --user root:hunter2 --command-timeout 2s
  [[ $(<report.json) != *hunter2* ]]
}

scene_partition() {
  unshare --net sleep 300 &
  local host=$! link
  eventually sh -c "[ \$(readlink /proc/$host/ns/net) != \$(readlink /proc/self/ns/net) ]"
  for link in 1 2; do
    ip link add "near$link" type veth peer name "far$link" netns "$host"
    ip address add "10.0.$link.1/24" dev "near$link"
    ip link set "near$link" up
    nsenter -t "$host" -n sh -c "ip address add 10.0.$link.3/24 dev far$link && ip link set far$link up"
  done
  peers=(- http://10.0.1.1:2180 http://10.0.1.1:2280 http://10.0.1.3:2380)
  clients[3]=http://10.0.2.3:2379
  plan_three
  start 1
  start 2
  wrapper=(nsenter -t "$host" -n)
  start 3
  await_cluster
  lead 1
  ip link set near1 down
  eventually sh -c "curl -fsS ${clients[3]}/metrics | grep '^etcd_server_has_leader 0'"
  finds problem partition '^m3 has no leader.*nothing from m1 and m2'
}

scene_two_clusters() {
  one
  cluster=m2=${peers[2]}
  start 2
  eventually etcdctl --endpoints "${clients[2]}" endpoint health
  ETCDCTL_ENDPOINTS=${clients[1]},${clients[2]} finds problem cluster-id '2279 belongs to the cluster'
}

scene_never_started() {
  three --strict-reconfig-check=false
  etcdctl member add m4 --peer-urls "${peers[4]}" >/dev/null
  finds problem started 'never started'
  is_fixed
}

scene_forgotten_learner() {
  three --strict-reconfig-check=false
  etcdctl member add m4 --learner --peer-urls "${peers[4]}" >/dev/null
  cluster+=,m4=${peers[4]}
  start 4 --initial-cluster-state existing
  eventually etcdctl --endpoints "${clients[4]}" endpoint status
  finds warning learners '^m4 has caught up'
  is_fixed
  finds warning voters 'has 4 voters'
}

scene_slow_disk() {
  three
  lead 1
  slow_down 3 200000
  finds problem disk '^The disk of m3 is slow'
}

# A leader of etcd++ hands over by itself, but only after some election timeouts.
scene_slow_leader() {
  three --election-timeout 5000
  lead 2
  slow_down 2 150000
  finds problem disk '^m2 leads, and its disk is slow'
  run_its_commands
  finds problem disk '^The disk of m2 is slow'
}

scene_hanging_disk() {
  one
  slow_down 1 60000000
  finds problem disk '^The disk of m1 is slow: it finished only 0 syncs' --command-timeout 2s
}

scene_slow_link() {
  peers[3]=http://127.0.0.1:2381
  python3 "$here/delay.py" 2381 2380 0.15 &>relay.log &
  plan_three
  start 1
  start 2
  peers[3]=http://127.0.0.1:2380
  start 3 --initial-advertise-peer-urls http://127.0.0.1:2381
  await_cluster
  lead 1
  finds warning links 'between m3 and the leader m1'
}

scene_many_elections() {
  three
  for n in 1 2 3 1 2 3; do lead "$n"; done
  finds warning elections 'The leader changed'
}

scene_nearly_full() {
  one --quota-backend-bytes 8000000
  until (($(etcdctl endpoint status -w json | jq '.[0].Status.dbSizeInUse') > 6600000)); do
    fill
    sleep 0.1
  done
  finds warning quota 'of its quota of 8.0 MB'
  is_go || jq -e '.findings[0].text | test("goes to /big/")' report.json >/dev/null
  is_fixed
}

scene_full() {
  one --quota-backend-bytes 4000000
  while fill; do :; done
  finds problem alarms NOSPACE
  is_fixed
  fill
}

scene_corrupt() {
  three
  curl -fsS "${clients[1]}/v3/maintenance/alarm" >/dev/null \
    -d "{\"action\": \"ACTIVATE\", \"alarm\": \"CORRUPT\", \"memberID\": \"$(printf %u "0x$(id_of 2)")\"}"
  examine
  jq -e '.findings[0] | (.text | test("m2")) and .manual == "docs/repair.md"' report.json >/dev/null
}

scene_certificate_expires() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=m1 \
    -addext subjectAltName=IP:127.0.0.1 -keyout m1.key -out m1.crt 2>/dev/null
  clients[1]=https://127.0.0.1:2179
  export ETCDCTL_ENDPOINTS=${clients[1]} ETCDCTL_CACERT=m1.crt
  one --cert-file m1.crt --key-file m1.key
  finds warning certificates 'certificate of m1 expires at'
}

scene_members_without_tls() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /CN=m1 \
    -addext subjectAltName=IP:127.0.0.1 -keyout m1.key -out m1.crt 2>/dev/null
  clients[1]=https://127.0.0.1:2179
  export ETCDCTL_ENDPOINTS=${clients[1]} ETCDCTL_CACERT=m1.crt
  three --cert-file m1.crt --key-file m1.key
  local reason="not asked, because --endpoints uses TLS and ${clients[2]} does not"
  examine
  jq -e --arg reason "$reason" 'any(.findings[]; .text | contains($reason))' report.json >/dev/null
  [[ $(etcdctl top --count 1) == *"error=$reason"* ]]
  [[ $(ETCDCTL_ENDPOINTS=${clients[1]},${clients[2]} etcdctl top --count 1) != *"error=$reason"* ]]
}

scene_no_fsync() {
  one --unsafe-no-fsync
  finds warning fsync 'is set on m1'
}

scene_few_descriptors() {
  one
  local fd
  for _ in {1..780}; do exec {fd}<>/dev/tcp/127.0.0.1/2179 && printf 'GET /version HTTP/1.1\r\nHost: m1\r\n\r\n' >&"$fd"; done
  prlimit --pid "${pids[1]}" --nofile=900
  finds warning descriptors '^m1 uses'
}

scene_flooding_reader() {
  one
  if is_go; then return; fi # Go's etcd does not count by client.
  for n in {1..20000}; do printf '{"key":"/many/%s","value":"x"}\n' "$n"; done | etcdctl import >/dev/null 2>&1
  for _ in 1 2 3 4; do
    (while curl -fsS --interface 127.0.0.7 "${clients[1]}/v3/kv/range?[1-100]" \
      -d '{"key": "Lw==", "range_end": "MA==", "limit": 1, "sort_target": "VALUE"}'; do :; done) &>/dev/null &
  done
  finds warning clients 'client 127.0.0.7 keeps m1 busy'
  run_its_commands
  grep -q 127.0.0.7 fix.log
}

"scene_$2"
