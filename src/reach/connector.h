// Connector: turns the connection flags of a tool into clients.
//
// Owner: one command, on one thread. It calls prepare() before anything else.
// Invariant: if the user has chosen TLS, no password or token goes to a URL without TLS, unless the
// user has named that URL.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cli/failure.h"
#include "client/client.h"
#include "reach/flags.h"
#include "rpc/timer_wheel.h"

namespace etcd::reach {

template <typename T>
using Answer = tl::expected<T, cli::Failure>;

// What a tool assumes where neither a flag nor a variable says anything.
struct Defaults {
  std::vector<std::string> endpoints = {};
  client::TlsFiles tls = {};
  bool needs_password = false;  // If not, a user whose password cannot be read does not log in.
};

class Connector {
 public:
  using Change = std::function<void(client::Options&)>;

  // `flags` must outlive the connector, and may change until prepare().
  explicit Connector(const Flags& flags, Defaults defaults = {})
      : flags_(flags), defaults_(std::move(defaults)) {}

  // Checks the flags, and looks up the endpoints of --discovery-srv.
  cli::Outcome prepare();
  const std::vector<std::string>& endpoints() const { return endpoints_; }
  client::EventLoop& loop() { return loop_; }

  // The client for all endpoints. The first call creates it and logs in.
  Answer<client::Client*> client();
  // The same, for commands that run until they are stopped. Unless there is a login or the user has
  // set a timeout, it waits for its first connection without a limit, and prints the cause after
  // five seconds.
  Answer<client::Client*> lasting_client();
  // Where lasting_client() would wait without a limit, blocks until an endpoint answers or cannot
  // ever be used. Otherwise returns at once.
  cli::Outcome wait_for_server();
  // Creates a client for other endpoints, which logs in with its first request. `change` can adjust
  // its options. Fails if the credentials would travel without the TLS that the user has chosen.
  Answer<std::unique_ptr<client::Client>> open_client(std::vector<std::string> endpoints,
                                                      const Change& change = {});
  // The same, but logs in at once.
  Answer<std::unique_ptr<client::Client>> client_for(std::vector<std::string> endpoints,
                                                     const Change& change = {});
  // Like open_client(), for a server that may be down: the timeout of a request includes the wait
  // for a connection.
  Answer<std::unique_ptr<client::Client>> open_member(const std::string& endpoint);
  // Fails if a connection to a URL that a member advertises would lack the TLS that the user has
  // chosen.
  cli::Outcome check_advertised(const std::string& url) const;
  // Call this after prepare() if stdin has data: a missing password is then not read from there.
  void keep_stdin();

  // For requests that may take long: no timeout unless the user has set one.
  client::CallOptions patient() const;
  // How long to wait for a server that is starting: --command-timeout, or --dial-timeout if the
  // user has set a longer one. For a login, a shorter one counts, too.
  base::Duration connect_timeout() const;

 private:
  void read_credentials();
  bool has_credentials() const { return !flags_.user.empty() || !flags_.token.empty(); }
  bool has_login() const { return !user_.empty() && !password_.empty(); }
  bool has_timeout() const { return flags_.has_command_timeout || flags_.has_dial_timeout; }
  cli::Outcome ask_for_password();
  cli::Outcome log_in(client::Client& client) const;
  cli::Outcome discover_endpoints();
  client::TlsFiles given_tls() const;
  client::TlsFiles tls_for(const std::string& endpoint) const;
  base::Duration usual_wait() const;
  client::Options client_options(std::vector<std::string> endpoints) const;
  void choose_any_first(client::Options& options) const;

  const Flags& flags_;
  const Defaults defaults_;
  std::vector<std::string> endpoints_;
  bool has_default_endpoints_ = false;
  std::string user_, password_;
  bool lacks_password_ = false;  // it is asked for when the first client is created
  client::EventLoop loop_;
  std::unique_ptr<client::Client> client_;
  rpc::Timer waiting_notice_;
};

}  // namespace etcd::reach
