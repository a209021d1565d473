// Waits for a db file that another process has locked, usually a server that is about to exit.
#pragma once

#include <chrono>
#include <thread>

#include "base/go_text.h"
#include "base/result.h"
#include "utl/progress.h"

namespace etcd::utl {

// Calls `open` until it returns something other than kLocked, for at most `timeout`; 0: no limit.
template <typename Open>
auto open_once_unlocked(Open open, base::Duration timeout, const Progress& progress)
    -> decltype(open()) {
  using Clock = std::chrono::steady_clock;
  constexpr std::chrono::milliseconds kRetryInterval{50};  // as in bbolt
  const Clock::time_point give_up_at = Clock::now() + timeout;
  for (;;) {
    auto opened = open();
    const bool is_locked = !opened && opened.error().code == Errc::kLocked;
    if (!is_locked || (timeout.count() > 0 && Clock::now() >= give_up_at)) return opened;
    TRY(progress(0, 0));
    std::this_thread::sleep_for(kRetryInterval);
  }
}

}  // namespace etcd::utl
