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
  // Returns how many bytes were written or cut off between two rests.
  std::vector<std::uint64_t> commit(WriteTx& tx, base::FileCall counted) {
    std::vector<std::uint64_t> pieces = {0};
    std::uint64_t size = disk_.file_size("/db").value();
    disk_.set_fault_rule([&](const base::FileOperation& operation) -> std::optional<base::Fault> {
      if (operation.call != counted) return std::nullopt;
      const bool cuts = counted == base::FileCall::kTruncate;
      pieces.back() += cuts ? std::exchange(size, operation.size) - operation.size : operation.size;
      return std::nullopt;
    });
    EXPECT_TRUE(tx.commit(nullptr, [&] { pieces.push_back(0); }));
    disk_.set_fault_rule(nullptr);
    expect_sound(*db_);
    return pieces;
  }

  std::vector<std::uint64_t> put(std::uint64_t bytes, base::FileCall counted) {
    WriteTx tx = db_->begin_write().value();
    Bucket* const bucket = tx.create_bucket_if_missing("bucket").value();
    for (std::uint64_t i = 0; i < bytes / (2 * kKiB); ++i) {
      EXPECT_TRUE(bucket->put(std::to_string(i), std::string(2 * kKiB - 64, 'v')));
    }
    return commit(tx, counted);
  }

  base::CrashFs disk_;
  std::unique_ptr<Db> db_ = Db::open(disk_, "/db", {.map_bytes = 128 * kMiB}).value();
};

TEST_F(RestingCommit, DoesNotRestIfItIsSmall) {
  EXPECT_EQ(put(100 * kKiB, base::FileCall::kWrite).size(), 1u);
}

TEST_F(RestingCommit, WritesAQuarterOfAMegabyteAtATime) {
  const auto pieces = put(2 * kMiB, base::FileCall::kWrite);
  EXPECT_GE(std::accumulate(pieces.begin(), pieces.end(), std::uint64_t{0}), 2 * kMiB);
  EXPECT_LE(std::ranges::max(pieces), 300 * kKiB);
}

TEST_F(RestingCommit, RestsNoMoreOftenIfItIsLarge) {
  EXPECT_EQ(put(12 * kMiB, base::FileCall::kWrite).size(), 16u);
}

TEST_F(RestingCommit, CutsTheFileInSlices) {
  put(34 * kMiB, base::FileCall::kWrite);
  WriteTx tx = db_->begin_write().value();
  ASSERT_TRUE(tx.delete_bucket("bucket").value());
  ASSERT_TRUE(tx.commit());
  std::vector<std::uint64_t> slices = {0};
  for (int i = 0; i < 5 && slices.front() == 0; ++i) {
    slices = put(2 * kKiB, base::FileCall::kTruncate);
  }
  EXPECT_EQ(slices, std::vector<std::uint64_t>(16, 512 * kKiB));
}

}  // namespace
}  // namespace etcd::bolt
