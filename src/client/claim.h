// Claim: a lock or an election: a name has one owner at a time. Each claimant creates a key below
// the name, and the one with the oldest key is the owner. Go's client uses the same protocol, so
// clients of both kinds can compete for a name.
//
// Use it on the loop's thread; the client must outlive it. The key is attached to a lease, which is
// renewed while the loop runs. Once the claim is lost (is_lost()), another claimant may be the
// owner.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "client.h"
#include "lease.h"

namespace etcd::client {

class DeletionWatch;

class Claim {
 public:
  // Others can read `value` in the owner's key. If the process dies, the claim ends after `ttl`.
  Claim(Client& client, std::string_view name, std::string value, std::chrono::seconds ttl);
  ~Claim();
  Claim(const Claim&) = delete;
  Claim& operator=(const Claim&) = delete;

  // Releases what an earlier call has acquired, then waits until it is the owner. Errors:
  // Code::kCanceled after EventLoop::interrupt(); loss(). Call release() also after an error.
  Result<void> acquire();
  // Deletes the key and revokes the lease, if they still exist.
  void release();

  // True once the key was deleted or the lease has ended, until the next acquire(). Only the loop
  // learns of a deletion or revocation, but an expiry is noticed even if the loop does not run.
  bool is_lost() const { return loss().has_value(); }
  // Why the claim is lost: Code::kNotFound, "session expired", with the cause as its reason.
  const std::optional<Error>& loss() const;
  // Asks the cluster whether the key still exists. Errors: loss(); those of a read.
  Result<void> verify();
  // The lease does not expire before this time, which is in the past unless the claim is in force.
  LeaseClock::time_point expiry() const;

  const std::string& key() const { return key_; }      // "NAME/694d71ddacfda227"
  std::int64_t revision() const { return revision_; }  // at which acquire() succeeded

 private:
  Result<void> take_lease();
  Result<bool> put_key();
  Result<void> wait_for_turn();
  Result<void> wait_until_deleted(const KeyValue& other, std::int64_t since);
  Result<void> wait_until(const std::function<bool()>& is_done);
  void lose(std::string reason) const;

  Client& client_;
  const std::string prefix_;
  const std::string value_;
  const std::chrono::seconds ttl_;
  std::int64_t lease_ = 0;
  std::optional<KeepAlive> renewals_;
  std::unique_ptr<DeletionWatch> own_key_watch_;
  mutable std::optional<Error> loss_;  // loss() sets it when the lease has expired
  std::string key_;
  std::int64_t created_ = 0;
  std::int64_t revision_ = 0;
};

}  // namespace etcd::client
