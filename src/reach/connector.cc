#include "reach/connector.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/go_text.h"
#include "base/random_number.h"
#include "cli/output.h"
#include "cli/terminal.h"
#include "client/core.h"
#include "client/tls_context.h"
#include "dns/client_endpoints.h"
#include "rpc/proxy_choice.h"

namespace etcd::reach {

namespace {

// Servers close connections that ping more often.
constexpr base::Duration kMinKeepalive = std::chrono::seconds(10);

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

}  // namespace

cli::Outcome Connector::prepare() {
  TRY(check_given(flags_.has_cert, flags_.cert, "cert"));
  TRY(check_given(flags_.has_key, flags_.key, "key"));
  TRY(check_given(flags_.has_cacert, flags_.cacert, "cacert"));
  TRY(check_limits(flags_.max_request_bytes, flags_.max_recv_bytes));
  warn_of_invalid_proxy();
  if (!flags_.discovery_srv.empty()) TRY(discover_endpoints());
  if (endpoints_.empty()) endpoints_ = flags_.endpoints;
  has_default_endpoints_ = endpoints_.empty();
  if (has_default_endpoints_) endpoints_ = defaults_.endpoints;
  for (std::string& endpoint : endpoints_) endpoint = base::trimmed(endpoint);
  read_credentials();
  return {};
}

cli::Outcome Connector::discover_endpoints() {
  const auto found = dns::client_endpoints(flags_.discovery_srv, flags_.discovery_srv_name,
                                           dns::system_name_service());
  if (!found) return cli::failed(cli::kExitError, found.error().detail);
  const bool needs_tls = has_credentials() && (given_tls().is_set() || defaults_.tls.is_set());
  for (const dns::ClientEndpoint& endpoint : *found) {
    if ((flags_.insecure_discovery && !needs_tls) || !endpoint.url.starts_with("http://")) {
      endpoints_.push_back(endpoint.url);
    } else {
      cli::note("ignoring discovered insecure endpoint " + base::go_quote(endpoint.url));
    }
  }
  return {};
}

// --user is "name:password", or only the name if --password is set.
void Connector::read_credentials() {
  if (!flags_.token.empty() || flags_.user.empty()) return;
  user_ = flags_.user;
  password_ = flags_.password;
  if (!password_.empty()) return;
  const std::size_t colon = user_.find(':');
  lacks_password_ = colon == std::string::npos;
  if (lacks_password_) return;
  password_ = user_.substr(colon + 1);
  user_.resize(colon);
}

// As with Go's etcdctl, `echo PASSWORD | etcdctl --user root ...` works. If the input has ended,
// there is no login: `put` has read its value by now.
cli::Outcome Connector::ask_for_password() {
  if (!std::exchange(lacks_password_, false)) return {};
  auto password = cli::ask_password("Password: ");
  if (password) {
    password_ = std::move(*password);
  } else if (cli::is_terminal(STDIN_FILENO) || password.error().code == Errc::kInvalid) {
    return cli::failed(cli::kExitError, password.error().detail);
  } else if (defaults_.needs_password) {
    lacks_password_ = true;
    return cli::failed(cli::kExitError, "the user's password is missing");
  }
  return {};
}

void Connector::keep_stdin() {
  if (!cli::is_terminal(STDIN_FILENO)) lacks_password_ = false;
}

client::TlsFiles Connector::given_tls() const {
  client::TlsFiles files{.cert = flags_.cert, .key = flags_.key, .ca = flags_.cacert};
  files.is_wanted = !flags_.insecure_transport;
  files.skips_verification = flags_.insecure_skip_tls_verify;
  if (!flags_.insecure_discovery) files.server_name = flags_.discovery_srv;
  return files;
}

// The default files must not turn on TLS for a port that the defaults know to be plain.
client::TlsFiles Connector::tls_for(const std::string& endpoint) const {
  client::TlsFiles files = given_tls();
  if (std::ranges::contains(defaults_.endpoints, "http://" + endpoint)) return files;
  if (files.ca.empty()) files.ca = defaults_.tls.ca;
  if (files.cert.empty() && files.key.empty()) {
    files.cert = defaults_.tls.cert;
    files.key = defaults_.tls.key;
  }
  return files;
}

// The user's flags and variables decide. Only without any do the defaults count as a choice.
cli::Outcome Connector::check_advertised(const std::string& url) const {
  const client::TlsFiles given = given_tls();
  std::vector<std::string> named = endpoints_;
  if (given.is_set() && has_default_endpoints_) named.clear();
  if (!client::would_drop_tls(named, given.is_set() ? given : defaults_.tls, url)) return {};
  return cli::failed(cli::kExitNoConnection,
                     has_credentials()
                         ? "the login is not sent to " + url +
                               ", which lacks TLS; to allow it, name it in --endpoints"
                         : "not asked, because --endpoints uses TLS and " + url + " does not");
}

client::Options Connector::client_options(std::vector<std::string> endpoints) const {
  client::Options options;
  options.endpoints = std::move(endpoints);
  if (!options.endpoints.empty()) options.tls = tls_for(options.endpoints.front());
  options.user = user_;
  options.password = password_;
  options.token = flags_.token;
  options.request_timeout = flags_.command_timeout;
  if (flags_.has_dial_timeout || usual_wait() < flags_.command_timeout)
    options.connect_timeout = connect_timeout();
  options.patience = std::max(connect_timeout(), usual_wait());
  options.keepalive_time = std::max(flags_.keepalive_time, kMinKeepalive);
  options.keepalive_timeout = flags_.keepalive_timeout;
  if (flags_.max_request_bytes > 0)
    options.max_request_bytes = static_cast<std::size_t>(flags_.max_request_bytes);
  if (flags_.max_recv_bytes > 0)
    options.max_answer_bytes = static_cast<std::size_t>(flags_.max_recv_bytes);
  options.uses_all_endpoints = false;
  return options;
}

// The default endpoints are in the order of preference.
void Connector::choose_any_first(client::Options& options) const {
  if (!has_default_endpoints_) options.first_endpoint = base::random_number();
}

Answer<client::Client*> Connector::client() {
  if (!client_) {
    TRY_ASSIGN(client_,
               client_for(endpoints_, [this](auto& options) { choose_any_first(options); }));
  }
  return client_.get();
}

Answer<client::Client*> Connector::lasting_client() {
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
                      loop.clock().monotonic_ns() + flags_.command_timeout.count());
  return client_.get();
}

