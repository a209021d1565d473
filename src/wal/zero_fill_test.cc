#include "wal/zero_fill.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "wal/testing/sample.h"

namespace etcd::wal {
namespace {

// Returns how many of 1,000 syncs carry zeros.
int fills_in_1000_syncs(ZeroFill& fill, std::uint64_t& end, std::uint64_t batch_bytes) {
  int fills = 0;
  for (int i = 0; i < 1000; ++i) {
    end += batch_bytes;
    const auto range = fill.before_sync(end);
    if (!range) continue;
    EXPECT_EQ(range->begin, end);
    ++fills;
  }
  return fills;
}

TEST(ZeroFill, FillsOnlyWhileBatchesAreSmall) {
  ZeroFill fill(100'000);
  std::uint64_t end = 50'000'000;  // A log that was opened continues anywhere in its segment.
  EXPECT_EQ(fills_in_1000_syncs(fill, end, 1'000), 10);
  EXPECT_LE(fills_in_1000_syncs(fill, end, 10'000), 1);
  EXPECT_GE(fills_in_1000_syncs(fill, end, 1'000), 9);
}

TEST(ZeroFill, IsOffWithoutBytes) {
  ZeroFill fill(0);
  std::uint64_t end = 0;
  EXPECT_EQ(fills_in_1000_syncs(fill, end, 100), 0);
}

constexpr Options kFilledLog{
    .segment_bytes = 64 << 10, .marker_key = 7, .zero_fill_bytes = 16 << 10};

TEST(ZeroFill, LeavesTheSameFilesAsALogWithoutIt) {
  const auto plain = empty_disk();
  const auto filled = empty_disk();
  const auto plain_log = create_log(*plain, {.segment_bytes = 64 << 10, .marker_key = 7});
  const auto filled_log = create_log(*filled, kFilledLog);
  for (std::uint64_t index = 1; index <= 400; ++index) {
    ASSERT_TRUE(save_synced(*plain_log, {}, entries_of(1, index, index, 300)));
    ASSERT_TRUE(save_synced(*filled_log, {}, entries_of(1, index, index, 300)));
    const std::string path = last_segment(*plain);
    ASSERT_TRUE(filled->contents(path) == plain->contents(path)) << index;
  }
  EXPECT_GT(list_segments(*filled, kFolder)->size(), 2U);
  EXPECT_GT(filled->operations(), plain->operations() + 8) << "each segment gets its zeros";
}

TEST(ZeroFill, DoesNotFailTheLogIfTheDiskIsTooFullForZeros) {
  const auto disk = empty_disk();
  auto log = create_log(*disk, kFilledLog);
  int refused = 0;
  disk->set_fault_rule([&](const base::FileOperation& operation) -> std::optional<base::Fault> {
    if (operation.call != base::FileCall::kWrite || operation.size < 1000) return std::nullopt;
    ++refused;
    return base::Fault{Errc::kNoSpace, 700};
  });
  ASSERT_TRUE(save_synced(*log, {}, entries_of(1, 1, 1)));
  ASSERT_TRUE(save_synced(*log, {}, entries_of(1, 2, 2)));
  EXPECT_EQ(refused, 1);
  log.reset();
  disk->set_fault_rule(nullptr);
  EXPECT_EQ(open_log(*disk).entries, entries_of(1, 1, 2));
}

}  // namespace
}  // namespace etcd::wal
