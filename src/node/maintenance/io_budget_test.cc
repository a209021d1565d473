#include "node/maintenance/io_budget.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <vector>

#include "node/testing/single_node.h"

namespace etcd::node {
namespace {

using namespace std::chrono_literals;

constexpr double kMegabytes = 1 << 20;

// A device whose syncs take `sync` while the background work stays below `capacity` bytes a second.
// Above that they take longer in proportion.
struct ModelDevice {
  // Runs work without end for `duration`, and returns its mean rate in the second half.
  double run(IoController::Duration duration) {
    constexpr auto kStep = 10ms;
    const std::int64_t steps = duration / kStep;
    double sum = 0;
    for (std::int64_t step = 0; step < steps; ++step) {
      now += kStep;
      const double rate = std::min(controller.rate(now), top_speed);
      controller.record_work(now, static_cast<std::uint64_t>(rate / 100));
      const auto took = sync * std::max(1.0, rate / capacity);
      controller.record_sync(now, std::chrono::duration_cast<IoController::Duration>(took));
      if (step >= steps / 2) sum += rate;
    }
    return 2 * sum / static_cast<double>(steps);
  }

  IoController::Duration sync;
  double capacity;
  double top_speed = 1e12;
  IoController controller{{}};
  IoController::Duration now = 1s;
};

TEST(IoController, FindsTheCapacityOfSlowAndFastDevices) {
  for (const IoController::Duration sync : {100us, 2'000us, 20'000us}) {
    for (const double capacity : {20 * kMegabytes, 100 * kMegabytes, 2000 * kMegabytes}) {
      const double rate = ModelDevice{.sync = sync, .capacity = capacity}.run(30s);
      EXPECT_GT(rate, 0.7 * capacity);
      EXPECT_LT(rate, 1.25 * capacity);
    }
  }
}

TEST(IoController, BacksOffWhenTheDeviceHasLessToSpareButNeverStops) {
  ModelDevice device{.sync = 2ms, .capacity = 500 * kMegabytes};
  device.run(30s);
  device.capacity = 20 * kMegabytes;
  EXPECT_LT(device.run(4s), 25 * kMegabytes);
  device.capacity = 0.1 * kMegabytes;
  EXPECT_EQ(device.run(3s), 4 * kMegabytes);
}

TEST(IoController, RecoversIfSyncsAreSlowerForAnotherReason) {
  ModelDevice device{.sync = 1ms, .capacity = 100 * kMegabytes};
  device.run(30s);
  device.sync = 5ms;
  EXPECT_GT(device.run(60s), 70 * kMegabytes);
}

TEST(IoController, DoesNotTakeAStallForTheUsualSpeed) {
  ModelDevice device{.sync = 2ms, .capacity = 20 * kMegabytes};
  device.controller.record_sync(device.now += 1s, 2ms);
  device.controller.record_sync(device.now += 3s, 3s);
  device.now += 200ms;
  EXPECT_LT(device.run(10s), 25 * kMegabytes);
}

TEST(IoController, DoesNotTakeAHangingSyncForAnIdleMember) {
  ModelDevice device{.sync = 2ms, .capacity = 100 * kMegabytes};
  device.run(30s);
  device.controller.begin_sync(device.now);
  EXPECT_EQ(device.controller.rate(device.now + 500ms), 4 * kMegabytes);
  EXPECT_EQ(device.controller.rate(device.now + 5s), 4 * kMegabytes);
}

TEST(IoController, DoesNotRaiseARateThatTheWorkCannotUse) {
  ModelDevice device{.sync = 1ms, .capacity = 1e12, .top_speed = 50 * kMegabytes};
  device.run(60s);
  EXPECT_LE(device.controller.rate(device.now), 125 * kMegabytes);
}

TEST(IoController, AppliesOnlyTheLimitWhileNoClientWrites) {
  IoController unlimited({});
  unlimited.record_sync(10s, 2ms);
  EXPECT_EQ(unlimited.rate(10s), 4 * kMegabytes);
  EXPECT_TRUE(std::isinf(unlimited.rate(11s)));

  ModelDevice limited{
      .sync = 1ms, .capacity = 1e12, .controller = IoController({.max_bytes_per_s = 10 << 20})};
  EXPECT_LE(limited.run(30s), 10 * kMegabytes);
  EXPECT_EQ(limited.controller.rate(limited.now + 1s), 10 * kMegabytes);
}

// Runs a job for each floor for ten seconds, in a budget of 8 MiB a second. Returns their rates.
std::vector<double> rates_of_jobs(const std::vector<double>& floors) {
  testing::ManualClock clock;
  IoBudget budget({.max_bytes_per_s = 8 << 20}, clock);
  std::vector<Throttle> jobs(floors.size(), Throttle(budget));
  std::vector<double> rates(floors.size());
  for (; clock.now_ns < std::chrono::nanoseconds(10s).count(); clock.now_ns += 20'000) {
    for (std::size_t job = 0; job < jobs.size(); ++job) {
      if (!jobs[job].is_due()) continue;
      const std::uint64_t bytes = jobs[job].begin_slice(floors[job] * kMegabytes);
      jobs[job].end_slice(bytes);
      rates[job] += static_cast<double>(bytes) / kMegabytes / 10;
    }
  }
  return rates;
}

TEST(IoBudget, SharesOneRateAmongItsJobs) {
  for (const double rate : rates_of_jobs({0, 0})) EXPECT_NEAR(rate, 4, 0.1);
}

TEST(IoBudget, LetsAJobWithAFloorGoFirst) {
  const std::vector<double> within = rates_of_jobs({6, 0});
  EXPECT_NEAR(within[0], 6, 0.1);
  EXPECT_NEAR(within[1], 2, 0.1);
  const std::vector<double> beyond = rates_of_jobs({50, 0});
  EXPECT_NEAR(beyond[0], 50, 1);
  EXPECT_LT(beyond[1], 1);
}

}  // namespace
}  // namespace etcd::node
