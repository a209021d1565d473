#include "base/running_clock.h"

#include "base/plant.h"

namespace etcd::base {

namespace {

constexpr std::int64_t kMaxGapNs = std::chrono::nanoseconds(RunningClock::kMaxGap).count();

}  // namespace

// Takes no lock as a rule. The order of the three readings matters: if the process pauses between
// any two of them, the gap is too long, and tick() gives the answer.
std::int64_t RunningClock::monotonic_ns() {
  const std::int64_t ticked = ticked_ns_.load();
  const std::int64_t paused = paused_ns_.load();
  const std::int64_t now = real_.monotonic_ns();
  return now - ticked <= kMaxGapNs ? now - paused : tick();
}

std::int64_t RunningClock::tick() {
  const std::lock_guard lock(mutex_);
  const std::int64_t now = real_.monotonic_ns();
  const std::int64_t gap = now - ticked_ns_.load();
  if (gap > kMaxGapNs && !PLANTED(pauses_count_against_others)) paused_ns_ += gap - kMaxGapNs;
  ticked_ns_.store(now);
  return now - paused_ns_.load();
}

std::int64_t RunningClock::paused_ns() {
  (void)monotonic_ns();  // finds a pause that has just ended
  return paused_ns_.load();
}

std::int64_t paused_ns(Clock& clock) {
  auto* const running = dynamic_cast<RunningClock*>(&clock);
  return running == nullptr ? 0 : running->paused_ns();
}

}  // namespace etcd::base
