// Session: a lease that is renewed in the background. Keys that are attached to it, and the locks
// that use it, disappear when the session is closed, or one TTL after the program has died.
//
// Any thread may use a session. Copies refer to the same lease, and keep the client open.
// Destroying the last copy closes the session, and waits up to five seconds for the revocation.
//
// Invariant: is_lost() is true before the servers let the lease expire, and then stays true.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>

#include "call.h"
#include "lease_clock.h"
#include "shared_client.h"

namespace etcd::client {

namespace detail {
struct SessionHandle;
}

class Session {
 public:
  // Errors: kInvalidArgument unless `ttl` is positive; those of a request.
  static Call<Session> open(const SharedClient& client,
                            std::chrono::seconds ttl = std::chrono::seconds(60));

  const SharedClient& client() const;
  std::int64_t lease() const;
  // The server may grant a longer TTL than was requested.
  std::chrono::seconds ttl() const;

  // Compares expiry() with the clock, so it is also right in the first moment after a pause of the
  // process or the host. A revocation by another client is noticed at the next renewal.
  bool is_lost() const { return loss().has_value(); }
  // The error has ErrorKind::kSessionLost, and the cause as its reason.
  std::optional<Error> loss() const;
  // The lease does not expire before this time. It is in the past once the session is lost.
  LeaseClock::time_point expiry() const;
  // Finishes when the session ends: with loss(), or with the result of close().
  Call<void> done() const;

  // Revokes the lease, and returns done(). From now on the session and its locks count as lost.
  Call<void> close() const;

  // These two are internal to the library.
  explicit Session(std::shared_ptr<detail::SessionHandle> handle);
  const std::shared_ptr<detail::SessionHandle>& handle() const { return handle_; }

 private:
  std::shared_ptr<detail::SessionHandle> handle_;
};

}  // namespace etcd::client
