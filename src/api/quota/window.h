// QuotaWindow: the bytes that one member has in flight below one prefix. Members cannot see each
// other's writes before they are applied, so small windows bound how far they overshoot a quota.
//
// Owner: the QuotaTables that have the prefix. Any thread.
// Invariants: in flight ≤ max(size, one write); waiting writes enter in the order of their arrival.
#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <mutex>

#include "base/unique_function.h"

namespace etcd::api {

class QuotaWindow {
 public:
  struct Need {
    std::int64_t bytes = 0;
    std::int64_t window_bytes = 0;
  };

  bool try_take(const Need& need);
  // Calls `on_taken` once the bytes are taken, within this call or within a later give_back().
  void wait(const Need& need, base::UniqueFunction<void()> on_taken);
  void give_back(std::int64_t bytes);
  // Drops the waiting writes.
  void clear();

  // It is kept here because a window outlasts changes of the limit.
  std::atomic<std::int64_t> refusals = 0;

 private:
  struct Waiter {
    Need need;
    base::UniqueFunction<void()> on_taken;
  };

  bool take_if_it_fits(const Need& need);

  std::mutex mutex_;  // It guards what follows.
  std::int64_t in_flight_bytes_ = 0;
  std::list<Waiter> waiters_;
};

}  // namespace etcd::api
