#include "node/applying/hash_queue.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "node/testing/single_node.h"

namespace etcd::node {
namespace {

// Each job of the worker appends a character: a letter for a slice of a hash, a dot for another
// job.
TEST(HashQueue, ComputesOneHashAfterTheOtherBetweenOtherJobs) {
  Wakeup wakeup;
  Worker worker(wakeup);
  HashQueue hashes(worker);
  std::string done;
  const auto add = [&](char name, int slices) {
    hashes.add([&done, name, slices]() mutable {
      done += name;
      return --slices == 0;
    });
  };
  add('a', 3);
  add('b', 1);
  add('c', 2);
  worker.inbox().push([&] { done += '.'; });
  worker.step();
  EXPECT_EQ(done, "a.");
  worker.inbox().push([&] { done += '.'; });
  worker.step();
  EXPECT_EQ(done, "a..a");
  worker.finish();
  EXPECT_EQ(done, "a..aabcc");
}

TEST(HashQueue, LetsOtherJobsRunWhileAHashPauses) {
  Wakeup wakeup;
  testing::ManualClock clock;
  Worker worker(wakeup, clock);
  HashQueue hashes(worker);
  std::string done;
  hashes.add(
      [&] {
        done += 'a';
        return done.size() > 3;
      },
      std::chrono::nanoseconds(50));
  EXPECT_EQ(worker.step(), clock.now_ns + 50);
  clock.now_ns += 49;
  worker.inbox().push([&] { done += '.'; });
  worker.step();
  EXPECT_EQ(done, "a.");
  clock.now_ns += 1;
  worker.step();
  EXPECT_EQ(done, "a.a");
  worker.finish();
  EXPECT_EQ(done, "a.aa") << "the end does not wait for a pause";
}

}  // namespace
}  // namespace etcd::node
