// LeaseClock: the clock by which a client judges whether a lease has expired.
#pragma once

#include <chrono>

namespace etcd::client {

// Unlike std::chrono::steady_clock, it keeps running while the host is suspended, as the lease does
// on the servers. All processes of a host share it.
struct LeaseClock {
  using duration = std::chrono::nanoseconds;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = std::chrono::time_point<LeaseClock>;
  static constexpr bool is_steady = true;

  static time_point now();
};

}  // namespace etcd::client
