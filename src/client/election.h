// Election: one of several candidates is the leader, and publishes a value such as its address.
// Leadership: the term of office of one candidate.
//
// It is a Mutex (mutex.h) whose keys have values, like Go's concurrency.Election and
// `etcdctl elect`. Candidates and observers of all three work together. Any thread may use both
// classes.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "call.h"
#include "mutex.h"
#include "stream.h"

namespace etcd::client {

// Destroying it resigns. The functions of Lock have the same meaning here.
class [[nodiscard]] Leadership : private Lock {
 public:
  explicit Leadership(Lock lock) : Lock(std::move(lock)) {}

  using Lock::done;
  using Lock::fencing_token;
  using Lock::guard;
  using Lock::is_lost;
  using Lock::key;
  using Lock::loss;
  using Lock::session;

  // Publishes another value without a new election. Errors: kLockLost; those of a write.
  Call<void> proclaim(std::string value) const;
  Call<void> resign() const { return unlock(); }
};

class Election {
 public:
  Election(SharedClient client, std::string_view name);

  // Waits until this candidate is the leader. Errors: those of Mutex::lock().
  Call<Leadership> campaign(const Session& session, std::string value) const;

  // The result is the leader's key and value, or empty if there is no candidate.
  Call<std::optional<KeyValue>> leader() const;
  // Delivers the current leader, and then each change of the leader or of its value. If changes
  // are compacted before they arrive, it continues with the current leader.
  Stream<std::optional<KeyValue>> observe() const;

 private:
  SharedClient client_;
  std::string prefix_;
};

}  // namespace etcd::client
