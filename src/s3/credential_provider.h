// CredentialProvider: the credentials for the next request.
//
// Owner: the client; any thread may call it. It looks for the source on every call, so edited files
// take effect at once. It caches what a service or program has issued, and renews that before it
// expires, on a thread of its own. While a renewal is slow or fails, the cached credentials stay in
// use for as long as they are valid.
// No error or log line holds a secret key or a token.
#pragma once

#include <chrono>
#include <cstdint>
#include <future>
#include <mutex>
#include <optional>

#include "base/result.h"
#include "s3/blocking_http.h"
#include "s3/credentials.h"
#include "s3/dependencies.h"
#include "s3/signature.h"
#include "s3/target.h"

namespace etcd::s3 {

class CredentialProvider {
 public:
  // All arguments must outlive it.
  CredentialProvider(const Target& target, const Dependencies& dependencies, BlockingHttp& http,
                     SigningClock& clock)
      : target_(target), dependencies_(dependencies), http_(http), clock_(clock) {}
  // Stops `http`, which ends a renewal.
  ~CredentialProvider() { http_.stop(); }

  // Blocks while it fetches credentials, with one attempt at each request; with valid ones, once
  // for `stall_timeout` at most. Errors: kIo, kRefused and kTimeout, which are worth a retry;
  // kPermissionDenied, kInvalid, kUnsupported, kStopped.
  Result<Credentials> get(Duration stall_timeout);
  // Drops `rejected` from the cache. Returns false if the credentials were not issued by a service
  // or program, so that get() would return the same ones again.
  bool invalidate(const Credentials& rejected);

 private:
  struct Cached {
    CredentialSource source;
    Credentials credentials;
    std::int64_t renewal_ms;
  };

  struct Renewal {
    CredentialSource source;
    std::future<Result<Credentials>> outcome;
  };

  std::int64_t remaining_ms() const;
  Result<Credentials> fetch(const CredentialSource& source, Duration stall_timeout);
  std::optional<Result<Credentials>> renew(const CredentialSource& source, Duration stall_timeout);

  const Target& target_;
  const Dependencies& dependencies_;
  BlockingHttp& http_;
  SigningClock& clock_;

  std::mutex mutex_;  // It guards the members below, and lets one thread at a time fetch.
  std::optional<Cached> cached_;
  bool uses_static_keys_ = true;
  std::optional<Renewal> renewal_;
};

}  // namespace etcd::s3
