#include "node/maintenance/removed_files.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/testing/crash_fs.h"
#include "base/testing/units.h"
#include "node/maintenance/purger.h"
#include "node/testing/single_node.h"
#include "wal/segment.h"

namespace etcd::node {
namespace {

using base::kMiB;
using base::kSecond;
using Sizes = std::vector<std::uint64_t>;

struct RemovedFilesTest : ::testing::Test {
  RemovedFilesTest() {
    disk.set_fault_rule([this](const base::FileOperation& operation) -> std::optional<base::Fault> {
      if (operation.call != base::FileCall::kTruncate) return std::nullopt;
      cut_to.push_back(operation.size);
      return fault;
    });
  }

  std::unique_ptr<base::File> create(const std::string& path, std::uint64_t size) {
    auto file = disk.open(path, base::OpenMode::kCreateNew).value();
    EXPECT_TRUE(file->allocate(size));
    return file;
  }
  void remove(std::unique_ptr<base::File> file, std::int64_t within_ns = 10 * kSecond) {
    ASSERT_TRUE(disk.remove(file->path()) && disk.sync_directory("/"));
    removed.add(std::move(file), within_ns);
  }

  base::CrashFs disk;
  Sizes cut_to;
  std::optional<base::Fault> fault;
  testing::ManualClock clock;
  IoBudget budget{{.max_bytes_per_s = 250 * kMiB}, clock};  // A slice has half a mebibyte.
  RemovedFiles removed{budget, clock};
};

TEST_F(RemovedFilesTest, FreesOneSliceOfTheBudgetAtATime) {
  remove(create("/a", 2 * kMiB));
  remove(create("/b", kMiB));
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(removed.step(), clock.now_ns + 2 * base::kMs);
    EXPECT_EQ(removed.step(), clock.now_ns + 2 * base::kMs) << "an early step frees nothing";
    clock.now_ns += 2 * base::kMs;
  }
  EXPECT_EQ(removed.step(), RemovedFiles::kAllFreed);
  EXPECT_EQ(cut_to, (Sizes{kMiB / 2, 3 * kMiB / 2, kMiB, kMiB / 2}));
}

TEST_F(RemovedFilesTest, KeepsItsDeadlineIfStepsAreRare) {
  remove(create("/a", 8 * kMiB), 4 * kSecond);
  clock.now_ns += 3 * kSecond;
  removed.step();
  ASSERT_EQ(cut_to.size(), 1u);
  EXPECT_NEAR(static_cast<double>(cut_to[0]), 2 * kMiB, 1);
  clock.now_ns += kSecond;
  EXPECT_EQ(removed.step(), RemovedFiles::kAllFreed);
}

TEST_F(RemovedFilesTest, LeavesAFileWholeThatABackupIsReading) {
  auto file = create("/a", 2 * kMiB);
  const auto backup = disk.open("/a", base::OpenMode::kRead).value();
  remove(std::move(file));
  EXPECT_EQ(removed.step(), RemovedFiles::kAllFreed);
  EXPECT_EQ(backup->size(), 2 * kMiB);
}

TEST_F(RemovedFilesTest, ClosesAFileThatCannotBeCut) {
  remove(create("/a", 2 * kMiB));
  fault = base::Fault{};
  EXPECT_EQ(removed.step(), RemovedFiles::kAllFreed);
}

TEST_F(RemovedFilesTest, FreesPurgedSegmentsInHalfTheTimeSinceTheLastPurge) {
  const Board board;
  base::Logger logger(nullptr, base::LogLevel::kFatal, base::LogFormat::kJson, clock);
  Purger purger(disk, {.wal_folder = "/", .snap_folder = "/", .keep_wals = 1}, board, budget, clock,
                logger);
  purger.step();
  for (std::uint64_t i = 0; i < 2; ++i) {
    create("/" + wal::SegmentName{i, LogIndex(i)}.text(), 4 * kMiB);
  }
  clock.now_ns += 30 * kSecond;
  EXPECT_EQ(purger.step(), clock.now_ns + 2 * base::kMs);
  EXPECT_EQ(wal::list_segments(disk, "/")->size(), 1u);
  EXPECT_EQ(cut_to, Sizes{7 * kMiB / 2});
  clock.now_ns += 15 * kSecond;
  EXPECT_EQ(purger.step(), clock.now_ns + 15 * kSecond) << "the next purge is all that is left";
}

}  // namespace
}  // namespace etcd::node
