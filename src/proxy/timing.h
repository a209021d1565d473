// Reads the clock of an event loop and starts its timers in the types of std::chrono.
#pragma once

#include <chrono>

#include "rpc/loop.h"

namespace etcd::proxy {

// A point in time is the time since the start of the loop's monotonic clock.
using Time = std::chrono::nanoseconds;

inline Time now(rpc::Loop& loop) {
  return Time(loop.clock().monotonic_ns());
}

inline void start_timer(rpc::Loop& loop, rpc::Timer& timer, std::chrono::nanoseconds delay) {
  loop.timers().start(timer, (now(loop) + delay).count());
}

}  // namespace etcd::proxy
