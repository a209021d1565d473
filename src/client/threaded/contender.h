// Contender: one acquisition of a lock or leadership, from the creation of its key to the deletion.
//
// The key is PREFIX + LEASE + "-" + SERIAL. No key is used twice, and its creation is never sent
// twice. So a request that a member executes late cannot affect a later acquisition, and deleting
// the key can be retried safely.
//
// Invariant: when the contender is done, its key is gone, or something is still removing it: the
// revocation or expiry of the lease, or a sweeper if the deletion has failed or the creation may
// yet be executed.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "client/mutex.h"

namespace etcd::client::detail {

struct Bid {
  std::string prefix;
  std::string value = {};
  bool waits = true;
  std::optional<std::chrono::nanoseconds> timeout = {};
};

Call<Lock> contend(const Session& session, Bid bid);

}  // namespace etcd::client::detail
