#include "bolt/rest.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <vector>

#include "base/testing/crash_fs.h"
#include "bolt/db.h"
#include "bolt/testing/model_bucket.h"

namespace etcd::bolt {
namespace {

constexpr std::uint64_t kKiB = 1 << 10;
constexpr std::uint64_t kMiB = 1 << 20;

class RestingCommit : public ::testing::Test {
 protected:
  // Returns how many bytes were written between two rests.
  std::vector<std::uint64_t> put(std::uint64_t bytes) {
    WriteTx tx = db_->begin_write().value();
    Bucket* const bucket = tx.create_bucket_if_missing("bucket").value();
    for (std::uint64_t i = 0; i < bytes / (2 * kKiB); ++i) {
      EXPECT_TRUE(bucket->put(std::to_string(i), std::string(2 * kKiB - 64, 'v')));
    }
    std::vector<std::uint64_t> pieces = {0};
    disk_.set_fault_rule([&](const base::FileOperation& operation) -> std::optional<base::Fault> {
      if (operation.call == base::FileCall::kWrite) pieces.back() += operation.size;
      return std::nullopt;
    });
    EXPECT_TRUE(tx.commit(nullptr, [&] { pieces.push_back(0); }));
    disk_.set_fault_rule(nullptr);
    expect_sound(*db_);
    return pieces;
  }

  // A file of 48 MiB that needs 16.
  void leave_a_spare_end() {
    put(34 * kMiB);
    WriteTx tx = db_->begin_write().value();
    ASSERT_TRUE(tx.delete_bucket("bucket").value());
    ASSERT_TRUE(tx.commit());
    for (int i = 0; i < 5; ++i) put(2 * kKiB);
  }

  base::CrashFs disk_;
  std::unique_ptr<Db> db_ = Db::open(disk_, "/db", {.map_bytes = 128 * kMiB}).value();
};

TEST_F(RestingCommit, DoesNotRestIfItIsSmall) {
  EXPECT_EQ(put(100 * kKiB).size(), 1u);
}

TEST_F(RestingCommit, WritesAnEighthOfAMegabyteAtATime) {
  const auto pieces = put(2 * kMiB);
  EXPECT_GE(std::accumulate(pieces.begin(), pieces.end(), std::uint64_t{0}), 2 * kMiB);
  EXPECT_LE(std::ranges::max(pieces), 150 * kKiB);
}

TEST_F(RestingCommit, RestsNoMoreOftenIfItIsLarge) {
  EXPECT_EQ(put(12 * kMiB).size(), 32u);
}

TEST_F(RestingCommit, LeavesTheEndOfTheFileToItsCaller) {
  leave_a_spare_end();
  EXPECT_EQ(disk_.file_size("/db"), 48 * kMiB);
  EXPECT_EQ(db_->spare_bytes(), 32 * kMiB);
  db_->cut_file(kMiB);
  EXPECT_EQ(disk_.file_size("/db"), 47 * kMiB);
  db_->cut_file(100 * kMiB);
  EXPECT_EQ(disk_.file_size("/db"), 16 * kMiB);
  EXPECT_EQ(db_->spare_bytes(), 0u);
}

// Its meta page may be on the disk, and name pages in that end.
TEST_F(RestingCommit, LeavesNoEndToCutIfItFails) {
  leave_a_spare_end();
  WriteTx tx = db_->begin_write().value();
  ASSERT_TRUE(tx.create_bucket_if_missing("large").value()->put("k", std::string(20 * kMiB, 'v')));
  int syncs = 0;
  disk_.set_fault_rule([&](const base::FileOperation& operation) -> std::optional<base::Fault> {
    const bool fails = operation.call == base::FileCall::kSyncData && ++syncs == 2;
    return fails ? std::optional(base::Fault{}) : std::nullopt;
  });
  ASSERT_FALSE(tx.commit(nullptr, [] {}));
  db_->cut_file(100 * kMiB);
  EXPECT_EQ(disk_.file_size("/db"), 48 * kMiB);
}

}  // namespace
}  // namespace etcd::bolt
