#include "utl/setup/host_files.h"

#include <algorithm>
#include <set>

#include "base/go_text.h"
#include "base/url.h"
#include "text/format.h"
#include "utl/service/variables_file.h"

namespace etcd::utl {

namespace {

// The arguments are the name, the address to listen on, and the advertised address.
constexpr std::string_view kOwnSettings = R"(ETCD_NAME={0}
ETCD_LISTEN_PEER_URLS=https://{1}:2380
ETCD_INITIAL_ADVERTISE_PEER_URLS=https://{2}:2380
ETCD_LISTEN_CLIENT_URLS=https://{1}:2379
ETCD_ADVERTISE_CLIENT_URLS=https://{2}:2379
ETCD_LISTEN_METRICS_URLS=http://{1}:2381
ETCD_CERT_FILE=/etc/etcd/{0}.crt
ETCD_KEY_FILE=/etc/etcd/{0}.key
ETCD_TRUSTED_CA_FILE=/etc/etcd/ca.crt
ETCD_CLIENT_CRL_FILE=/etc/etcd/revoked.crl
ETCD_PEER_CERT_FILE=/etc/etcd/{0}.crt
ETCD_PEER_KEY_FILE=/etc/etcd/{0}.key
ETCD_PEER_TRUSTED_CA_FILE=/etc/etcd/ca.crt
ETCD_PEER_CRL_FILE=/etc/etcd/revoked.crl
ETCD_INITIAL_CLUSTER_STATE=existing
)";

constexpr std::string_view kEtcdctlVariables = R"(export ETCDCTL_ENDPOINTS={}
export ETCDCTL_CACERT=/etc/etcd/ca.crt ETCDCTL_CERT=/etc/etcd/root.crt ETCDCTL_KEY=/etc/etcd/root.key
)";

// The argument is the name. A later EnvironmentFile= overrides an earlier one, and ExecStartPost=
// runs once the member is ready.
constexpr std::string_view kInstallScriptText = R"sh(#!/bin/sh
# Installs the certificates of {0}, and its settings if this host has none. Run it as root.
# With --bootstrap, it also starts the member as a part of a new cluster.
set -eu
cd "$(dirname "$0")"

refuse() {{
  echo "$1" >&2
  exit 1
}}

# put FILE OWNER MODE [TARGET]: a running member never sees half a file.
put() {{
  target=${{4:-/etc/etcd/$1}}
  install -o "$2" -m "$3" "$1" "$target.new"
  mv "$target.new" "$target"
}}

# put_key FILE OWNER: another key of that name is kept beside it.
put_key() {{
  if [ -e "/etc/etcd/$1" ] && ! cmp -s "$1" "/etc/etcd/$1"; then
    cp -p "/etc/etcd/$1" "$(mktemp "/etc/etcd/$1.XXXXXX")"
  fi
  put "$1" "$2" 600
}}

has_data() {{
  [ -e /var/lib/etcd/member ]
}}

has_settings() {{
  grep -qs '^[^#]*ETCD_[A-Z_]*=' /etc/default/etcd
}}

id etcd >/dev/null 2>&1 || refuse "There is no user etcd. Install etcd on this host first."
name=$(grep -s ^ETCD_NAME= /etc/default/etcd | tail -n 1 | cut -d = -f 2 | tr -d "\"'\r ")
[ "${{name:-{0}}}" = {0} ] || refuse "These files are for {0}, but this host is $name."
[ ! -e /etc/etcd/ca.crt ] || sed -n '/BEGIN CERT/{{n;p;}}' ca.crt | grep -qFf - /etc/etcd/ca.crt ||
  refuse "These files have no CA in common with /etc/etcd/ca.crt. Are they for another cluster?"
case "$*" in
  "") ;;
  --bootstrap)
    grep -qs ^ETCD_INITIAL_CLUSTER= etcd.default || refuse "{0} is not an initial member."
    if has_data && cmp -s etcd.default /etc/default/etcd; then
      echo "{0} has started before."
      exit 0
    fi
    ! has_data || refuse "This host has a member's data in /var/lib/etcd."
    ! has_settings || cmp -s etcd.default /etc/default/etcd ||
      refuse "This host has other settings in /etc/default/etcd. Move them away first." ;;
  *) refuse "usage: $0 [--bootstrap]" ;;
esac

[ -d /etc/etcd ] || install -d -m 755 /etc/etcd
put_key {0}.key etcd
put_key root.key root
for file in ca.crt revoked.crl {0}.crt root.crt; do put $file root 644; done
[ -e /etc/etcd/etcdctl.env ] || put etcdctl.env root 644
if [ -e etcd.default ] && ! has_settings && ! has_data; then
  [ ! -e archive.key ] || put_key archive.key etcd
  [ -d /etc/default ] || install -d -m 755 /etc/default
  put etcd.default root 600 /etc/default/etcd
  echo "Installed the certificates and the settings of {0}."
else
  echo "Installed the certificates of {0}. The settings are unchanged."
fi
[ $# = 1 ] || exit 0

# The state is "new" only until the member is ready, or the host reboots.
mkdir -p /run/systemd/system/etcd.service.d
echo ETCD_INITIAL_CLUSTER_STATE=new >/run/etcd-bootstrap
printf '%s\n' '[Service]' EnvironmentFile=-/run/etcd-bootstrap \
  'ExecStartPost=+/bin/rm -f /run/etcd-bootstrap' >/run/systemd/system/etcd.service.d/bootstrap.conf
systemctl daemon-reload
systemctl enable etcd
systemctl restart --no-block etcd
)sh";

std::string member_url(const pki::Host& host, int port) {
  return text::format("https://{}:{}", pki::bracketed(host.addresses.front()), port);
}

