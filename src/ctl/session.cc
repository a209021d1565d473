#include "ctl/session.h"

#include <unistd.h>

#include <algorithm>
#include <random>
#include <utility>

#include "base/go_text.h"
#include "base/hex.h"
#include "cli/environment.h"
#include "cli/terminal.h"
#include "client/core.h"
#include "client/tls_context.h"
#include "ctl/discovery.h"
#include "rpc/proxy_choice.h"

namespace etcd::ctl {

namespace {

constexpr std::string_view kPrefix = "ETCDCTL";
// Known variables without a flag. The first one was needed by etcdctl 3.3.
const std::vector<std::string_view> kOtherVariables = {"ETCDCTL_API", "ETCDCTL_WATCH_KEY",
                                                       "ETCDCTL_WATCH_RANGE_END"};

constexpr std::size_t kMinInputLimitBytes = std::size_t{32} << 20;
// Servers close connections that ping more often.
constexpr base::Duration kLeastKeepalive = std::chrono::seconds(10);

std::string_view name_of(cli::Format format) {
  switch (format) {
    case cli::Format::kSimple: return "simple";
    case cli::Format::kFields: return "fields";
    case cli::Format::kJson: return "json";
    case cli::Format::kProtobuf: return "protobuf";
    case cli::Format::kTable: return "table";
  }
  return "";
}

void print_settings(const std::vector<cli::Flag>& flags) {
  std::vector<std::string> lines;
  for (const cli::Flag& flag : flags) {
    const bool is_secret =
        flag.name == "password" || flag.name == "auth-jwt-token" || flag.name == "user";
    const std::string value = cli::print_value(flag.value);
    lines.push_back(cli::variable_name(kPrefix, flag.name) + "=" +
                    (is_secret && !value.empty() ? "***" : value));
  }
  std::ranges::sort(lines);
  for (const std::string& line : lines) cli::note(line);
}

cli::Outcome check_given(bool is_given, const std::string& value, std::string_view flag) {
  if (!is_given || !value.empty()) return {};
  return cli::bad_arguments("empty string is passed to --" + std::string(flag) + " option");
}

// Go's client refuses this combination, too.
cli::Outcome check_limits(std::int64_t request_bytes, std::int64_t answer_bytes) {
  if (answer_bytes == 0 || request_bytes <= answer_bytes) return {};
  return cli::failed(cli::kExitNoConnection, "gRPC message recv limit (" +
                                                 std::to_string(answer_bytes) +
                                                 " bytes) must be greater than send limit (" +
                                                 std::to_string(request_bytes) + " bytes)");
}

void warn_of_invalid_proxy() {
  const auto proxies = rpc::ProxyChoice::from_environment();
  const std::string& warning = proxies.warning(rpc::ProxyChoice::Scheme::kGrpc);
  if (!warning.empty()) cli::note("Warning: " + warning);
}

void choose_any_first(client::Options& options) {
  options.first_endpoint = std::random_device()();
}

}  // namespace

cli::Failure failure_of(const client::Error& error) {
  return {cli::kExitError, error.text()};
}

void Session::read_environment() {
  const bool has_password = !options_.password.empty();
  cli::read_environment(kPrefix, flags_, kOtherVariables);
  if (!has_password) options_.password = cli::password_in_variable(options_.password);
}

cli::Outcome Session::begin(const Formats& formats) {
  read_environment();
  if (options_.debug) print_settings(flags_);
  const auto format = cli::parse_format(options_.write_out);
  if (!format) return cli::failed(cli::kExitBadFeature, "unsupported output format");
  format_ = *format;
  if (!formats.empty() && std::ranges::find(formats, format_) == formats.end()) {
    return cli::failed(cli::kExitBadFeature,
                       std::string(name_of(format_)) + " not supported as output format");
  }
  is_terminal_ = cli::is_terminal(STDOUT_FILENO);
  TRY(check_given(options_.has_cert, options_.cert, "cert"));
  TRY(check_given(options_.has_key, options_.key, "key"));
  TRY(check_given(options_.has_cacert, options_.cacert, "cacert"));
  TRY(check_limits(options_.max_request_bytes, options_.max_recv_bytes));
  warn_of_invalid_proxy();
  TRY(find_endpoints());
  read_credentials();
  return {};
}

cli::Outcome Session::find_endpoints() {
  if (!options_.discovery_srv.empty()) {
    const bool needs_tls = has_credentials() && tls_files().is_set();
    auto found = discover_endpoints(options_.discovery_srv, options_.discovery_srv_name,
                                    options_.insecure_discovery && !needs_tls);
    if (!found) return cli::failed(cli::kExitError, found.error().detail);
    endpoints_ = std::move(*found);
  }
  if (endpoints_.empty()) endpoints_ = options_.endpoints;
  for (std::string& endpoint : endpoints_) endpoint = base::trimmed(endpoint);
  return {};
}

// --user is "name:password", or only the name if --password is set.
void Session::read_credentials() {
  if (!options_.token.empty() || options_.user.empty()) return;
  user_ = options_.user;
  password_ = options_.password;
  if (!password_.empty()) return;
  const std::size_t colon = user_.find(':');
  lacks_password_ = colon == std::string::npos;
  if (lacks_password_) return;
  password_ = user_.substr(colon + 1);
  user_.resize(colon);
}

// As with Go's etcdctl, `echo PASSWORD | etcdctl --user root ...` works. If the input has ended,
// there is no login: `put` has read its value by now.
cli::Outcome Session::ask_for_password() {
  if (!std::exchange(lacks_password_, false)) return {};
  auto password = cli::ask_password("Password: ");
  if (password) {
    password_ = std::move(*password);
  } else if (cli::is_terminal(STDIN_FILENO) || password.error().code == Errc::kInvalid) {
    return cli::failed(cli::kExitError, password.error().detail);
  }
  return {};
}

void Session::keep_stdin() {
  if (!cli::is_terminal(STDIN_FILENO)) lacks_password_ = false;
}

client::TlsFiles Session::tls_files() const {
  client::TlsFiles files{.cert = options_.cert, .key = options_.key, .ca = options_.cacert};
  files.is_wanted = !options_.insecure_transport;
  files.skips_verification = options_.insecure_skip_tls_verify;
  if (!options_.insecure_discovery) files.server_name = options_.discovery_srv;
  return files;
}

client::Options Session::client_options() const {
  client::Options options;
  options.endpoints = endpoints_;
  options.tls = tls_files();
  options.user = user_;
  options.password = password_;
  options.token = options_.token;
  options.request_timeout = options_.command_timeout;
  if (options_.has_dial_timeout) options.connect_timeout = connect_timeout();
  options.patience = std::max(connect_timeout(), options_.command_timeout);
  options.keepalive_time = std::max(options_.keepalive_time, kLeastKeepalive);
  options.keepalive_timeout = options_.keepalive_timeout;
  if (options_.max_request_bytes > 0)
    options.max_request_bytes = static_cast<std::size_t>(options_.max_request_bytes);
  if (options_.max_recv_bytes > 0)
    options.max_answer_bytes = static_cast<std::size_t>(options_.max_recv_bytes);
  options.uses_all_endpoints = false;
  return options;
}

Answer<client::Client*> Session::client() {
  if (!client_) {
    TRY_ASSIGN(client_, client_for(endpoints_, choose_any_first));
  }
  return client_.get();
}

Answer<client::Client*> Session::lasting_client() {
  if (client_ || has_timeout()) return client();
  const auto wait_without_limit = [this](client::Options& options) {
    choose_any_first(options);
    options.patience = std::chrono::nanoseconds::max();
    if (!has_login()) options.connect_timeout = options.patience;
  };
  TRY_ASSIGN(client_, client_for(endpoints_, wait_without_limit));
  const client::Connections& connections = client_->core().connections();
  waiting_notice_.set_callback([&connections] {
    if (!connections.has_ever_connected())
      cli::note("Still waiting for a server (" + connections.trouble() + ")");
  });
  rpc::Loop& loop = loop_.inner();
  loop.timers().start(waiting_notice_,
                      loop.clock().monotonic_ns() + options_.command_timeout.count());
  return client_.get();
}

cli::Outcome Session::wait_for_server() {
  TRY(ask_for_password());
  if (has_timeout() || has_login() || endpoints_.empty()) return {};
  TRY_ASSIGN(client::Client* const lasting, lasting_client());
  // The command's own request meets any error again, and reports it.
  (void)lasting->call(client::StatusRequest{}, patient());
  return {};
}

Answer<std::unique_ptr<client::Client>> Session::open_client(
    std::vector<std::string> endpoints, const std::function<void(client::Options&)>& change) {
  if (has_credentials() && !endpoints.empty() &&
      client::would_drop_tls(endpoints_, tls_files(), endpoints.front())) {
    return cli::refused_without_tls(endpoints.front());
  }
  TRY(ask_for_password());
  client::Options options = client_options();
  options.endpoints = std::move(endpoints);
  if (change) change(options);
  auto opened = client::Client::open(loop_, options);
  if (opened) return std::move(*opened);
  const int status = options.endpoints.empty() ? cli::kExitNoConnection : cli::kExitBadArguments;
  return cli::failed(status, opened.error().message);
}

Answer<std::unique_ptr<client::Client>> Session::client_for(
    std::vector<std::string> endpoints, const std::function<void(client::Options&)>& change) {
  TRY_ASSIGN(auto client, open_client(std::move(endpoints), change));
  TRY(log_in(*client));
  return client;
}

cli::Outcome Session::log_in(client::Client& client) const {
  const base::Duration timeout = options_.has_dial_timeout
                                     ? options_.dial_timeout
                                     : std::max(options_.dial_timeout, options_.command_timeout);
  const auto known = client.log_in(timeout);
  if (known) return {};
  client::Error error = known.error();
  if (error.code == client::Code::kDeadlineExceeded && error.reason.empty()) {
    error.reason = "the login got no answer within " + base::format_duration(timeout) +
                   ", which --dial-timeout sets";
  }
  return cli::failed(cli::kExitNoConnection, error.text());
}

Answer<bool> Session::read_range(client::RangeRequest request, client::RangeReader::Options options,
                                 const std::function<cli::Outcome()>& after_pause) {
  TRY_ASSIGN(client::Client* const connected, client());
  options.stream = patient();
  client::RangeReader reader(*connected, std::move(request), std::move(options));
  while (!reader.is_done()) {
    if (const auto read = reader.read(); !read) return fail(failure_of(read.error()));
    if (after_pause) TRY(after_pause());
  }
  return reader.has_more();
}

client::CallOptions Session::patient() const {
  return {.timeout = options_.has_command_timeout ? options_.command_timeout
                                                  : std::chrono::nanoseconds(0)};
}

base::Duration Session::connect_timeout() const {
  if (!options_.has_dial_timeout) return options_.command_timeout;
  if (has_login() && !options_.has_command_timeout) return options_.dial_timeout;
  return std::max(options_.dial_timeout, options_.command_timeout);
}

// An escape in JSON or in a transaction takes up to six bytes for one.
std::size_t Session::input_limit() const {
  const auto request_bytes = std::clamp<std::int64_t>(options_.max_request_bytes, 0, INT32_MAX);
  return std::max(kMinInputLimitBytes, 8 * static_cast<std::size_t>(request_bytes));
}

void Session::print_bytes(std::string_view bytes) const {
  if (options_.hex) {
    for (const char byte : bytes) cli::print("\\x" + base::to_hex({&byte, 1}));
  } else if (is_terminal_) {
    cli::print(cli::printable(bytes));
  } else {
    cli::print(bytes);
  }
}

void Session::print_bytes_line(std::string_view bytes) const {
  print_bytes(bytes);
  cli::print("\n");
}

std::string too_large(std::string_view what, std::size_t limit) {
  return std::string(what) + " is larger than " + std::to_string(limit >> 20) +
         " MiB; a higher --max-request-bytes raises this limit";
}

std::vector<cli::Flag> global_flags(GlobalOptions& o) {
  std::vector<cli::Flag> flags = {
      {.name = "endpoints",
       .value = &o.endpoints,
       .help = "comma-separated client URLs of members"},
      {.name = "debug", .value = &o.debug, .help = "print all settings to stderr"},
      {.name = "write-out",
       .value = &o.write_out,
       .help = "output format: fields, json, protobuf, simple, table",
       .letter = 'w',
       .choices = cli::kFormats},
      {.name = "hex", .value = &o.hex, .help = "print keys, values and ids in hex"},
      {.name = "command-timeout",
       .value = &o.command_timeout,
       .help = "timeout of each request",
       .was_given = &o.has_command_timeout},
      {.name = "dial-timeout",
       .value = &o.dial_timeout,
       .help = "if set, the timeout for logging in; also applies to connecting if longer than "
               "--command-timeout",
       .was_given = &o.has_dial_timeout},
      {.name = "keepalive-time",
       .value = &o.keepalive_time,
       .help = "idle time after which the connection is pinged; at least 10s"},
      {.name = "keepalive-timeout",
       .value = &o.keepalive_timeout,
       .help = "how long to wait for the response to a keepalive ping"},
      {.name = "max-request-bytes",
       .value = &o.max_request_bytes,
       .help = "maximum size of a request; 0: 2 MiB"},
      {.name = "max-recv-bytes",
       .value = &o.max_recv_bytes,
       .help = "maximum size of a response; 0: 2 GiB"},
      {.name = "user",
       .value = &o.user,
       .help = "`name[:password]` to log in with; prompts for a missing password"},
      {.name = "password",
       .value = &o.password,
       .help = "password to log in with; --user is then only the name"},
      {.name = "auth-jwt-token", .value = &o.token, .help = "token to use instead of a login"},
      {.name = "cacert",
       .value = &o.cacert,
       .help = "CA certificates to trust; PEM file",
       .was_given = &o.has_cacert},
      {.name = "cert",
       .value = &o.cert,
       .help = "client certificate; PEM file",
       .was_given = &o.has_cert},
      {.name = "key",
       .value = &o.key,
       .help = "private key of --cert; PEM file",
       .was_given = &o.has_key},
      {.name = "insecure-transport",
       .value = &o.insecure_transport,
       .help = "do not use TLS unless other flags require it"},
      {.name = "insecure-skip-tls-verify",
       .value = &o.insecure_skip_tls_verify,
       .help = "accept any server certificate; for tests only"},
      {.name = "discovery-srv",
       .value = &o.discovery_srv,
       .help = "domain whose SRV records name the endpoints",
       .letter = 'd'},
      {.name = "discovery-srv-name",
       .value = &o.discovery_srv_name,
       .help = "suffix of the service name in SRV records"},
      {.name = "insecure-discovery",
       .value = &o.insecure_discovery,
       .help = "accept endpoints without TLS from SRV records"},
  };
  return flags;
}

}  // namespace etcd::ctl
