#include "node/wakeup.h"

#include <gtest/gtest.h>

#include <limits>
#include <thread>
#include <vector>

namespace etcd::node {
namespace {

using namespace std::chrono_literals;

constexpr std::int64_t kWaitForEverNs = std::numeric_limits<std::int64_t>::max();

TEST(Wakeup, SleepsUntilTheTimeoutOnceANotificationIsTaken) {
  Wakeup wakeup;
  wakeup.notify();
  wakeup.wait(kWaitForEverNs);
  const auto begun = std::chrono::steady_clock::now();
  wakeup.wait(std::chrono::nanoseconds(5ms).count());
  EXPECT_GE(std::chrono::steady_clock::now() - begun, 5ms);
}

// A lost notification makes this test hang. The short waits let notifications cross timeouts.
TEST(Wakeup, LosesNoNotification) {
  constexpr int kTurns = 5000;
  Wakeup even;
  Wakeup odd;
  std::atomic<int> turn = 0;
  const auto play = [&](int first, Wakeup& own, Wakeup& other) {
    for (int next = first; next < kTurns; next += 2) {
      own.wait(next % 3 == 0 ? 1000 : 0);
      while (turn != next) own.wait(kWaitForEverNs);
      ++turn;
      other.notify();
    }
  };
  std::thread second([&] { play(1, odd, even); });
  play(0, even, odd);
  second.join();
  EXPECT_EQ(turn, kTurns);
}

TEST(Wakeup, CallsItsSleeperInEachWaitAndInterruptsOnlyASleep) {
  struct Recorder : Sleeper {
    void sleep(std::chrono::nanoseconds timeout) override {
      timeouts.push_back(timeout);
      wakeup.notify();
    }
    void interrupt() override { ++interrupts; }

    Wakeup wakeup{this};
    std::vector<std::chrono::nanoseconds> timeouts;
    int interrupts = 0;
  } sleeper;
  sleeper.wakeup.notify();
  sleeper.wakeup.wait(7);
  EXPECT_EQ(sleeper.interrupts, 0);
  sleeper.wakeup.wait(7);
  EXPECT_EQ(sleeper.interrupts, 1);
  EXPECT_EQ(sleeper.timeouts, (std::vector{0ns, 7ns}));
}

}  // namespace
}  // namespace etcd::node
