#include "node/storage/slow_disk_log.h"

#include <gtest/gtest.h>

#include <chrono>

#include "base/testing/kept_lines.h"

namespace etcd::node {
namespace {

using namespace std::chrono_literals;

struct SlowDiskLogTest : ::testing::Test {
  void write(int count, SlowDiskLog::Duration took, bool syncs = true) {
    for (int i = 0; i < count; ++i) {
      slow_disk.begin(now);
      slow_disk.end(now += took, syncs);
    }
  }

  base::KeptLog log;
  SlowDiskLog slow_disk{MemberId(0xab), log.logger};
  SlowDiskLog::Duration now = 1s;
};

TEST_F(SlowDiskLogTest, IsSilentAboutAGoodDisk) {
  for (int i = 0; i < 100; ++i) {
    write(50, 3ms);
    write(1, 90ms);
    slow_disk.report_stall(now += 5s);
  }
  EXPECT_EQ(log.text(), "");
}

TEST_F(SlowDiskLogTest, NamesTheMemberAndTheFiguresOfASlowWrite) {
  write(3, 4ms);
  write(1, 108ms);
  EXPECT_TRUE(log.has(R"("msg":"slow disk","local-member-id":"ab","wal-writes":4,)"
                      R"("mean-took":"30ms","max-took":"108ms")"))
      << log.text();
  write(20, 400ms);
  EXPECT_EQ(log.count("slow disk"), 7U) << "at most one line a second";
}

TEST_F(SlowDiskLogTest, NamesADiskWithASlowMeanOnceAMinute) {
  for (int i = 0; i < 5000; ++i) {
    write(1, 20ms);
    write(3, 10us, false);
  }
  EXPECT_EQ(log.count(R"("mean-took":"20ms")"), 2U);
}

TEST_F(SlowDiskLogTest, ReportsAWriteThatDoesNotReturn) {
  slow_disk.begin(now);
  slow_disk.report_stall(now + 900ms);
  EXPECT_EQ(log.text(), "");
  for (auto waited = 1s; waited <= 15s; ++waited) slow_disk.report_stall(now + waited);
  EXPECT_EQ(log.count("has not returned"), 2U);
  EXPECT_TRUE(log.has(R"("waited":"11s")"));
}

}  // namespace
}  // namespace etcd::node
