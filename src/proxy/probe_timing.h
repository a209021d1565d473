// ProbeTiming: how quickly the gateway and the gRPC proxy leave a member that does not answer.
#pragma once

#include <chrono>

namespace etcd::proxy {

struct ProbeTiming {
  std::chrono::nanoseconds interval = std::chrono::milliseconds(250);
  // A member that is silent for this long gets no new work. Even a false alarm makes the gRPC
  // proxy repeat its reads and resume its watches, which ends those whose token has expired.
  std::chrono::nanoseconds avoid_after = std::chrono::milliseconds(750);
  // A member that is silent for this long loses its connections, which fails the calls in flight.
  std::chrono::nanoseconds disconnect_after = std::chrono::seconds(4);
};

}  // namespace etcd::proxy
