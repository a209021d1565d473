// Converts the durations that users pass in to the nanoseconds of the loop's timers.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace etcd::client {

// Limits the duration, so that adding it to a clock's time cannot overflow.
inline std::int64_t clamped_ns(std::chrono::nanoseconds duration) {
  return std::min<std::chrono::nanoseconds>(duration, std::chrono::years(100)).count();
}

}  // namespace etcd::client
