#include "member/worker_threads.h"

#include <gtest/gtest.h>
#include <linux/seccomp.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <barrier>
#include <chrono>
#include <cstdlib>
#include <future>
#include <thread>

#include "base/refused_calls.h"
#include "base/testing/emulator.h"

namespace etcd::member {
namespace {

TEST(WorkerThreads, AreOneForEachCoreUpToALimit) {
  EXPECT_EQ(computing_thread_count(0), 1U) << "not known";
  EXPECT_EQ(computing_thread_count(2), 2U);
  EXPECT_EQ(computing_thread_count(64), 4U);
}

TEST(ThreadCounts, GrowWithTheCoresWithinTheBudget) {
  const auto counts = [](unsigned cores, std::int64_t mib) {
    return std::pair<int, int>(io_thread_count(cores, mib << 20),
                               read_thread_count(cores, mib << 20));
  };
  EXPECT_EQ(counts(1, 8192), std::pair(2, 2));
  EXPECT_EQ(counts(12, 8192), std::pair(6, 6));
  EXPECT_EQ(counts(1000, 8192), std::pair(16, 8));
  EXPECT_EQ(counts(32, 768), std::pair(12, 3));
  EXPECT_EQ(counts(32, 64), std::pair(2, 2));
}

TEST(WorkerThreads, DoTwoJobsAtATimeAndGiveWayToOthers) {
  WorkerThreads threads("w", 2, base::system_clock());
  std::barrier meeting(2);
  std::promise<int> niceness[2];
  for (auto& told : niceness) {
    threads.push([&] {
      meeting.arrive_and_wait();  // of one thread alone, the first would wait for ever
      told.set_value(::getpriority(PRIO_PROCESS, static_cast<id_t>(::gettid())));
    });
  }
  threads.start();
  const int own = ::getpriority(PRIO_PROCESS, 0);
  for (auto& told : niceness) EXPECT_GT(told.get_future().get(), std::min(own, 18));
  threads.stop();
}

[[noreturn]] void do_one_job() {
  WorkerThreads threads("w", 1, base::system_clock());
  threads.push([] { std::_Exit(0); });
  threads.start();
  for (;;) ::pause();
}

TEST(WorkerThreads, StartWhereAUnitForbidsOtherPriorities) {
  if (base::is_emulated()) GTEST_SKIP() << "an emulator lets no process have a filter";
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_EXIT(if (base::filter_call(SYS_setpriority, SECCOMP_RET_KILL_PROCESS)) do_one_job(),
              ::testing::ExitedWithCode(0), "");
}

TEST(WorkerThreads, NoJobWaitsForAThreadWhileAnotherIsFree) {
  WorkerThreads threads("w", 2, base::system_clock());
  std::promise<void> release;
  threads.push([&] { release.get_future().wait(); });
  std::promise<void> done[3];
  for (auto& one : done) threads.push([&] { one.set_value(); });
  threads.start();
  for (auto& one : done) one.get_future().wait();
  release.set_value();
  threads.stop();
}

TEST(WorkerThreads, EndAfterTheJobUnderWayNotAfterThoseThatWait) {
  constexpr int kMany = 200;
  WorkerThreads threads("w", 1, base::system_clock());
  std::atomic<int> done = 0;
  std::promise<void> begun;
  threads.push([&] { begun.set_value(); });
  for (int i = 0; i < kMany; ++i) {
    threads.push([&] {
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
      ++done;
    });
  }
  threads.start();
  begun.get_future().wait();
  threads.stop();
  EXPECT_LT(done, kMany);
}

}  // namespace
}  // namespace etcd::member
