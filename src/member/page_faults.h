// PageFaults: tells the readers of the db whether the process has lately waited for mapped pages.
//
// Owner: the member, which steps it with the replica. So it needs no timer, since the replica has
// its ticks, and no read pays for it.
#pragma once

#include <sys/resource.h>

#include <chrono>

#include "base/optional_calls.h"
#include "node/node.h"

namespace etcd::member {

class PageFaults {
 public:
  void step(node::Node& node, std::chrono::nanoseconds now) {
    if (now < next_look_) return;
    next_look_ = now + kInterval;
    rusage usage{};
    if (base::may_call(base::OptionalCall::kGetrusage)) (void)::getrusage(RUSAGE_SELF, &usage);
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-union-access)
    node.view()->cache_misses().observe(usage.ru_majflt, now);
  }

 private:
  static constexpr std::chrono::milliseconds kInterval{90};  // Each tick of the usual length looks.

  std::chrono::nanoseconds next_look_{0};
};

}  // namespace etcd::member
