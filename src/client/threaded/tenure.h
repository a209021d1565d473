// Tenure: whether a session or a lock is still held. The user's object and its activity share it.
//
// Any thread may use it. A tenure ends once, by a loss or a release. A loss also settles it; after
// a release, the activity settles it with the result of the revocation or deletion.
//
// Invariant: from the expiry on, loss() reports a loss, whether or not the loop has run.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "client/call.h"
#include "client/lease_clock.h"
#include "client/threaded/runtime.h"

namespace etcd::client::detail {

class Tenure : public std::enable_shared_from_this<Tenure> {
 public:
  using Subscription = std::shared_ptr<const std::function<void()>>;

  static std::shared_ptr<Tenure> of_session(Runtime& runtime, LeaseClock::time_point expiry);
  static std::shared_ptr<Tenure> of_lock(std::shared_ptr<Tenure> session);

  std::optional<Error> loss();
  LeaseClock::time_point expiry();
  // Has no effect once the previous expiry has passed.
  void extend(LeaseClock::time_point expiry);

  void lose(std::string reason);
  // Ends the tenure, and returns done().
  Call<void> release();
  // Also waits until it is settled, but for a limited time, and not on the loop.
  void release_and_wait();
  void settle(const Result<void>& result);
  // Ends and settles it as lost, as far as that has not happened.
  void abandon(const std::string& reason);

  // Finishes when the tenure is settled.
  Call<void> done();
  // While the subscription exists, `on_end` is called once, by the thread that ends the tenure.
  Subscription subscribe(std::function<void()> on_end);
  // Returns another number at each call.
  std::uint64_t next_serial() { return ++serial_; }
  // Returns the session's key sweepers (contender.cc). Only the loop may use them.
  std::map<std::string, std::weak_ptr<Activity>>& sweepers() { return sweepers_; }

 private:
  Error error_for(std::string reason) const;
  bool end(const Error& error);

  std::shared_ptr<Runtime> runtime_;
  std::shared_ptr<Tenure> session_;  // Only the tenure of a lock has one.

  std::atomic<std::uint64_t> serial_ = 0;
  std::map<std::string, std::weak_ptr<Activity>> sweepers_;

  std::mutex mutex_;
  LeaseClock::time_point expiry_ = LeaseClock::time_point::max();
  std::optional<Error> loss_;
  std::optional<Result<void>> settled_;
  std::vector<Subscription::weak_type> subscribers_;
  // A call with a callback owns itself, so those that the user has dropped do not pile up.
  std::vector<std::weak_ptr<Outcome<void>>> waiters_;
};

}  // namespace etcd::client::detail
