#include "node/disk_space/space_rule.h"

#include <gtest/gtest.h>

namespace etcd::node {
namespace {

constexpr std::int64_t kRuleMiB = 1 << 20;

SpaceUse use_of(std::int64_t free_mib, std::int64_t size_mib, std::int64_t db_mib = 0) {
  return {.data = {.free_bytes = free_mib * kRuleMiB, .size_bytes = size_mib * kRuleMiB},
          .db_in_use_bytes = db_mib * kRuleMiB};
}

TEST(SpaceRule, ReachesTheLevelsOneAfterTheOther) {
  const auto level = [](std::int64_t free_mib) {
    const SpaceLevel is = judge_space(use_of(free_mib, 1000, 200), {});
    return int{is.is_tight} + int{is.is_low} + int{is.is_full} + int{is.is_exhausted};
  };
  EXPECT_EQ(level(170), 0);
  EXPECT_EQ(level(160), 1);
  EXPECT_EQ(level(43), 2);
  EXPECT_EQ(level(41), 3);
  EXPECT_EQ(level(7), 4);
}

TEST(SpaceRule, KeepsLittleOfASmallVolumeOrBesideASmallDb) {
  EXPECT_FALSE(judge_space(use_of(5, 32), {}).is_full);
  EXPECT_FALSE(judge_space(use_of(40, 1'000'000), {}).is_full);
  EXPECT_TRUE(judge_space(use_of(400, 1'000'000, 8000), {}).is_full);
}

TEST(SpaceRule, StaysFullUntilThereIsClearlyMoreSpace) {
  EXPECT_TRUE(judge_space(use_of(63, 1000), {.is_full = true}).is_full);
  EXPECT_FALSE(judge_space(use_of(64, 1000), {.is_full = true}).is_full);
}

TEST(SpaceRule, CountsFreePagesButOnlyForHalfOfTheKeptSpace) {
  SpaceUse use = use_of(100, 3000, 2000);
  EXPECT_TRUE(judge_space(use, {}).is_full);
  use.db_free_bytes = 500 * kRuleMiB;
  EXPECT_FALSE(judge_space(use, {.is_full = true}).is_full);
  use.data.free_bytes = 60 * kRuleMiB;
  EXPECT_TRUE(judge_space(use, {}).is_full);
}

TEST(SpaceRule, CountsNoFreePagesIfWritesIntoThemTakeSpace) {
  SpaceUse use = use_of(100, 3000, 2000);
  use.db_free_bytes = 500 * kRuleMiB;
  EXPECT_FALSE(judge_space(use, {}).movable_bytes);
  use.copies_on_write = true;
  const SpaceLevel level = judge_space(use, {});
  EXPECT_TRUE(level.is_full);
  EXPECT_EQ(level.usable_bytes, 100 * kRuleMiB);
  EXPECT_EQ(level.movable_bytes, 24 * kRuleMiB);
  use.data.free_bytes = 4 * kRuleMiB;
  EXPECT_EQ(judge_space(use, {}).movable_bytes, 0);
}

TEST(SpaceRule, KeepsTheLevelWhileTheFreePagesAreUnknown) {
  SpaceUse use = use_of(100, 3000, 2000);
  use.db_free_bytes.reset();
  EXPECT_FALSE(judge_space(use, {}).is_full);
  EXPECT_TRUE(judge_space(use, {.is_full = true}).is_full);
}

TEST(SpaceRule, CountsWhatTheDbHasYetToTake) {
  SpaceUse use = use_of(100, 1000);
  use.unflushed_bytes = 70 * kRuleMiB;
  EXPECT_TRUE(judge_space(use, {}).is_full);
}

// A user's quota on the volume does not show in its free space.
TEST(SpaceRule, BelievesAWriteThatFindsNoSpace) {
  SpaceUse use = use_of(900, 1000);
  use.waits = true;
  EXPECT_TRUE(judge_space(use, {}).is_full);
}

TEST(SpaceRule, JudgesTheVolumeOfTheWalByItself) {
  SpaceUse use = use_of(900, 1000);
  use.wal = use_of(100, 1000).data;
  const SpaceLevel level = judge_space(use, {});
  EXPECT_TRUE(level.is_wal_tight && !level.is_tight && !level.is_full);
  use.wal->free_bytes = 15 * kRuleMiB;
  EXPECT_TRUE(judge_space(use, {}).is_full);
}

}  // namespace
}  // namespace etcd::node
