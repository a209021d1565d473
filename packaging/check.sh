#!/usr/bin/env bash
# check.sh DIST [CHECK...]: tries the packages in DIST in fresh folders: an empty root, one with BusyBox only,
# Debian 11 to 13, and the image with kubeadm's flags. Needs root. All that it starts runs in
# namespaces of its own, which end with it and reach no other host.
# It fails first if Debian has an update for a library that the programs contain.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
dist=$(cd "$1" && pwd)
debians=$here/../build/package-roots  # made once
arch=$(dpkg --print-architecture)

if [[ -z ${ETCDPP_CHECK_ROOTS:-} ]]; then
  mkdir -p "$debians"
  for release in bullseye bookworm trixie; do
    [[ -e $debians/$release.tar ]] && continue
    mmdebstrap --quiet --variant=minbase --include=systemd-sysv,dbus "$release" "$debians/$release.part.tar"
    mv "$debians/$release.part.tar" "$debians/$release.tar"
  done
  "$here/check_updates" "$dist"/*.spdx.json  # It needs the network.
  "$here/../tests/harness/python" -c ''  # Its first call needs the network, and the caller's PATH.
  ETCDPP_CHECK_ROOTS=$(mktemp -d)
  export ETCDPP_CHECK_ROOTS
  trap 'rm -rf "$ETCDPP_CHECK_ROOTS"' EXIT
  if command -v helm >/dev/null; then
    helm template kv "$dist"/etcdpp-*.tgz --namespace prod --set prometheusRule.enabled=true |
      /usr/bin/python3 -c 'import json, sys, yaml; print(json.dumps(list(yaml.safe_load_all(sys.stdin))))' \
        >"$ETCDPP_CHECK_ROOTS/chart.json"
  fi
  unshare --net --mount --pid --fork --kill-child --mount-proc "${BASH_SOURCE[0]}" "$dist" "${@:2}"
  exit
fi

cd "$ETCDPP_CHECK_ROOTS"
# In an empty root the programs are at its top.
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/
ip link set lo up
python3 "$here/names.py" &

fail() {
  echo "FAILED: $*" >&2
  exit 1
}

etcdctl=(etcdctl)  # how to run it

# try_put_and_get ROOT LOG [FLAG...]: etcdctl in that root waits for the server, writes a key and
# reads it.
try_put_and_get() {
  local root=$1 log=$2 value
  shift 2
  chroot "$root" "${etcdctl[@]}" --command-timeout=120s "$@" put foo bar >/dev/null ||
    fail "no answer; the server's last words: $(tail -3 "$log")"
  value=$(chroot "$root" "${etcdctl[@]}" "$@" get foo --print-value-only)
  [[ $value == bar ]] || fail "the value read is $value"
}

# serve ROOT COMMAND...: tries put and get while the command runs in that root, as $user.
serve() {
  local root=$1
  shift
  chroot --userspec="${user:-root}" "$root" "$@" >"$root.log" 2>&1 &
  local server=$!
  try_put_and_get "$root" "$root.log"
  kill "$server"
  wait "$server" || true
}

# unpack ROOT [ARCH]: puts the programs of the .tar.gz there, and nothing else.
unpack() {
  local archive programs
  archive=$(echo "$dist"/etcdpp-v*-linux-"${2:-$arch}".tar.gz)
  mapfile -t programs < <(tar -tzf "$archive" | grep -E '/etcd(ctl|utl)?$')
  mkdir "$1"
  tar -xzf "$archive" -C "$1" --strip-components=1 "${programs[@]}"
}

check_empty_root() {
  unpack empty
  serve empty /etcd --data-dir=/data
  [[ $(chroot empty /etcd --version) =~ Git\ SHA:\ [0-9a-f]{9} ]] || fail "the server names no commit"
}

# The programs for arm64, emulated.
check_arm64() {
  unpack arm64 arm64
  cp "$(command -v qemu-aarch64-static)" arm64/qemu
  local etcdctl=(/qemu /etcdctl)
  serve arm64 /qemu /etcd --data-dir=/data
  chroot arm64 /qemu /etcdutl snapshot status /data/member/snap/db >/dev/null
}

check_hardening() {
  python3 "$here/hardening.py" empty/etcd empty/etcdctl empty/etcdutl || fail "see above"
}

check_busybox() {
  unpack busybox
  cp "$(command -v busybox)" busybox/sh
  serve busybox /sh -c '/etcd --version && exec /etcd --data-dir=/data'
}

# Two members that dial each other by names of SOURCE.test; names.py answers for dns.test.
check_names() {
  local source=$1 root=names-$1 member
  unpack "$root"
  mkdir "$root/etc"
  echo "127.0.0.1 a.hosts.test b.hosts.test" >"$root/etc/hosts"
  echo "nameserver 127.0.0.1" >"$root/etc/resolv.conf"
  # A name service that only shared libraries have: of the host, these may not be loaded.
  echo "hosts: db files dns" >"$root/etc/nsswitch.conf"
  local servers=()
  local -A port=([a]=2380 [b]=2390) client=([a]=2379 [b]=2389)
  local cluster="a=http://a.$source.test:2380,b=http://b.$source.test:2390"
  for member in a b; do
    chroot "$root" /etcd --name=$member --data-dir=/$member --initial-cluster="$cluster" \
      --initial-advertise-peer-urls="http://$member.$source.test:${port[$member]}" \
      --listen-peer-urls="http://127.0.0.1:${port[$member]}" \
      --listen-client-urls="http://127.0.0.1:${client[$member]}" \
      --advertise-client-urls="http://127.0.0.1:${client[$member]}" >"$root.$member" 2>&1 &
    servers+=($!)
  done
  try_put_and_get "$root" "$root.a"
  kill "${servers[@]}"
  wait "${servers[@]}" || true
}

check_unit() {
  mount -t tmpfs tmpfs /usr/local/bin  # seen from here alone
  cp empty/etcd /usr/local/bin/
  systemd-analyze verify --man=no "$here/etcd.service"
  systemd-analyze security --offline=yes --threshold=20 "$here/etcd.service" >/dev/null ||
    fail "the sandbox has become wider"
}

# The .deb: installs, serves as its own user, and leaves the data when it is removed.
check_debian() {
  local root=$1
  mkdir "$root"
  tar -xf "$debians/$root.tar" -C "$root"
  cp "$dist"/etcdpp_*_"$arch".deb "$root/etcdpp.deb"
  chroot "$root" dpkg -i /etcdpp.deb >"$root.dpkg" 2>&1 || fail "$(cat "$root.dpkg")"
  cmp "$here/etcd.default" "$root/etc/default/etcd" || fail "the sample settings are missing"
  echo ETCD_NAME=mine >"$root/etc/default/etcd"
  chroot "$root" dpkg -i /etcdpp.deb >>"$root.dpkg" 2>&1 </dev/null || fail "$(cat "$root.dpkg")"
  [[ $(<"$root/etc/default/etcd") == ETCD_NAME=mine ]] || fail "an upgrade has changed the settings"
  install -d -m 0700 "$root/var/lib/etcd"
  chroot "$root" chown etcd:etcd /var/lib/etcd
  echo "hosts: db files dns" >"$root/etc/nsswitch.conf"
  user=etcd serve "$root" etcd --data-dir=/var/lib/etcd
  chroot "$root" dpkg --purge etcdpp >>"$root.dpkg" 2>&1 || fail "$(cat "$root.dpkg")"
  [[ ! -e $root/usr/bin/etcd ]] || fail "the program is still there"
  [[ -e $root/var/lib/etcd/member/snap/db ]] || fail "the data is gone"
}

# The .rpm without its scripts, which need a system of its kind.
check_rpm() {
  rpm --root "$PWD/rpm" --install --force-debian --nodeps --noscripts "$dist"/etcdpp-[0-9]*."$(uname -m)".rpm
  serve rpm /usr/bin/etcd --data-dir=/data
}

# The .rpm's script takes over the settings of Fedora's package, also after that was removed.
check_fedora_settings() {
  mkdir -p fedora/etc/etcd
  tar -xf "$debians/bookworm.tar" -C fedora
  echo 'ETCD_DATA_DIR="/var/lib/etcd/default.etcd"' >fedora/etc/etcd/etcd.conf.rpmsave
  rpm -qp --queryformat '%{POSTIN}' "$dist"/etcdpp-[0-9]*."$(uname -m)".rpm | chroot fedora sh -e
  cmp fedora/etc/etcd/etcd.conf.rpmsave fedora/etc/default/etcd || fail "the settings are missing"
}

# The names that Kubespray, kubeadm and etcd-operator expect.
check_etcd_names() {
  local name version
  name=$(basename "$dist"/etcd-v*-linux-"$arch".tar.gz .tar.gz)
  version=$(cut -d- -f2 <<<"$name")
  tar -xzf "$dist/$name.tar.gz"
  "$name/etcd" --version | grep -x "etcd Version: ${version#v}" >/dev/null || fail "wrong version"
  tar -xOf "$dist/$name-image.tar" manifest.json |
    jq -e --arg v "${version#v}" '.[0].RepoTags == ["localhost/etcd:v\($v)", "localhost/etcd:\($v)-0"]' \
      >/dev/null || fail "the image has other tags"
  python3 "$here/unpack.py" "$dist/$name-image.tar" etcd-image
  serve etcd-image etcd
}

# The client library's packages pass the same test as an installation from the source.
check_library() {
  dpkg-deb --extract "$dist"/libetcdpp-dev_*_"$arch".deb library-deb
  rpm --root "$PWD/library-rpm" --install --force-debian --nodeps "$dist"/etcdpp-devel-*."$(uname -m)".rpm
  unpack library
  # Debian's own compiler and CMake come first.
  PATH=/usr/bin:$PATH LIBRARY_PREFIX=library-deb/usr \
    "$here/../tests/harness/pytest" library "$here/../tests/release/package"
  [[ -s library-rpm/usr/lib64/libetcdpp.a ]] || fail "the .rpm lacks the library"
  diff -r library-deb/usr/include library-rpm/usr/include
  diff -r -x libetcdpp.a library-deb/usr/lib library-rpm/usr/lib64
}

# The service as systemd runs it, in its sandbox.
check_service() {
  mkdir service
  tar -xf "$debians/bookworm.tar" -C service
  cp "$dist"/etcdpp_*_"$arch".deb service/etcdpp.deb
  chroot service sh -c 'dpkg -i /etcdpp.deb && systemctl enable etcd' >service.log 2>&1
  echo ETCD_ENABLE_PPROF=true >>service/etc/default/etcd
  systemd-nspawn --quiet --boot --register=no --keep-unit --directory=service >service.log 2>&1 &
  local container=$!
  try_put_and_get service service.log
  head -c 1000000 /dev/zero | chroot service etcdctl put large >/dev/null
  curl --silent --fail http://127.0.0.1:2379/debug/pprof/heap | zcat -f >heap
  grep -qa _ZN4etcd heap || fail "the server has not found its symbols"
  kill "$container"
  wait "$container" || true
}

# Over Debian's package with data, systemd starts ours with the old data and settings.
check_over_debian() {
  local old=$here/../build/reference/etcd-server.deb
  if [[ ! -e $old ]]; then
    echo "skipped: Debian's package is missing; tests/compat/build-older.sh fetches it"
    return
  fi
  mkdir over
  tar -xf "$debians/bookworm.tar" -C over
  cp "$old" "$dist"/etcdpp_*_"$arch".deb over/
  chroot over dpkg -i --force-depends /etcd-server.deb >over.log 2>&1 || fail "$(cat over.log)"
  echo 127.0.0.1 localhost >over/etc/hosts
  chroot --userspec=etcd:etcd over etcd --data-dir=/var/lib/etcd/default >over.log 2>&1 &
  local process=$!
  chroot empty etcdctl --command-timeout=120s put old data >/dev/null
  kill "$process"
  wait "$process" || true
  echo 'DAEMON_ARGS="--listen-metrics-urls http://127.0.0.1:2381"' >>over/etc/default/etcd
  mount -t proc proc over/proc  # Debian's script looks for the server there.
  chroot over sh -c 'dpkg -i /etcdpp_*.deb' >over.log 2>&1 || fail "$(cat over.log)"
  umount over/proc
  systemd-nspawn --quiet --boot --register=no --keep-unit --directory=over >over.log 2>&1 &
  process=$!
  try_put_and_get over over.log
  [[ $(chroot over etcdctl get old --print-value-only) == data ]] || fail "the old data is missing"
  curl --silent --fail http://127.0.0.1:2381/readyz >/dev/null || fail "DAEMON_ARGS has no effect"
  kill "$process"
  wait "$process" || true
}

# After ours has replaced Debian's package, a purge of that package deletes nothing that is in use.
check_purge() {
  local way=$1 root=purge-$1 old=$here/../build/reference/etcd-server.deb
  local -A commands=(
    [apt]="apt-get install -y /etcdpp_*.deb && apt-get purge -y '~c'"
    [dpkg]="dpkg -i /etcdpp_*.deb && dpkg --purge etcd-server"
    [at_once]="apt-get install -y --purge /etcdpp_*.deb"
    [both]="dpkg -i /etcdpp_*.deb && dpkg --purge etcdpp etcd-server"
  )
  if [[ ! -e $old ]]; then
    echo "skipped: Debian's package is missing; tests/compat/build-older.sh fetches it"
    return
  fi
  mkdir "$root"
  tar -xf "$debians/bookworm.tar" -C "$root"
  cp "$old" "$dist"/etcdpp_*_"$arch".deb "$root/"
  mount -t proc proc "$root/proc"  # Debian's script looks for the server there.
  chroot "$root" sh -ec "dpkg -i /etcd-server.deb
    mkdir -p /var/lib/etcd/default/member
    echo ETCD_NAME=mine >/etc/default/etcd
    ${commands[$way]}" >"$root.log" 2>&1 </dev/null || fail "$(cat "$root.log")"
  [[ ! -e $root/etc/init.d/etcd ]] || fail "Debian's package was not purged"
  [[ -d $root/var/lib/etcd/default/member ]] || fail "the data is gone"
  chroot "$root" test -L /etc/systemd/system/multi-user.target.wants/etcd.service ||
    fail "the service is disabled"
  grep -qx ETCD_NAME=mine "$root/etc/default/etcd" || fail "the settings are gone"
  grep -q ^etcd: "$root/etc/passwd" || fail "the user is gone"
  umount "$root/proc"
  rm -r "$root"
}

# Only static linking and the missing signature may be errors; lintian-overrides names the former.
check_linters() {
  lintian --allow-root --fail-on error "$dist"/*etcdpp*_"$arch".deb
  rpmlint "$dist"/etcdpp*."$(uname -m)".rpm >rpmlint.log || true
  grep -q 'packages and 0 specfiles checked' rpmlint.log || fail "$(cat rpmlint.log)"
  if grep ': E: ' rpmlint.log | grep -v -e statically-linked-binary -e no-signature; then
    fail "rpmlint has found the errors above"
  fi
}

check_contents() {
  mkdir contents
  tar -xzf "$dist"/etcdpp-v*-linux-"$arch".tar.gz -C contents --strip-components=1
  "$here/check_contents" contents
  dpkg-deb --extract "$dist"/etcdpp_*_"$arch".deb deb
  "$here/../tools/check_docs" deb/usr/share/doc/etcdpp
  jq -e 'all(.packages[]; .supplier | startswith("Organization: "))' \
    "$dist"/etcdpp-v*-linux-"$arch".spdx.json >/dev/null || fail "a package has no supplier"
  local compiler
  compiler=$(contents/etcd --version | grep -oP 'g\+\+ \K[\d.]+')
  jq -e --arg v "$compiler" 'any(.packages[]; .name == "gcc" and .versionInfo == $v)' \
    "$dist"/etcdpp-v*-linux-"$arch".spdx.json >/dev/null || fail "GCC $compiler is not listed"
}

# The commands that CONTRIBUTING.md and SECURITY.md give for signatures, with a key made for this.
check_signature() {
  local -x GNUPGHOME=$PWD/gnupg
  local sign verify
  sign=$(grep '^gpg .*--detach-sign' "$here/../CONTRIBUTING.md")
  verify=$(grep '^gpg --verify' "$here/../SECURITY.md")
  install -d -m 0700 gnupg signed/build/dist
  cp "$dist/SHA256SUMS" signed/build/dist/
  gpg --quiet --batch --passphrase '' --quick-generate-key test ed25519 sign 2>/dev/null
  (cd signed && sh -c "$sign" && cd build/dist && sh -c "$verify") 2>gpg.log || fail "$(cat gpg.log)"
  echo >>signed/build/dist/SHA256SUMS
  ! (cd signed/build/dist && sh -c "$verify") 2>gpg.log || fail "changed checksums pass as signed"
}

# The image as kubeadm's static pod runs it.
check_image() {
  local archive config pki=image/etc/kubernetes/pki/etcd
  archive=$(echo "$dist"/etcdpp-v*-linux-"$arch"-image.tar)
  config=$(tar -xOf "$archive" manifest.json | jq -r '.[0].Config')
  python3 "$here/unpack.py" "$archive" image
  tar -xOf "$archive" "$config" | jq -e '.config.Cmd == ["/usr/local/bin/etcd"]' >/dev/null
  mkdir -p "$pki"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=etcd \
    -addext subjectAltName=IP:127.0.0.1 -keyout "$pki/key" -out "$pki/crt" 2>/dev/null
  local at=/etc/kubernetes/pki/etcd
  chroot image etcd \
    --advertise-client-urls=https://127.0.0.1:2379 --cert-file=$at/crt --client-cert-auth=true \
    --data-dir=/var/lib/etcd --experimental-initial-corrupt-check=true \
    --initial-advertise-peer-urls=https://127.0.0.1:2380 \
    --initial-cluster=control=https://127.0.0.1:2380 --key-file=$at/key \
    --listen-client-urls=https://127.0.0.1:2379 --listen-metrics-urls=http://127.0.0.1:2381 \
    --listen-peer-urls=https://127.0.0.1:2380 --name=control --peer-cert-file=$at/crt \
    --peer-client-cert-auth=true --peer-key-file=$at/key --peer-trusted-ca-file=$at/crt \
    --snapshot-count=10000 --trusted-ca-file=$at/crt --experimental-watch-progress-notify-interval=5s \
    >image.log 2>&1 &
  local server=$!
  try_put_and_get image image.log --endpoints=https://127.0.0.1:2379 \
    --cacert=$at/crt --cert=$at/crt --key=$at/key
  curl --silent --fail http://127.0.0.1:2381/readyz >/dev/null || fail "not ready"
  kill "$server"
  wait "$server" || true
}

# The members that the chart describes, in the image's root and with an address each.
check_chart() {
  if [[ ! -e chart.json ]]; then
    echo "skipped: helm is missing"
    return
  fi
  tar -xzf "$dist"/etcdpp-*.tgz
  [[ -s etcdpp/values.schema.json ]] || fail "the chart would ignore unknown values"
  local command servers=() words i
  jq -e '.[] | select(.kind == "PrometheusRule").spec.groups[0].rules[0].alert' chart.json \
    >/dev/null || fail "the chart has no alert rules"
  command=$(jq -r '(.[] | select(.kind == "StatefulSet").spec.template.spec.containers[0].command[]),
    (.[] | select(.kind == "Secret").data | to_entries[] | "--\(.key)=\(.value | @base64d)")' chart.json)
  for i in 0 1 2; do
    echo "127.0.0.$((i + 1)) kv-etcdpp-$i.kv-etcdpp-peers.prod.svc" >>image/etc/hosts
    install -d -o 65532 -g 65532 "image/pod-$i"
  done
  for i in 0 1 2; do
    mapfile -t words < <(sed "s|\$(POD_NAME)|kv-etcdpp-$i|g; s|0\.0\.0\.0|127.0.0.$((i + 1))|
      s|/var/lib/etcd|/pod-$i|" <<<"$command")
    chroot --userspec=65532:65532 image "${words[@]}" >"chart.$i" 2>&1 &
    servers+=($!)
  done
  try_put_and_get image chart.0
  curl --silent --fail http://127.0.0.3:2381/readyz >/dev/null || fail "the third one is not ready"
  kill "${servers[@]}"
  wait "${servers[@]}" || true
}

(cd "$dist" && sha256sum --quiet --check SHA256SUMS)
passed=0
checks=(empty_root hardening unit busybox "names hosts" "names dns" "debian bullseye" "debian bookworm"
  "debian trixie" rpm fedora_settings etcd_names library service over_debian image linters contents signature chart
  "purge apt" "purge dpkg" "purge at_once" "purge both")
[[ $arch == arm64 || ! -e $(echo "$dist"/etcdpp-v*-linux-arm64.tar.gz) ]] || checks+=(arm64)
(($# == 1)) || checks=("${@:2}")
for check in "${checks[@]}"; do
  echo "== $check"
  # shellcheck disable=SC2086  # a name and its argument
  check_$check
  passed=$((passed + 1))
done
echo "$passed passed, 0 failed"
