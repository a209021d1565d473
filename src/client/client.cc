#include "client/client.h"

#include <algorithm>
#include <map>

#include "base/clock.h"
#include "base/log.h"
#include "client/core.h"
#include "client/durations.h"
#include "client/tls_context.h"
#include "rpc/loop.h"

namespace etcd::client {

namespace {

tl::unexpected<Error> invalid(std::string message) {
  return tl::unexpected<Error>(Error{Code::kInvalidArgument, std::move(message)});
}

Result<Connections::Settings> settings_of(const Options& options) {
  if (options.endpoints.empty()) return invalid("etcdclient: no available endpoints");
  Connections::Settings settings;
  const auto proxies = rpc::ProxyChoice::from_environment();
  for (const std::string& text : options.endpoints) {
    Endpoint& endpoint = settings.endpoints.emplace_back(parse_endpoint(text));
    const auto proxy = proxies.choose(rpc::ProxyChoice::Scheme::kGrpc, endpoint.address);
    if (!proxy) return invalid(proxy.error().detail);
    endpoint.proxy = *proxy;
  }
  if (wants_tls(settings.endpoints.front(), options.tls)) {
    auto context = open_tls(options.tls);
    if (!context) return tl::unexpected<Error>(context.error());
    settings.tls = std::move(*context);
  }
  settings.uses_all = options.uses_all_endpoints;
  settings.first = options.first_endpoint;
  settings.patience_ns = options.patience.count();
  settings.connect_timeout_ns = clamped_ns(options.connect_timeout);
  settings.run_apart = options.run_apart;
  settings.limits.ping_after_ns = clamped_ns(options.keepalive_time);
  settings.limits.ping_timeout_ns = clamped_ns(options.keepalive_timeout);
  settings.limits.max_answer_bytes = options.max_answer_bytes;
  return settings;
}

}  // namespace

bool wants_tls(const Endpoint& first, const TlsFiles& files) {
  return first.tls == Endpoint::Tls::kAlways ||
         (first.tls == Endpoint::Tls::kIfSet && files.is_set());
}

bool would_drop_tls(const std::vector<std::string>& given, const TlsFiles& files,
                    const std::string& url) {
  const bool is_chosen =
      given.empty() ? files.is_set() : wants_tls(parse_endpoint(given.front()), files);
  return is_chosen && !wants_tls(parse_endpoint(url), files) && std::ranges::count(given, url) == 0;
}

Result<std::shared_ptr<tls::Context>> open_tls(const TlsFiles& files) {
  if (files.cert.empty() != files.key.empty()) {
    return invalid("KeyFile and CertFile must both be present[key: " + files.key +
                   ", cert: " + files.cert + "]");
  }
  tls::Settings settings;
  settings.cert_file = files.cert;
  settings.key_file = files.key;
  settings.trusted_ca_file = files.ca;
  settings.verify_server = !files.skips_verification;
  auto context = tls::Context::open(tls::Role::kClient, settings, {}, base::system_clock(),
                                    base::null_logger());
  if (!context) return invalid(context.error().detail);
  if (!files.server_name.empty()) (*context)->always_ask_for(files.server_name);
  return *context;
}

// The requests in flight.
struct Client::Running {
  std::map<std::uint64_t, std::shared_ptr<Exchange>> exchanges;
  std::uint64_t made = 0;
};

Result<std::unique_ptr<Client>> Client::open(EventLoop& loop, const Options& options) {
  auto settings = settings_of(options);
  if (!settings) return tl::unexpected<Error>(settings.error());
  auto core = std::make_unique<Core>(loop.inner(), std::move(*settings),
                                     Core::Login{options.user, options.password, options.token},
                                     options.max_request_bytes);
  return std::unique_ptr<Client>(new Client(loop, std::move(core), options.request_timeout));
}

Client::Client(EventLoop& loop, std::unique_ptr<Core> core,
               std::chrono::nanoseconds request_timeout)
    : loop_(loop),
      core_(std::move(core)),
      request_timeout_(request_timeout),
      running_(std::make_unique<Running>()) {}

Client::~Client() = default;

std::unique_ptr<Client> Client::with_token(std::string token) const {
  auto core = core_->with_token(std::move(token));
  return std::unique_ptr<Client>(new Client(loop_, std::move(core), request_timeout_));
}

std::uint64_t Client::start_encoded(const Method& method, std::string message,
                                    std::chrono::nanoseconds timeout, Take take, OnEnd on_end) {
  const std::uint64_t id = ++running_->made;
  Exchange::Spec spec{.method = method, .message = std::move(message)};
  if (timeout.count() > 0)
    spec.until_ns = core_->loop().clock().monotonic_ns() + clamped_ns(timeout);
  auto finish = std::make_shared<OnEnd>(std::move(on_end));
  const auto end = [this, id, finish](std::optional<Error> error) {
    const auto exchange = running_->exchanges.extract(id);  // keeps it until `finish` returns
    (*finish)(std::move(error));
  };
  const auto hand_on = [take = std::move(take), end](const base::SharedBytes& bytes) {
    if (!take(bytes.view())) end({});
  };
  running_->exchanges[id] = core_->start(std::move(spec), {hand_on, end});
  return id;
}

Result<void> Client::wait_for(const Method& method, std::string message,
                              std::chrono::nanoseconds timeout, Take take) {
  bool is_over = false;
  std::optional<Error> failure;
  const std::uint64_t id = start_encoded(method, std::move(message), timeout, std::move(take),
                                         [&](std::optional<Error> error) {
                                           failure = std::move(error);
                                           is_over = true;
                                         });
  if (!loop_.run_until([&] { return is_over; })) {
    running_->exchanges.erase(id);
    failure = Error{Code::kCanceled, "context canceled"};
  }
  if (failure) return tl::unexpected<Error>(std::move(*failure));
  return {};
}

Result<void> Client::log_in(std::chrono::nanoseconds timeout) {
  if (!core_->needs_login()) return {};
  struct Login {
    bool is_over = false;
    std::optional<Error> failure = {};
  };
  // The callback shares it: after an interrupt the login goes on without this function.
  const auto login = std::make_shared<Login>();
  const std::int64_t until_ns =
      timeout.count() > 0 ? core_->loop().clock().monotonic_ns() + clamped_ns(timeout) : 0;
  core_->log_in(until_ns, [login](std::optional<Error> error) {
    *login = {.is_over = true, .failure = std::move(error)};
  });
  if (!loop_.run_until([&] { return login->is_over; }))
    return tl::unexpected<Error>(Error{Code::kCanceled, "context canceled"});
  if (login->failure) return tl::unexpected<Error>(std::move(*login->failure));
  return {};
}

Result<std::optional<KeyValue>> Client::get(std::string key) {
  RangeRequest request;
  request.key = std::move(key);
  auto response = call(request);
  if (!response) return tl::unexpected<Error>(response.error());
  if (response->kvs.empty()) return std::nullopt;
  return std::move(response->kvs.front());
}

Result<std::vector<KeyValue>> Client::get_prefix(std::string_view prefix) {
  RangeRequest request;
  request.key = prefix.empty() ? kToTheEnd : std::string(prefix);
  request.range_end = end_of_prefix(prefix);
  auto response = call(request);
  if (!response) return tl::unexpected<Error>(response.error());
  return std::move(response->kvs);
}

Result<PutResponse> Client::put(std::string key, std::string value, std::int64_t lease) {
  PutRequest request;
  request.key = std::move(key);
  request.value = std::move(value);
  request.lease = lease;
  return call(request);
}

Result<std::int64_t> Client::del(std::string key) {
  DeleteRangeRequest request;
  request.key = std::move(key);
  const auto response = call(request);
  if (!response) return tl::unexpected<Error>(response.error());
  return response->deleted;
}

std::string end_of_prefix(std::string_view prefix) {
  std::string end(prefix);
  while (!end.empty() && end.back() == '\xff') end.pop_back();
  if (end.empty()) return kToTheEnd;
  ++end.back();
  return end;
}

}  // namespace etcd::client
