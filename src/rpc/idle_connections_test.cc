#include "rpc/idle_connections.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <algorithm>
#include <chrono>
#include <vector>

#include "base/running_clock.h"
#include "rpc/testing/manual_clock.h"

namespace etcd::rpc {
namespace {

class IdleConnectionsTest : public ::testing::Test {
 protected:
  // Leaves a connection there, and keeps its other end.
  void leave(const std::string& place) {
    int ends[2];
    ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends), 0);
    left_.push_back(ends[0]);
    others_.emplace_back(ends[1]);
    idle_.put(place, socket_channel(Descriptor(ends[0])));
  }
  // Without the ticks, the time would count as a pause of the process.
  void run_for(std::int64_t ns) {
    const std::int64_t tick_ns = std::chrono::nanoseconds(base::RunningClock::kTick).count();
    for (; ns > 0; ns -= tick_ns) {
      clock_.now_ns += std::min(ns, tick_ns);
      running_.tick();
    }
    loop_.run_once(0);
  }
  bool is_closed(std::size_t number) {
    char byte;
    return ::recv(others_.at(number).get(), &byte, 1, 0) == 0;
  }

  testing::ManualClock clock_;
  base::RunningClock running_{clock_};
  Loop loop_{running_};
  IdleConnections idle_{loop_};
  std::vector<int> left_;
  std::vector<Descriptor> others_;
};

TEST_F(IdleConnectionsTest, TheOneThatWasLeftLastAtAPlaceIsTakenFirst) {
  for (const char* place : {"a", "b", "a"}) leave(place);
  const auto second = idle_.take("a");
  ASSERT_NE(second, nullptr);
  EXPECT_EQ(second->fd(), left_[2]);
  const auto first = idle_.take("a");
  ASSERT_NE(first, nullptr);
  EXPECT_EQ(first->fd(), left_[0]);
  EXPECT_EQ(idle_.take("a"), nullptr);
  EXPECT_EQ(idle_.size(), 1u);
}

TEST_F(IdleConnectionsTest, OneThatTheOtherSideClosesIsGone) {
  leave("a");
  leave("b");
  others_[0].reset();
  loop_.run_once(0);
  EXPECT_EQ(idle_.take("a"), nullptr);
  EXPECT_NE(idle_.take("b"), nullptr);
}

TEST_F(IdleConnectionsTest, OneThatNobodyTakesIsClosedInTime) {
  leave("a");
  run_for(IdleConnections::kIdleNs / 2);
  leave("a");
  run_for(IdleConnections::kIdleNs / 2);
  EXPECT_TRUE(is_closed(0));
  EXPECT_FALSE(is_closed(1));
  run_for(IdleConnections::kIdleNs / 2);
  EXPECT_TRUE(is_closed(1));
}

TEST_F(IdleConnectionsTest, GivesAwayNoneThatIsTooOldWhenTheProcessStoodStill) {
  leave("a");
  clock_.now_ns += 2 * IdleConnections::kIdleNs;
  std::unique_ptr<Channel> taken;
  loop_.post([&] { taken = idle_.take("a"); });  // in the pass that wakes it, before its timers
  loop_.run_once(0);
  EXPECT_EQ(taken, nullptr);
}

TEST_F(IdleConnectionsTest, OnlySoManyAreKept) {
  for (std::size_t i = 0; i <= IdleConnections::kMost; ++i) leave("a");
  EXPECT_EQ(idle_.size(), IdleConnections::kMost);
  EXPECT_TRUE(is_closed(0));
  EXPECT_FALSE(is_closed(1));
}

}  // namespace
}  // namespace etcd::rpc
