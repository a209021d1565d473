#include "base/running_clock.h"

#include <gtest/gtest.h>

#include <atomic>
#include <thread>
#include <vector>

#include "base/rng.h"

namespace etcd::base {
namespace {

using namespace std::chrono_literals;

class SteppedClock : public Clock {
 public:
  std::int64_t monotonic_ns() override { return now_ns_.load(); }
  std::int64_t wall_ns() override { return now_ns_.load(); }
  void pass(std::chrono::nanoseconds time) { now_ns_ += time.count(); }

 private:
  std::atomic<std::int64_t> now_ns_ = 0;
};

std::chrono::nanoseconds time_of(Clock& clock) {
  return std::chrono::nanoseconds(clock.monotonic_ns());
}

TEST(RunningClock, FollowsTheRealClockWhileItIsTicked) {
  SteppedClock real;
  RunningClock clock(real);
  for (int i = 0; i < 100; ++i) {
    real.pass(RunningClock::kMaxGap);
    EXPECT_EQ(clock.tick(), real.monotonic_ns());
  }
  EXPECT_EQ(paused_ns(clock), 0);
}

TEST(RunningClock, LeavesOutAPauseBeforeTheNextTick) {
  SteppedClock real;
  RunningClock clock(real);
  real.pass(1h);
  EXPECT_EQ(time_of(clock), RunningClock::kMaxGap);
  real.pass(7ms);
  EXPECT_EQ(time_of(clock), RunningClock::kMaxGap + 7ms);
  EXPECT_EQ(clock.wall_ns(), real.wall_ns());
}

TEST(RunningClock, ReportsAPauseThatNoReadingHasSeen) {
  SteppedClock real;
  RunningClock clock(real);
  real.pass(1h);
  EXPECT_EQ(std::chrono::nanoseconds(paused_ns(clock)), 1h - RunningClock::kMaxGap);
  EXPECT_EQ(paused_ns(real), 0);
}

TEST(RunningClock, NeverGoesBackNorCountsAPauseOnAnyThread) {
  constexpr int kSteps = 20'000;
  SteppedClock real;
  RunningClock clock(real);
  std::atomic<bool> is_over = false;
  const auto read = [&] {
    for (std::chrono::nanoseconds last{}; !is_over;) {
      const std::chrono::nanoseconds now = time_of(clock);
      ASSERT_GE(now, last);
      ASSERT_LE(now, 2 * kSteps * RunningClock::kMaxGap);
      last = now;
    }
  };
  std::vector<std::jthread> readers;
  readers.emplace_back(read);
  readers.emplace_back(read);
  Rng rng(1);
  for (int step = 0; step < kSteps; ++step) {
    real.pass(rng.one_in(4) ? 24h : std::chrono::milliseconds(rng.below(400)));
    if (rng.one_in(2)) clock.tick();
  }
  is_over = true;
  EXPECT_EQ(clock.paused_ns() + clock.monotonic_ns(), real.monotonic_ns());
}

}  // namespace
}  // namespace etcd::base
