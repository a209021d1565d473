#include "restore/snapshot_copy.h"

#include <gtest/gtest.h>

#include "base/testing/no_threads.h"
#include "utl/testing/sample.h"

namespace etcd::utl {
namespace {

constexpr std::size_t kPageBytes = 4096;
constexpr std::size_t kMegabyte = 1 << 20;

// All pages differ, so parts that changed places would be noticed.
std::string numbered_pages(std::size_t size) {
  std::string db;
  while (db.size() < size) {
    const std::size_t end = db.size() + kPageBytes;
    db += std::to_string(end);
    db.resize(end, '.');
  }
  return db;
}

void expect_exact_copy(std::size_t size, bool check_digest) {
  base::CrashFs disk;
  const std::string db = numbered_pages(size);
  testing::write_file(disk, "/s.db", db + base::sha256(db));
  const Status copied = restore::copy_db(
      disk, {.from = "/s.db", .to = "/db", .check_digest = check_digest}, testing::kGoOn);
  ASSERT_TRUE(copied) << describe(copied.error());
  EXPECT_TRUE(disk.contents("/db") == db) << size;
}

TEST(SnapshotCopy, CopiesADbOfAnyNumberOfParts) {
  for (const std::size_t size : {kPageBytes, kMegabyte, 12 * kMegabyte + kPageBytes}) {
    expect_exact_copy(size, true);
    expect_exact_copy(size, false);
  }
}

TEST(SnapshotCopy, ChecksTheDigestWithoutCopying) {
  const auto passes = [](const std::string& bytes) {
    base::CrashFs disk;
    testing::write_file(disk, "/s.db", bytes);
    return restore::check_snapshot_digest(disk, "/s.db", testing::kGoOn).has_value();
  };
  const std::string db = numbered_pages(kMegabyte + kPageBytes);
  const std::string whole = db + base::sha256(db);
  EXPECT_TRUE(passes(whole));
  EXPECT_TRUE(passes(db));
  EXPECT_FALSE(passes(whole + "\n"));
  EXPECT_FALSE(passes(whole.substr(0, whole.size() - 1)));
  for (const std::size_t at : {std::size_t{0}, db.size() - 1, whole.size() - 1}) {
    std::string changed = whole;
    changed[at] ^= 1;
    EXPECT_FALSE(passes(changed)) << at;
  }
}

TEST(SnapshotCopy, WorksWhereTheSystemRefusesThreads) {
  const base::NoThreads no_threads;
  expect_exact_copy(12 * kMegabyte, true);
}

TEST(SnapshotCopy, NoticesAFileThatBecomesShorter) {
  base::CrashFs disk;
  testing::write_file(disk, "/s.db", numbered_pages(5 * kMegabyte));
  const auto cut = [&](std::uint64_t, std::uint64_t) {
    return disk.open("/s.db", base::OpenMode::kReadWrite).value()->truncate(3 * kMegabyte);
  };
  const Status copied =
      restore::copy_db(disk, {.from = "/s.db", .to = "/db", .check_digest = false}, cut);
  ASSERT_FALSE(copied);
  EXPECT_EQ(copied.error().detail, "read /s.db: the file became shorter while it was read");
}

}  // namespace
}  // namespace etcd::utl
