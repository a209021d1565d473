// ClusterAccess: how a command reaches a running cluster. Its flags and variables are etcdctl's.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "cli/failure.h"
#include "cli/flag.h"
#include "client/client.h"
#include "utl/service/server_settings.h"

namespace etcd::utl {

class ClusterAccess {
 public:
  // The flags for endpoints, TLS, the user and timeouts, bound to this object.
  std::vector<cli::Flag> flags();
  // These stand in for what neither a flag nor a variable has set.
  void use_defaults(std::vector<std::string> endpoints, client::TlsFiles tls);
  // The same with the endpoints and certificates of --settings-from.
  void use_defaults_of(const ServerSettings& server);
  std::vector<std::string> endpoints() const;
  // Whether the endpoints come from ETCDCTL_ENDPOINTS, and include no default endpoint.
  bool is_diverted_by_variable() const;
  // What no flag has set comes from ETCDCTL_ENDPOINTS and so on. Asks for the password if there is
  // a user without one.
  tl::expected<std::unique_ptr<client::Client>, cli::Failure> connect(client::EventLoop& loop);
  // The same with other endpoints, and perhaps without the user.
  tl::expected<std::unique_ptr<client::Client>, cli::Failure> connect_to(
      client::EventLoop& loop, const std::vector<std::string>& endpoints, bool logs_in);
  // Fails if a login at `url` would send the password without the TLS that the user has chosen.
  // Both ways to connect check this.
  cli::Outcome check_login_at(const std::string& url) const;

 private:
  // These two come from flags and variables.
  std::vector<std::string> given_endpoints() const;
  client::TlsFiles given_tls() const;

  std::vector<std::string> endpoints_;
  std::string ca_, cert_, key_, user_, password_;
  bool skips_verification_ = false;
  std::vector<std::string> default_endpoints_ = {"127.0.0.1:2379"};
  client::TlsFiles default_tls_;
  base::Duration command_timeout_ = std::chrono::seconds(30);
  base::Duration dial_timeout_ = std::chrono::seconds(5);
};

}  // namespace etcd::utl
