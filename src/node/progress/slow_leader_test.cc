#include "node/progress/slow_leader.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <vector>

namespace etcd::node {
namespace {

using namespace std::chrono_literals;

struct SlowLeaderTest : ::testing::Test {
  void observe() {
    if (const auto reason = leader.observe(log)) reasons.push_back(*reason);
  }

  // Writes one entry after the other for `duration`. Each takes as long as `timing` says.
  void write_for(SlowLeader::Duration duration, const SlowLeader::Timing& timing) {
    for (const auto end = log.now + duration; log.now < end;) {
      const auto appended = log.now;
      log.last = log.last.next();
      observe();
      for (const auto after :
           {std::min(timing.local, timing.quorum), timing.local, timing.quorum}) {
        log.now = std::max(log.now, appended + after);
        if (after >= timing.local) log.durable = log.last;
        if (after >= timing.quorum) log.committed = log.last;
        observe();
      }
    }
  }

  SlowLeader leader{{.election_timeout = 1s, .max_apply_ahead_bytes = 1000}};
  SlowLeader::Log log{};
  std::vector<SlowLeader::Timing> reasons;
};

TEST_F(SlowLeaderTest, HandsOverOnceInTenMinutesIfItsDiskStaysSlow) {
  write_for(9s, {.local = 40ms, .quorum = 2ms});
  EXPECT_TRUE(reasons.empty());
  write_for(9min, {.local = 40ms, .quorum = 2ms});
  ASSERT_EQ(reasons.size(), 1U);
  EXPECT_EQ(reasons[0].local, 40ms);
  EXPECT_EQ(reasons[0].quorum, 2ms);
  write_for(2min, {.local = 40ms, .quorum = 2ms});
  EXPECT_EQ(reasons.size(), 2U);
}

TEST_F(SlowLeaderTest, HandsOverThoughAFewWritesAreFast) {
  for (int second = 0; second < 11; ++second) {
    write_for(1s, {.local = 40ms, .quorum = 2ms});
    write_for(2ms, {.local = 2ms, .quorum = 2ms});
  }
  EXPECT_EQ(reasons.size(), 1U);
}

TEST_F(SlowLeaderTest, StaysIfTheOthersAreSlowTooOrItsDiskIsFastEnough) {
  write_for(1min, {.local = 40ms, .quorum = 30ms});
  write_for(1min, {.local = 40ms, .quorum = 400ms});
  write_for(1min, {.local = 5ms, .quorum = 200us});
  EXPECT_TRUE(reasons.empty());
}

TEST_F(SlowLeaderTest, StaysAfterSingleStalls) {
  for (int stall = 0; stall < 20; ++stall) {
    write_for(3s, {.local = 3s, .quorum = 2ms});
    write_for(10ms, {.local = 2ms, .quorum = 2ms});
  }
  EXPECT_TRUE(reasons.empty());
}

TEST_F(SlowLeaderTest, HandsOverDuringAStallBeforeItReachesTheLimit) {
  log.last = LogIndex(1);
  observe();
  log.now += 2ms;
  log.committed = log.last;
  observe();
  log.now += 2s;
  log.unpersisted_committed_bytes = 500;
  observe();
  EXPECT_TRUE(reasons.empty());
  log.unpersisted_committed_bytes = 501;
  observe();
  EXPECT_EQ(reasons.size(), 1U);
}

TEST_F(SlowLeaderTest, ForgetsTheSlowEntriesOfAnEarlierTerm) {
  write_for(9s, {.local = 40ms, .quorum = 2ms});
  leader.reset();
  write_for(9s, {.local = 40ms, .quorum = 2ms});
  EXPECT_TRUE(reasons.empty());
}

}  // namespace
}  // namespace etcd::node
