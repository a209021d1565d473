#include "ctl/http_page.h"

#include <chrono>
#include <optional>
#include <utility>

#include "client/tls_context.h"

namespace etcd::ctl {

namespace {

constexpr std::chrono::milliseconds kRetryPause{100};

Result<Page> ask_once(Session& session, const std::string& endpoint, const std::string& target,
                      const PageOptions& options) {
  Page page;
  std::optional<Status> outcome;
  auto events = rpc::fetch(page, kMaxPageBytes, [&](Status end) { outcome = std::move(end); });
  TRY_ASSIGN(const auto call, start_page(session, endpoint, target, options, std::move(events)));
  if (!session.loop().run_until([&] { return outcome.has_value(); }))
    return fail(Errc::kCanceled, "context canceled");
  TRY(*outcome);
  return page;
}

}  // namespace

Result<std::unique_ptr<PageCall>> start_page(Session& session, const std::string& endpoint,
                                             const std::string& target, const PageOptions& options,
                                             rpc::ClientEvents events) {
  client::Endpoint place = client::parse_endpoint(endpoint);
  TRY_ASSIGN(place.proxy, rpc::ProxyChoice::from_environment().choose(
                              rpc::ProxyChoice::Scheme::kGrpc, place.address));
  rpc::Dial::Target server{
      .servers = {}, .server_name = place.host(), .proxy = place.proxy, .address = place.address};
  if (const client::TlsFiles files = session.tls_files(); client::wants_tls(place, files)) {
    auto context = client::open_tls(files);
    if (!context) return fail(Errc::kInvalid, context.error().message);
    server.tls = std::move(*context);
  }
  TRY_ASSIGN(server.servers, rpc::look_up(place.next_hop()));
  return std::make_unique<PageCall>(
      session.loop().inner(),
      PageCall::Request{std::move(server), place.authority, target, options.token, options.timeout},
      std::move(events));
}

std::string with_login_hint(std::string error) {
  if (error.ends_with("etcdserver: user name is empty")) return error + "; log in with --user";
  if (error.ends_with("etcdserver: permission denied")) return error + "; this needs the role root";
  return error;
}

Answer<std::string> token_for(Session& session, const std::string& endpoint) {
  if (!session.options().token.empty()) return session.options().token;
  client::AuthenticateRequest request;
  const auto take_name = [&](client::Options& options) {
    request.name = options.user;
    request.password = options.password;
  };
  TRY_ASSIGN(const auto client, session.open_client({endpoint}, take_name));
  if (request.name.empty()) return std::string();
  auto response = client->call(request);
  if (response) return std::move(response->token);
  if (response.error().message == "etcdserver: authentication is not enabled") return std::string();
  return fail(failure_of(response.error()));
}

Result<Page> get_page(Session& session, const std::string& endpoint, const std::string& target,
                      const PageOptions& options) {
  const auto begun = std::chrono::steady_clock::now();
  for (;;) {
    Result<Page> page = ask_once(session, endpoint, target, options);
    const bool is_refused = !page && page.error().code == Errc::kRefused;
    const bool has_time = std::chrono::steady_clock::now() - begun < session.connect_timeout();
    if (!is_refused || !has_time || !session.loop().run_for(kRetryPause)) return page;
  }
}

Answer<std::string> read_page(Session& session, const std::string& endpoint,
                              const std::string& target) {
  const auto failed = [&](const std::string& why) {
    return cli::failed(cli::kExitError, endpoint + ": " + why);
  };
  TRY_ASSIGN(const std::string token, token_for(session, endpoint));
  auto page = get_page(session, endpoint, target, {.token = token});
  if (!page) return failed(page.error().detail);
  while (page->status != 200 && page->body.ends_with('\n')) page->body.pop_back();
  if (page->status != 200) return failed(with_login_hint(page->body));
  return std::move(page->body);
}

}  // namespace etcd::ctl
