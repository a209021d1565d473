#include "client/lease.h"

#include <algorithm>
#include <utility>

#include "client/core.h"

namespace etcd::client {

namespace {

constexpr std::int64_t kSecondNs = 1'000'000'000;
constexpr std::int64_t kLongestTtl = 1'000'000'000;
constexpr std::int64_t kLeasePauseNs = kSecondNs / 2;  // before a broken stream is opened again
constexpr Method kKeepAlive{"/etcdserverpb.Lease/LeaseKeepAlive", true};

Error lost() {
  return {Code::kNotFound, "etcdserver: requested lease not found"};
}

}  // namespace

class KeepAlive::Stream : public std::enable_shared_from_this<Stream> {
 public:
  Stream(Core& core, std::int64_t lease, Events events)
      : core_(core),
        request_(encode(LeaseKeepAliveRequest{lease})),
        events_(std::move(events)),
        next_([this] { renew(); }),
        end_of_lease_([this] { end(lost()); }) {}

  // Reports the lease as lost unless it is renewed in time.
  void expect_ttl(std::int64_t seconds) { start(end_of_lease_, now_ns() + ns_of(seconds)); }

  std::optional<LeaseClock::time_point> expiry() const { return expiry_; }

  void renew() {
    if (exchange_) return exchange_->send(request_);
    Exchange::Spec spec{
        .method = kKeepAlive, .message = request_, .kind = Exchange::Kind::kTwoStreams};
    spec.needs_leader = true;
    exchange_ = core_.start(std::move(spec),
                            {[this](const base::SharedBytes& bytes) { on_message(bytes.view()); },
                             [this](const std::optional<Error>& error) { on_end(error); }});
  }

  void close() {
    events_ = {};
    next_.cancel();
    end_of_lease_.cancel();
    exchange_.reset();
  }

 private:
  void on_message(std::string_view bytes) {
    const auto alive = shared_from_this();
    LeaseKeepAliveResponse response;
    if (!decode(bytes, response) || response.TTL <= 0) return end(lost());
    // The response may have waited here for longer than the lease has lived.
    const std::int64_t age_ns = (LeaseClock::now() - exchange_->sent_at()).count();
    const std::int64_t ttl_ns = ns_of(response.TTL);
    expiry_ = exchange_->sent_at() + std::chrono::nanoseconds(ttl_ns);
    if (age_ns >= ttl_ns) return end(lost());
    const std::int64_t since_ns = now_ns() - age_ns;
    start(end_of_lease_, since_ns + ttl_ns);
    start(next_, since_ns + ttl_ns / 3);
    const auto on_renewed = events_.on_renewed;  // a copy: the handler may destroy this
    if (on_renewed) on_renewed(response);
  }

  void on_end(const std::optional<Error>& error) {
    const auto alive = shared_from_this();
    const auto ended = std::exchange(exchange_, {});
    if (error && !is_temporary(*error) && !ended->renew_login_after(error->message))
      return end(*error);
    start(next_, now_ns() + (ended->has_left_member() ? 0 : kLeasePauseNs));
    const auto on_retry = events_.on_retry;
    if (error && on_retry) on_retry(*error);
  }

  // The stream has no time limit, so kDeadlineExceeded means that no server accepted connections
  // for Options::patience. If the TTL is known, that alone decides when the lease is lost.
  bool is_temporary(const Error& error) const {
    return error.code == Code::kUnavailable || error.code == Code::kInternal ||
           (error.code == Code::kDeadlineExceeded && end_of_lease_.started());
  }

  void end(const Error& error) {
    const auto alive = shared_from_this();
    const auto on_lost = std::exchange(events_.on_lost, {});
    close();
    if (on_lost) on_lost(error);
  }

  static std::int64_t ns_of(std::int64_t ttl) { return std::min(ttl, kLongestTtl) * kSecondNs; }
  std::int64_t now_ns() const { return core_.loop().clock().monotonic_ns(); }
  void start(rpc::Timer& timer, std::int64_t at_ns) { core_.loop().timers().start(timer, at_ns); }

  Core& core_;
  const std::string request_;
  Events events_;
  std::shared_ptr<Exchange> exchange_;
  std::optional<LeaseClock::time_point> expiry_;
  rpc::Timer next_;
  rpc::Timer end_of_lease_;
};

KeepAlive::KeepAlive(Client& client, std::int64_t lease, Events events, std::chrono::seconds ttl)
    : stream_(std::make_shared<Stream>(client.core(), lease, std::move(events))) {
  if (ttl.count() > 0) stream_->expect_ttl(ttl.count());
  stream_->renew();
}

KeepAlive::~KeepAlive() {
  stream_->close();
}

std::optional<LeaseClock::time_point> KeepAlive::expiry() const {
  return stream_->expiry();
}

}  // namespace etcd::client