cli::Outcome Connector::wait_for_server() {
  TRY(ask_for_password());
  if (has_timeout() || has_login() || endpoints_.empty()) return {};
  TRY_ASSIGN(client::Client* const lasting, lasting_client());
  // The command's own request meets any error again, and reports it.
  (void)lasting->call(client::StatusRequest{}, patient());
  return {};
}

Answer<std::unique_ptr<client::Client>> Connector::open_client(std::vector<std::string> endpoints,
                                                               const Change& change) {
  if (has_credentials() && !endpoints.empty()) TRY(check_advertised(endpoints.front()));
  TRY(ask_for_password());
  client::Options options = client_options(std::move(endpoints));
  if (change) change(options);
  auto opened = client::Client::open(loop_, options);
  if (opened) return std::move(*opened);
  const int status = options.endpoints.empty() ? cli::kExitNoConnection : cli::kExitBadArguments;
  return cli::failed(status, opened.error().message);
}

Answer<std::unique_ptr<client::Client>> Connector::client_for(std::vector<std::string> endpoints,
                                                              const Change& change) {
  TRY_ASSIGN(auto client, open_client(std::move(endpoints), change));
  TRY(log_in(*client));
  return client;
}

Answer<std::unique_ptr<client::Client>> Connector::open_member(const std::string& endpoint) {
  return open_client({endpoint}, [](client::Options& options) {
    options.connect_timeout = {};
    options.patience = std::chrono::nanoseconds::max();
  });
}

cli::Outcome Connector::log_in(client::Client& client) const {
  const base::Duration timeout =
      flags_.has_dial_timeout ? flags_.dial_timeout : std::max(flags_.dial_timeout, usual_wait());
  const auto known = client.log_in(timeout);
  if (known) return {};
  client::Error error = known.error();
  if (error.code == client::Code::kDeadlineExceeded && error.reason.empty()) {
    error.reason = "the login got no answer within " + base::format_duration(timeout) +
                   ", which --dial-timeout sets";
  }
  return cli::failed(cli::kExitNoConnection, error.text());
}

client::CallOptions Connector::patient() const {
  return {.timeout =
              flags_.has_command_timeout ? flags_.command_timeout : std::chrono::nanoseconds(0)};
}

// A tool's long default for requests must not delay the error for a wrong endpoint.
base::Duration Connector::usual_wait() const {
  if (flags_.has_command_timeout) return flags_.command_timeout;
  return std::min(flags_.command_timeout, kDefaultTimeout);
}

base::Duration Connector::connect_timeout() const {
  if (!flags_.has_dial_timeout) return usual_wait();
  if (has_login() && !flags_.has_command_timeout) return flags_.dial_timeout;
  return std::max(flags_.dial_timeout, usual_wait());
}

}  // namespace etcd::reach