std::string member_urls(const std::vector<pki::Host>& hosts, int port) {
  std::vector<std::string> urls;
  for (const pki::Host& host : hosts) urls.push_back(member_url(host, port));
  return base::join(urls, ",");
}

// A member cannot listen on a name.
std::string own_settings(const pki::Host& host) {
  const std::string& address = host.addresses.front();
  const std::string advertised = pki::bracketed(address);
  return text::format(kOwnSettings, host.name,
                      base::is_ip_address(address) ? advertised : "0.0.0.0", advertised);
}

bool is_own_setting(std::string_view name) {
  const std::string start = '\n' + std::string(name) + '=';
  return ('\n' + std::string(kOwnSettings)).contains(start) || name == "ETCD_INITIAL_CLUSTER" ||
         name == "ETCD_JOIN" || name == "ETCD_FORCE_NEW_CLUSTER" ||
         name.starts_with("ETCD_RESTORE_") || name.starts_with("ETCD_LISTEN_") ||
         name.ends_with("CLIENT_CERT_FILE") || name.ends_with("CLIENT_KEY_FILE");
}

// Both systemd and a shell read this form.
std::string assignment(const std::string& name, const std::string& value) {
  if (value.find_first_of(" \t\n\"'\\`$&;|<>()#?*~") == std::string::npos)
    return name + '=' + value + '\n';
  std::string line = name + "=\"";
  for (const char c : value) {
    if (std::string_view("\"\\`$").contains(c)) line += '\\';
    line += c;
  }
  return line + "\"\n";
}

}  // namespace

std::string settings_of_cluster(const NewCluster& cluster) {
  std::vector<std::string> members;
  for (const pki::Host& host : cluster.hosts)
    members.push_back(host.name + '=' + member_url(host, 2380));
  std::string lines = assignment("ETCD_INITIAL_CLUSTER", base::join(members, ",")) +
                      assignment("ETCD_INITIAL_CLUSTER_TOKEN", cluster.token);
  if (members.size() > 1) lines += assignment("ETCD_JOIN", member_urls(cluster.hosts, 2380));
  lines += text::format(
      "ETCD_CLIENT_CERT_AUTH=true\nETCD_PEER_CLIENT_CERT_AUTH=true\nETCD_PEER_CERT_ALLOWED_CN={}\n"
      "ETCD_QUOTA_BACKEND_BYTES=8589934592\n",
      pki::kMemberCommonName);
  if (!cluster.is_for_kubernetes) lines += "ETCD_AUTO_COMPACTION_RETENTION=1h\n";
  if (cluster.archive.empty()) return lines;
  return lines + assignment("ETCD_ARCHIVE_TO", cluster.archive) +
         text::format("ETCD_ARCHIVE_KEY_FILE=/etc/etcd/{}\n", kArchiveKeyFile);
}

Result<std::string> settings_for_joining(std::string_view member) {
  Variables variables;
  TRY(read_variables(member, VariablesSyntax::kSystemd, variables));
  const auto value_of = [&](const char* name) {
    return variables.contains(name) ? variables.at(name) : "";
  };
  std::set<std::string> peers;
  for (const char* name :
       {"ETCD_INITIAL_ADVERTISE_PEER_URLS", "ETCD_JOIN", "ETCD_INITIAL_CLUSTER"}) {
    const std::string list = value_of(name);
    for (const std::string_view item : base::split(list, ',')) {
      if (item.contains("https://")) peers.emplace(item.substr(item.find("https://")));
    }
  }
  if (peers.empty())
    return fail(Errc::kInvalid, "it has no variable with a peer URL that uses TLS");
  if (value_of("ETCD_TRUSTED_CA_FILE") != value_of("ETCD_PEER_TRUSTED_CA_FILE"))
    return fail(Errc::kInvalid, "it names different CA files for clients and for members");
  if (!value_of("ETCD_PEER_CERT_ALLOWED_HOSTNAME").empty())
    return fail(Errc::kInvalid, "ETCD_PEER_CERT_ALLOWED_HOSTNAME would refuse a further member");
  const std::string allowed = value_of("ETCD_PEER_CERT_ALLOWED_CN");
  if (!allowed.empty() && !std::ranges::contains(base::split(allowed, ','), pki::kMemberCommonName))
    return fail(Errc::kInvalid,
                "add etcd-member to ETCD_PEER_CERT_ALLOWED_CN on all members first");
  std::string lines = assignment("ETCD_JOIN", base::join({peers.begin(), peers.end()}, ","));
  for (const auto& [name, value] : variables) {
    if (!is_own_setting(name)) lines += assignment(name, value);
  }
  return lines;
}

Status write_host_files(pki::Tree& tree, const pki::Host& host, const std::string& shared_settings,
                        const std::vector<pki::Host>& endpoints) {
  const std::string folder = host.name + '/';
  tree.write(folder + kInstallScript, text::format(kInstallScriptText, host.name));
  tree.write(folder + "etcdctl.env", text::format(kEtcdctlVariables, member_urls(endpoints, 2379)));
  if (shared_settings.empty()) return {};
  tree.write(folder + kHostSettingsFile, own_settings(host) + '\n' + shared_settings,
             pki::Tree::Mode::kSecret);
  const bool names_key = shared_settings.contains(text::format("=/etc/etcd/{}\n", kArchiveKeyFile));
  if (!names_key || !tree.has(kArchiveKeyFile)) return {};
  TRY_ASSIGN(std::string key, tree.read(kArchiveKeyFile));
  return tree.create_key(folder + kArchiveKeyFile, std::move(key));
}

}  // namespace etcd::utl
