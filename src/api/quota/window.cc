#include "api/quota/window.h"

#include <utility>

namespace etcd::api {

bool QuotaWindow::take_if_it_fits(const Need& need) {
  if (in_flight_bytes_ > 0 && in_flight_bytes_ + need.bytes > need.window_bytes) return false;
  in_flight_bytes_ += need.bytes;
  return true;
}

bool QuotaWindow::try_take(const Need& need) {
  const std::lock_guard lock(mutex_);
  return waiters_.empty() && take_if_it_fits(need);
}

void QuotaWindow::wait(const Need& need, base::UniqueFunction<void()> on_taken) {
  {
    const std::lock_guard lock(mutex_);
    waiters_.push_back({need, std::move(on_taken)});
  }
  give_back(0);
}

void QuotaWindow::give_back(std::int64_t bytes) {
  std::list<Waiter> admitted;
  {
    const std::lock_guard lock(mutex_);
    in_flight_bytes_ -= bytes;
    while (!waiters_.empty() && take_if_it_fits(waiters_.front().need))
      admitted.splice(admitted.end(), waiters_, waiters_.begin());
  }
  for (Waiter& waiter : admitted) waiter.on_taken();
}

// A waiter gives back to other windows when it is destroyed, so the lock must be free by then.
void QuotaWindow::clear() {
  std::list<Waiter> dropped;
  const std::lock_guard lock(mutex_);
  dropped.swap(waiters_);
}

}  // namespace etcd::api
