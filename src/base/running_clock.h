// RunningClock: a clock whose monotonic time leaves out the pauses of the process: SIGSTOP, a
// frozen container, a suspended virtual machine. So no timeout that is measured with it blames a
// peer or a client for time in which this process could not have heard them.
//
// A pause is a long gap between two readings. The owner calls tick() every kTick, so that an idle
// process has no such gaps. The first reading after a pause already leaves it out, on any thread.
// Invariants: monotonic_ns() never goes back; a pause adds at most kMaxGap to it;
// monotonic_ns() + paused_ns() is the time of the underlying clock.
// docs/decisions/0010-pauses-count-against-no-peer.md says which limits count real time instead.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <mutex>

#include "base/clock.h"

namespace etcd::base {

class RunningClock : public Clock {
 public:
  static constexpr std::chrono::milliseconds kTick{100};
  static constexpr std::chrono::milliseconds kMaxGap{250};

  // `real` must outlive the clock.
  explicit RunningClock(Clock& real) : real_(real), ticked_ns_(real.monotonic_ns()) {}

  std::int64_t monotonic_ns() override;
  std::int64_t wall_ns() override { return real_.wall_ns(); }

  // Records that the process is running. Returns monotonic_ns().
  std::int64_t tick();
  // The sum of all that was left out, up to this moment.
  std::int64_t paused_ns();

 private:
  Clock& real_;
  std::mutex mutex_;                     // for writing the two below
  std::atomic<std::int64_t> ticked_ns_;  // by the underlying clock
  std::atomic<std::int64_t> paused_ns_ = 0;
};

// What `clock` has left out; 0 unless it is a RunningClock. Add it to a monotonic time to measure
// how old some knowledge is: the rest of the world continues during a pause.
std::int64_t paused_ns(Clock& clock);

}  // namespace etcd::base
