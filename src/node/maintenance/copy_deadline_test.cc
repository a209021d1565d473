#include "node/maintenance/copy_deadline.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <limits>

namespace etcd::node {
namespace {

using namespace std::chrono_literals;

// A copy on a disk that writes 250 MiB a second, in a budget of 64 MiB a second.
struct ModelCopy {
  struct Outcome {
    double seconds = 0;
    bool is_canceled = false;
  };

  Outcome run() const {
    constexpr double kSlice = 1 << 20;
    constexpr double kTopSpeed = 250 * kSlice;
    CopyDeadline::Progress progress;
    CopyDeadline pace({.bytes = mebibytes << 20, .deadline = deadline, .limit = limit}, progress);
    double seconds = 0;
    for (std::uint64_t slice = 0; slice < mebibytes; ++slice) {
      const auto floor = pace.floor(progress);
      if (!floor) return {.seconds = seconds, .is_canceled = true};
      if (*floor >= kTopSpeed) pace.record_full_speed(1 << 20, 4ms);
      seconds += kSlice / std::clamp(*floor, std::min(64 * kSlice, limit), kTopSpeed);
      progress = {.now = CopyDeadline::Duration(static_cast<std::int64_t>(seconds * 1e9)),
                  .copied = (slice + 1) << 20,
                  .pressure = tail_growth_per_s * seconds};
    }
    return {.seconds = seconds};
  }

  std::uint64_t mebibytes = 1024;
  double tail_growth_per_s = 0;
  std::optional<CopyDeadline::Duration> deadline = {};
  double limit = std::numeric_limits<double>::infinity();
};

TEST(CopyDeadline, StaysWithinTheBudgetWhileThereIsTime) {
  EXPECT_NEAR(ModelCopy{}.run().seconds, 16, 0.1);
  EXPECT_NEAR(ModelCopy{.tail_growth_per_s = 0.01}.run().seconds, 16, 0.1);
  EXPECT_NEAR((ModelCopy{.mebibytes = 128, .deadline = 5s}.run().seconds), 2, 0.1);
}

TEST(CopyDeadline, HurriesIfTheTailWouldBeTooLongBeforeTheEnd) {
  const auto outcome = ModelCopy{.tail_growth_per_s = 0.08, .limit = 1 << 20}.run();
  EXPECT_FALSE(outcome.is_canceled);
  EXPECT_NEAR(outcome.seconds, 0.75 / 0.08 / 2, 0.1) << "half of the time is spare";
}

TEST(CopyDeadline, HurriesIfItsCallerWouldGiveUpBeforeTheEnd) {
  EXPECT_NEAR((ModelCopy{.mebibytes = 512, .deadline = 5s}.run().seconds), 2.5, 0.1);
  EXPECT_NEAR(ModelCopy{.deadline = 5s}.run().seconds, 4.1, 0.1) << "that is the disk's speed";
  EXPECT_GT((ModelCopy{.mebibytes = 3072, .deadline = 5s}.run().seconds), 47)
      << "it is late anyway";
}

TEST(CopyDeadline, CopiesALargeDbWithinAMinuteWhateverTheLimit) {
  EXPECT_NEAR(ModelCopy{.mebibytes = 8192}.run().seconds, 60, 1);
  EXPECT_NEAR(ModelCopy{.limit = 8 << 20}.run().seconds, 60, 1);
}

TEST(CopyDeadline, DoesNotExceedTheLimitForItsCaller) {
  EXPECT_NEAR((ModelCopy{.mebibytes = 128, .deadline = 5s, .limit = 8 << 20}.run().seconds), 16, 1);
}

TEST(CopyDeadline, CancelsTheCopyBeforeWritesAreRefused) {
  const auto outcome = ModelCopy{.mebibytes = 16384, .tail_growth_per_s = 0.1}.run();
  EXPECT_TRUE(outcome.is_canceled);
  EXPECT_LT(outcome.seconds, 9);
}

}  // namespace
}  // namespace etcd::node
