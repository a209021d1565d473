#include "client/lease_clock.h"

#include <ctime>

namespace etcd::client {

LeaseClock::time_point LeaseClock::now() {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return time_point(std::chrono::seconds(now.tv_sec) + duration(now.tv_nsec));
}

}  // namespace etcd::client
