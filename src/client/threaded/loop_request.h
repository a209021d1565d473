// LoopRequest: one request at a time of an activity. Sending another one, or destroying it, cancels
// the request in flight.
//
// Owner: an activity, on the loop. The handler may destroy the activity.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "client/lease_clock.h"
#include "client/own_errors.h"
#include "client/threaded/runtime.h"

namespace etcd::client {
class Exchange;
}

namespace etcd::client::detail {

inline constexpr std::chrono::milliseconds kRetryBackoff{100};

enum class Retry : std::uint8_t {
  kIfSafe,         // The client's usual rules and its request timeout apply.
  kByCaller,       // Like kIfSafe, but it fails early if its member hangs. The outcome is unknown.
  kUntilAnswered,  // Only for requests whose second execution changes nothing, however late it is.
};

class LoopRequest {
 public:
  struct Encoded {
    Method method;
    std::string message = {};
    std::chrono::nanoseconds timeout = {};
    Retry retry = Retry::kIfSafe;
  };
  using Handler = base::UniqueFunction<void(Result<std::string_view>)>;

  explicit LoopRequest(Runtime& runtime) : runtime_(runtime) {}

  template <typename Request, typename OnResponse>
  void send(const Request& request, Retry retry, OnResponse on_response) {
    using Response = Result<typename Request::Response>;
    send_encoded({Request::kMethod, encode(request), runtime_.request_timeout(), retry},
                 [handle = std::move(on_response)](const Result<std::string_view>& bytes) {
                   if (!bytes) return handle(Response(tl::unexpect, bytes.error()));
                   Response response;
                   if (!decode(*bytes, *response)) response = tl::unexpected(errors::malformed());
                   handle(std::move(response));
                 });
  }
  void send_encoded(Encoded request, Handler handler);
  void cancel();

  // The request that got the last response was sent at this time.
  LeaseClock::time_point sent_at() const { return sent_at_; }
  // True if kUntilAnswered has sent the last request again, so that it may have run twice.
  bool was_retried() const { return was_retried_; }

 private:
  void attempt();
  void on_end(std::optional<Error> error);

  Runtime& runtime_;
  Encoded request_;
  Handler handler_;
  std::shared_ptr<Exchange> exchange_;
  std::optional<base::SharedBytes> response_;
  LeaseClock::time_point sent_at_;
  bool was_retried_ = false;
  rpc::Timer backoff_{[this] { attempt(); }};
};

}  // namespace etcd::client::detail
