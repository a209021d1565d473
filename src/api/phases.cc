#include "api/phases.h"

#include <algorithm>
#include <utility>

namespace etcd::api {

Phases phases_of(const base::RequestProgress& progress, const Lifetime& lifetime) {
  Phases phases;
  std::chrono::nanoseconds* current = &phases.turn;
  std::int64_t since_ns = std::min(lifetime.arrived_ns, lifetime.answered_ns);
  const auto enter = [&](std::chrono::nanoseconds& next, std::int64_t at_ns) {
    if (at_ns == 0) return;
    at_ns = std::clamp(at_ns, since_ns, lifetime.answered_ns);
    *std::exchange(current, &next) += std::chrono::nanoseconds(at_ns - since_ns);
    since_ns = at_ns;
  };
  // A request that passes no stage is at work from the start of its handler.
  if (progress.raft_ns == 0 && progress.queued_ns == 0 && progress.work_ns == 0)
    enter(phases.work, progress.handled_ns);
  enter(phases.raft, progress.raft_ns);
  enter(phases.queue, progress.queued_ns);
  enter(phases.work, progress.work_ns);
  enter(phases.queue, progress.work_end_ns);
  *current += std::chrono::nanoseconds(lifetime.answered_ns - since_ns);
  return phases;
}

}  // namespace etcd::api
