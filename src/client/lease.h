// KeepAlive: renews a lease three times in each TTL, also after lost connections.
//
// Use it on the loop's thread; the client must outlive it. Renewals are sent only while the loop
// runs. The loop calls the handlers, which may destroy the KeepAlive. Destroying it does not revoke
// the lease: that expires after its TTL, or ends with a LeaseRevokeRequest.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>

#include "client.h"
#include "lease_clock.h"

namespace etcd::client {

class KeepAlive {
 public:
  struct Events {
    std::function<void(const LeaseKeepAliveResponse&)> on_renewed = {};
    // The lease is gone: the server said so, or it could not be renewed within its TTL.
    std::function<void(const Error&)> on_lost = {};
    // A renewal has failed, and will be tried again.
    std::function<void(const Error&)> on_retry = {};
  };

  // With `ttl`, the lease also counts as lost if even its first renewal fails for so long.
  KeepAlive(Client& client, std::int64_t lease, Events events, std::chrono::seconds ttl = {});
  ~KeepAlive();
  KeepAlive(const KeepAlive&) = delete;
  KeepAlive& operator=(const KeepAlive&) = delete;

  // The lease does not expire before this time. Empty until a renewal has been confirmed.
  std::optional<LeaseClock::time_point> expiry() const;

 private:
  class Stream;
  std::shared_ptr<Stream> stream_;
};

}  // namespace etcd::client
