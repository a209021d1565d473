#include "s3/blocking_http.h"

#include <algorithm>
#include <optional>

namespace etcd::s3 {

namespace {

constexpr int kProgressPollMs = 50;  // epoll does not report acknowledgements
constexpr std::size_t kBytesPerTimeout = std::size_t{2} << 20;

tl::unexpected<Error> stopped() {
  return fail(Errc::kStopped, "the store was stopped");
}

// Lets a rope read the caller's bytes without a copy of all of them.
class BodyView : public base::RopeSource {
 public:
  explicit BodyView(std::string_view bytes) : unsent_(bytes) {}
  std::size_t size() const override { return unsent_.size(); }
  void append_next(std::size_t count, std::string& out) override {
    out.append(unsent_.substr(0, count));
    unsent_.remove_prefix(count);
  }

 private:
  std::string_view unsent_;
};

struct Progress {
  std::size_t unacknowledged_bytes = 0;
  int status = 0;
  std::size_t received_bytes = 0;

  friend bool operator==(const Progress&, const Progress&) = default;
};

// Measures for how long a request has made no progress.
class StallMeter {
 public:
  StallMeter(std::size_t upload_bytes, Duration now)
      : response_allowance_(static_cast<Duration::rep>(1 + upload_bytes / kBytesPerTimeout)),
        since_(now) {}

  // Returns the length of the current stall.
  Duration observe(const Progress& progress, Duration now) {
    const bool awaits_response = last_.unacknowledged_bytes == 0 && last_.status == 0;
    const Duration stall = (now - since_) / (awaits_response ? response_allowance_ : 1);
    longest_ = std::max(longest_, stall);
    if (std::exchange(last_, progress) == progress) return stall;
    since_ = now;
    return {};
  }
  Duration longest() const { return longest_; }

 private:
  const Duration::rep response_allowance_;
  Progress last_;
  Duration since_;
  Duration longest_ = {};
};

rpc::ClientRequest to_client_request(const BlockingHttp::Request& request) {
  return {.method = request.method,
          .target = request.endpoint.path,
          .host = request.endpoint.host,
          .fields = request.headers,
          .body = request.body.empty() ? base::Rope()
                                       : base::Rope(std::make_unique<BodyView>(request.body))};
}

}  // namespace

Result<std::shared_ptr<tls::Context>> BlockingHttp::tls_context() {
  const std::lock_guard lock(tls_mutex_);
  if (tls_ != nullptr) return tls_;
  tls::Settings settings;
  settings.trusted_ca_file = ca_file_;
  auto opened = tls::Context::open(tls::Role::kClient, std::move(settings), {}, dependencies_.clock,
                                   dependencies_.logger);
  if (!opened) return fail(Errc::kInvalid, "AWS_CA_BUNDLE or ca_bundle: " + opened.error().detail);
  return tls_ = *std::move(opened);
}

Result<BlockingHttp::Response> BlockingHttp::call(const Request& request, const Limits& limits) {
  if (is_stopped()) return stopped();
  Slot& slot = take_slot();
  Result<Response> response = call_in(slot, request, limits);
  const std::lock_guard lock(mutex_);
  free_slots_.push_back(&slot);
  return response;
}

Result<BlockingHttp::Response> BlockingHttp::call_in(Slot& slot, const Request& request,
                                                     const Limits& limits) {
  const Endpoint& endpoint = request.endpoint;
  const std::string origin = (endpoint.is_secure ? "https://" : "http://") + endpoint.address;
  rpc::ClientRequest message = to_client_request(request);
  if (endpoint.is_secure) {
    TRY_ASSIGN(message.tls, tls_context());
  }
  if (!request.bypasses_proxy) {
    using Scheme = rpc::ProxyChoice::Scheme;
    TRY_ASSIGN(message.proxy, proxies_.choose(endpoint.is_secure ? Scheme::kHttps : Scheme::kHttp,
                                              endpoint.address));
  }
  slot.loop.run_once(0);  // drops the connections that the server has closed
  message.connection = slot.connections.take(origin);
  std::vector<rpc::SocketAddress> servers;
  if (message.connection == nullptr) {
    TRY_ASSIGN(servers,
               dependencies_.resolve(message.proxy ? message.proxy->address : endpoint.address));
    slot.loop.run_once(0);  // updates the loop's time: the lookup is not a stall
  }
  Response response;
  std::optional<Status> outcome;
  rpc::ClientEvents events = rpc::fetch(response, limits.max_response_bytes, [&](Status end) {
    if (!end && end.error().code == Errc::kInvalid) end.error().code = Errc::kIo;  // malformed HTTP
    outcome = std::move(end);
  });
  events.on_idle = [&](std::unique_ptr<rpc::Channel> connection) {
    slot.connections.put(origin, std::move(connection));
  };
  const rpc::HttpClientCall call(slot.loop, std::move(servers), std::move(message),
                                 {.connect_ns = limits.stall_timeout.count(),
                                  .handshake_ns = 0,
                                  .total_ns = limits.total_timeout.count()},
                                 std::move(events));
  StallMeter meter(request.body.size(), Duration(slot.loop.now_ns()));
  while (!outcome) {
    if (is_stopped()) return stopped();
    slot.loop.run_once(kProgressPollMs);
    const Duration stall =
        meter.observe({call.unacknowledged_bytes(), response.status, response.body.size()},
                      Duration(slot.loop.now_ns()));
    if (!outcome && stall > limits.stall_timeout) return fail(Errc::kTimeout, "i/o timeout");
  }
  TRY(*outcome);
  response.longest_stall = meter.longest();
  return response;
}

Status BlockingHttp::sleep(Duration time) {
  std::unique_lock lock(mutex_);
  if (stopping_.wait_for(lock, time, [this] { return is_stopped_; })) return stopped();
  return {};
}

void BlockingHttp::stop() {
  const std::lock_guard lock(mutex_);
  is_stopped_ = true;
  stopping_.notify_all();
  for (Slot& slot : slots_) slot.loop.post([] {});
}

bool BlockingHttp::is_stopped() {
  const std::lock_guard lock(mutex_);
  return is_stopped_;
}

BlockingHttp::Slot& BlockingHttp::take_slot() {
  const std::lock_guard lock(mutex_);
  if (free_slots_.empty()) return slots_.emplace_back(dependencies_.clock);
  Slot& slot = *free_slots_.back();
  free_slots_.pop_back();
  return slot;
}

}  // namespace etcd::s3
