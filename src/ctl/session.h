// Session: the global flags, the client and the output format, which all commands of etcdctl share.
//
// Owner: main(); one thread. Each command calls begin() first, which reads the environment
// variables and rejects an output format that the command does not support, before a request is
// sent.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cli/command.h"
#include "cli/output.h"
#include "client/client.h"
#include "client/range_reader.h"
#include "rpc/timer_wheel.h"

namespace etcd::ctl {

template <typename T>
using Answer = tl::expected<T, cli::Failure>;

// "etcdserver: key not found", with exit status 1.
cli::Failure failure_of(const client::Error& error);

// The error text for input that exceeds Session::input_limit().
std::string too_large(std::string_view what, std::size_t limit);

struct GlobalOptions {
  std::vector<std::string> endpoints = {"127.0.0.1:2379"};
  std::string write_out = "simple";
  bool hex = false;
  bool debug = false;

  base::Duration command_timeout = std::chrono::seconds(5);
  base::Duration dial_timeout = std::chrono::seconds(2);
  base::Duration keepalive_time = std::chrono::seconds(2);
  base::Duration keepalive_timeout = std::chrono::seconds(6);
  std::int64_t max_request_bytes = 0;
  std::int64_t max_recv_bytes = 0;

  std::string user, password, token;
  std::string cert, key, cacert;
  bool insecure_transport = true;
  bool insecure_skip_tls_verify = false;

  std::string discovery_srv, discovery_srv_name;
  bool insecure_discovery = true;

  bool has_cert = false, has_key = false, has_cacert = false;  // set, but possibly to ""
  bool has_command_timeout = false, has_dial_timeout = false;
};
std::vector<cli::Flag> global_flags(GlobalOptions& options);

using Formats = std::vector<cli::Format>;
inline const Formats kAllButTable = {cli::Format::kSimple, cli::Format::kFields, cli::Format::kJson,
                                     cli::Format::kProtobuf};
inline const Formats kAllButProtobuf = {cli::Format::kSimple, cli::Format::kFields,
                                        cli::Format::kJson, cli::Format::kTable};
inline const Formats kNoFields = {cli::Format::kSimple, cli::Format::kJson, cli::Format::kProtobuf};
// For commands whose output does not depend on the format.
inline const Formats kAnyFormat = {};

class Session {
 public:
  // `flags` are the program's global flags, bound to `options`.
  Session(GlobalOptions& options, std::vector<cli::Flag>& flags)
      : options_(options), flags_(flags) {}

  cli::Outcome begin(const Formats& formats);
  // Sets flags from ETCDCTL_* variables. Commands that need no server call this instead of begin().
  void read_environment();
  cli::Format format() const { return format_; }
  const GlobalOptions& options() const { return options_; }
  const std::vector<std::string>& endpoints() const { return endpoints_; }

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
  Answer<std::unique_ptr<client::Client>> open_client(
      std::vector<std::string> endpoints, const std::function<void(client::Options&)>& change = {});
  // The same, but logs in at once.
  Answer<std::unique_ptr<client::Client>> client_for(
      std::vector<std::string> endpoints, const std::function<void(client::Options&)>& change = {});
  client::EventLoop& loop() { return loop_; }
  // Call this after begin() if stdin has data: a missing password is then not read from there.
  void keep_stdin();

  // Sends the request to one of the endpoints and waits for the response, at most
  // --command-timeout.
  template <typename Request>
  Answer<typename Request::Response> call(const Request& request,
                                          const client::CallOptions& limits = {}) {
    TRY_ASSIGN(client::Client* const connected, client());
    auto response = connected->call(request, limits);
    if (!response) return fail(failure_of(response.error()));
    return std::move(*response);
  }
  // Reads a range in parts, and calls `after_pause` after each pause and at the end. Returns true
  // if the request's limit has cut the range.
  Answer<bool> read_range(client::RangeRequest request, client::RangeReader::Options options,
                          const std::function<cli::Outcome()>& after_pause = {});
  // For requests that may take long: no timeout unless the user has set one.
  client::CallOptions patient() const;
  // How long to wait for a server that is starting: --command-timeout, or --dial-timeout if the
  // user has set a longer one. For a login, a shorter one counts, too.
  base::Duration connect_timeout() const;
  // The maximum size of a value, transaction or line that a command reads. It is larger than any
  // request that this session can send.
  std::size_t input_limit() const;
  // For connections that do not go through a client.
  client::TlsFiles tls_files() const;

  // Print `bytes` in the `simple` format: unchanged, in hex with --hex, or with escaped control
  // characters if stdout is a terminal.
  void print_bytes(std::string_view bytes) const;
  void print_bytes_line(std::string_view bytes) const;

 private:
  void read_credentials();
  bool has_credentials() const { return !options_.user.empty() || !options_.token.empty(); }
  bool has_login() const { return !user_.empty() && !password_.empty(); }
  bool has_timeout() const { return options_.has_command_timeout || options_.has_dial_timeout; }
  cli::Outcome ask_for_password();
  cli::Outcome log_in(client::Client& client) const;
  cli::Outcome find_endpoints();
  client::Options client_options() const;

  GlobalOptions& options_;
  std::vector<cli::Flag>& flags_;
  cli::Format format_ = cli::Format::kSimple;
  bool is_terminal_ = false;
  std::vector<std::string> endpoints_;
  std::string user_, password_;
  bool lacks_password_ = false;  // it is asked for when the first client is created
  client::EventLoop loop_;
  std::unique_ptr<client::Client> client_;
  rpc::Timer waiting_notice_;
};

}  // namespace etcd::ctl
