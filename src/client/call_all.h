// Sends many requests with several in flight, so that the servers sync many of them at once.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "client/client.h"

namespace etcd::client {

inline constexpr std::size_t kMaxRequestsInFlight = 512;
// Each request has its own timeout, which also runs while earlier requests are being sent.
inline constexpr std::size_t kMaxBytesInFlight = std::size_t{2} << 20;

template <typename Request>
struct SizedRequest {
  Request request;
  std::size_t bytes = 0;  // roughly
};

// Sends `request_of(0)` to `request_of(count - 1)` in this order, and waits for all responses. The
// servers may execute them in another order. After the first error no more are sent, and it is
// returned when those in flight have ended.
template <typename Request>
Result<void> call_all(Client& client, std::size_t count,
                      const std::function<SizedRequest<Request>(std::size_t)>& request_of,
                      std::function<void(const typename Request::Response&)> on_response = {}) {
  struct InFlight {
    std::size_t requests = 0;
    std::size_t bytes = 0;
    std::optional<Error> error = {};
    decltype(on_response) notify = {};
  };
  // Callbacks outlive this call if it is interrupted.
  const auto flight = std::make_shared<InFlight>(InFlight{.notify = std::move(on_response)});
  const auto has_space = [&] {
    return flight->requests < kMaxRequestsInFlight && flight->bytes < kMaxBytesInFlight;
  };
  bool is_running = true;
  for (std::size_t i = 0; i < count && is_running && !flight->error; ++i) {
    const SizedRequest<Request> next = request_of(i);
    ++flight->requests;
    flight->bytes += next.bytes;
    client.start(next.request,
                 [flight, bytes = next.bytes](Result<typename Request::Response> response) {
                   --flight->requests;
                   flight->bytes -= bytes;
                   if (response && flight->notify) flight->notify(*response);
                   if (!response && !flight->error) flight->error = std::move(response.error());
                 });
    if (!has_space()) is_running = client.loop().run_until(has_space);
  }
  if (is_running && flight->requests > 0)
    is_running = client.loop().run_until([&] { return flight->requests == 0; });
  flight->notify = nullptr;
  if (!is_running) return tl::unexpected(Error{Code::kCanceled, "context canceled"});
  if (flight->error) return tl::unexpected(*flight->error);
  return {};
}

}  // namespace etcd::client
