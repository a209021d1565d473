#include "utl/cluster_access.h"

#include <chrono>
#include <cstdlib>
#include <utility>

#include "base/url.h"
#include "cli/environment.h"
#include "cli/terminal.h"

namespace etcd::utl {

namespace {

std::string value_or_variable(const std::string& value, const char* name) {
  const char* const text = value.empty() ? std::getenv(name) : nullptr;
  return text == nullptr ? value : text;
}

std::vector<std::string> endpoints_or_variable(const std::vector<std::string>& endpoints) {
  if (!endpoints.empty()) return endpoints;
  const std::string text = value_or_variable("", "ETCDCTL_ENDPOINTS");
  if (text.empty()) return {"127.0.0.1:2379"};
  const auto parts = base::split(text, ',');
  return {parts.begin(), parts.end()};
}

}  // namespace

std::vector<cli::Flag> ClusterAccess::flags() {
  return {
      {.name = "endpoints",
       .value = &endpoints_,
       .help = "The cluster's client URLs; none: 127.0.0.1:2379"},
      {.name = "cacert", .value = &ca_, .help = "The authority that has signed its certificates"},
      {.name = "cert", .value = &cert_, .help = "The certificate to show"},
      {.name = "key", .value = &key_, .help = "The private key of that certificate"},
      {.name = "user", .value = &user_, .help = "The user, as name[:password]"},
      {.name = "dial-timeout", .value = &dial_timeout_, .help = "How long to wait for a server"}};
}

tl::expected<std::unique_ptr<client::Client>, cli::Failure> ClusterAccess::connect(
    client::EventLoop& loop) {
  return connect_to(loop, endpoints_or_variable(endpoints_), true);
}

tl::expected<std::unique_ptr<client::Client>, cli::Failure> ClusterAccess::connect_to(
    client::EventLoop& loop, const std::vector<std::string>& endpoints, bool logs_in) {
  client::Options options{.endpoints = endpoints,
                          .tls = {.cert = value_or_variable(cert_, "ETCDCTL_CERT"),
                                  .key = value_or_variable(key_, "ETCDCTL_KEY"),
                                  .ca = value_or_variable(ca_, "ETCDCTL_CACERT")},
                          .request_timeout = std::chrono::seconds(30),
                          .patience = dial_timeout_,
                          .uses_all_endpoints = false};  // one connection keeps the order
  options.connect_timeout = dial_timeout_;
  const std::string user = logs_in ? value_or_variable(user_, "ETCDCTL_USER") : "";
  const std::size_t colon = std::min(user.find(':'), user.size());
  options.user = user.substr(0, colon);
  options.password = colon < user.size()
                         ? user.substr(colon + 1)
                         : cli::password_in_variable(value_or_variable("", "ETCDCTL_PASSWORD"));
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
