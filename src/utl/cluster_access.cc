#include "utl/cluster_access.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "base/url.h"
#include "cli/environment.h"
#include "cli/terminal.h"
#include "client/tls_context.h"

namespace etcd::utl {

namespace {

std::string value_or_variable(const std::string& value, const char* name) {
  const char* const text = value.empty() ? std::getenv(name) : nullptr;
  return text == nullptr ? value : text;
}

}  // namespace

std::vector<cli::Flag> ClusterAccess::flags() {
  return {
      {.name = "endpoints",
       .value = &endpoints_,
       .help = "The cluster's client URLs. This flag overrides ETCDCTL_ENDPOINTS, which overrides "
               "--settings-from"},
      {.name = "cacert",
       .value = &ca_,
       .help = "The CA file for verifying the servers' certificates"},
      {.name = "cert", .value = &cert_, .help = "The client certificate file"},
      {.name = "key", .value = &key_, .help = "The private key file of the client certificate"},
      {.name = "user", .value = &user_, .help = "The user, as name[:password]"},
      {.name = "password", .value = &password_, .help = "The user's password"},
      {.name = "insecure-skip-tls-verify",
       .value = &skips_verification_,
       .help = "Do not verify the servers' certificates"},
      {.name = "command-timeout",
       .value = &command_timeout_,
       .help = "How long a request may take"},
      {.name = "dial-timeout", .value = &dial_timeout_, .help = "How long to wait for a server"}};
}

void ClusterAccess::use_defaults(std::vector<std::string> endpoints, client::TlsFiles tls) {
  default_endpoints_ = std::move(endpoints);
  default_tls_ = std::move(tls);
}

void ClusterAccess::use_defaults_of(const ServerSettings& server) {
  use_defaults(server.endpoints,
               {.cert = server.cert_file, .key = server.cert_key_file, .ca = server.ca_file});
}

bool ClusterAccess::is_diverted_by_variable() const {
  const auto is_default = [&](const std::string& endpoint) {
    return std::ranges::any_of(default_endpoints_,
                               [&](const std::string& url) { return url.ends_with(endpoint); });
  };
  return endpoints_.empty() && std::ranges::none_of(endpoints(), is_default);
}

std::vector<std::string> ClusterAccess::given_endpoints() const {
  const std::string text = value_or_variable("", "ETCDCTL_ENDPOINTS");
  if (!endpoints_.empty() || text.empty()) return endpoints_;
  const auto parts = base::split(text, ',');
  return {parts.begin(), parts.end()};
}

std::vector<std::string> ClusterAccess::endpoints() const {
  const std::vector<std::string> given = given_endpoints();
  return given.empty() ? default_endpoints_ : given;
}

client::TlsFiles ClusterAccess::given_tls() const {
  const bool skips_by_variable =
      value_or_variable("", "ETCDCTL_INSECURE_SKIP_TLS_VERIFY") == "true";
  return {.cert = value_or_variable(cert_, "ETCDCTL_CERT"),
          .key = value_or_variable(key_, "ETCDCTL_KEY"),
          .ca = value_or_variable(ca_, "ETCDCTL_CACERT"),
          .skips_verification = skips_verification_ || skips_by_variable};
}

// The user's flags and variables decide. Without any, the settings of the member do.
cli::Outcome ClusterAccess::check_login_at(const std::string& url) const {
  if (value_or_variable(user_, "ETCDCTL_USER").empty()) return {};
  const client::TlsFiles tls = given_tls();
  const bool would_leak = tls.is_set() ? client::would_drop_tls(given_endpoints(), tls, url)
                                       : client::would_drop_tls(endpoints(), default_tls_, url);
  return would_leak ? cli::refused_without_tls(url) : cli::Outcome();
}

tl::expected<std::unique_ptr<client::Client>, cli::Failure> ClusterAccess::connect(
    client::EventLoop& loop) {
  return connect_to(loop, endpoints(), true);
}

tl::expected<std::unique_ptr<client::Client>, cli::Failure> ClusterAccess::connect_to(
    client::EventLoop& loop, const std::vector<std::string>& endpoints, bool logs_in) {
  if (logs_in && !endpoints.empty()) TRY(check_login_at(endpoints.front()));
  client::Options options{.endpoints = endpoints,
                          .tls = given_tls(),
                          .request_timeout = command_timeout_,
                          .patience = dial_timeout_,
                          .uses_all_endpoints = false};  // one connection keeps the order
  options.connect_timeout = dial_timeout_;
  client::TlsFiles& tls = options.tls;
  const bool is_plain = !endpoints.empty() &&
                        std::ranges::count(default_endpoints_, "http://" + endpoints.front()) > 0;
  if (!is_plain && tls.ca.empty()) tls.ca = default_tls_.ca;
  if (!is_plain && tls.cert.empty() && tls.key.empty()) {
    tls.cert = default_tls_.cert;
    tls.key = default_tls_.key;
  }
  const std::string user = logs_in ? value_or_variable(user_, "ETCDCTL_USER") : "";
  // With --password, the whole of --user is the name.
  const std::size_t colon = password_.empty() ? std::min(user.find(':'), user.size()) : user.size();
  options.user = user.substr(0, colon);
  options.password = colon < user.size()
                         ? user.substr(colon + 1)
                         : cli::password_in_variable(value_or_variable("", "ETCDCTL_PASSWORD"));
  if (!user.empty() && !password_.empty()) options.password = password_;
  if (!user.empty() && options.password.empty()) {
    const auto password = cli::ask_password("Password: ");
    if (!password) return cli::failed(cli::kExitError, "the user's password is missing");
    options.password = *password;
    user_ = options.user + ":" + *password;  // It asks only once.
  }
  auto client = client::Client::open(loop, options);
  if (!client) return cli::failed(cli::kExitNoConnection, client.error().text());
  return std::move(*client);
}

}  // namespace etcd::utl
