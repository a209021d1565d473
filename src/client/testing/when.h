// When: runs an action on the loop as soon as a condition holds, while the test waits in a call.
#pragma once

#include <functional>
#include <utility>

#include "client/event_loop.h"
#include "rpc/loop.h"

namespace etcd::client::testing {

class When {
 public:
  When(EventLoop& loop, std::function<bool()> condition, std::function<void()> action)
      : loop_(loop.inner()), condition_(std::move(condition)), action_(std::move(action)) {
    poll_soon();
  }

 private:
  void poll_soon() {
    constexpr std::int64_t kIntervalNs = 2'000'000;
    loop_.timers().start(timer_, loop_.clock().monotonic_ns() + kIntervalNs);
  }

  rpc::Loop& loop_;
  const std::function<bool()> condition_;
  const std::function<void()> action_;
  rpc::Timer timer_{[this] { condition_() ? action_() : poll_soon(); }};
};

}  // namespace etcd::client::testing
