#include "node/maintenance/space_keeper.h"

#include <gtest/gtest.h>

#include "base/testing/units.h"

namespace etcd::node {
namespace {

using base::kMiB;
using base::kSecond;

SpaceKeeper::Look look(std::uint64_t size_mib, std::uint64_t in_use_mib) {
  return {.now_ns = kSecond, .size = size_mib * kMiB, .in_use = in_use_mib * kMiB};
}

TEST(SpaceKeeper, BeginsWithAFifthAndEndsAtATenth) {
  SpaceKeeper keeper({});
  EXPECT_EQ(keeper.cut(look(1264, 1000)), std::nullopt);
  EXPECT_EQ(keeper.cut(look(1265, 1000)), 1050 * kMiB);
  EXPECT_EQ(keeper.cut(look(1101, 1000)), 1050 * kMiB);
  EXPECT_EQ(keeper.cut(look(1100, 1000)), std::nullopt);
  EXPECT_EQ(keeper.cut(look(1264, 1000)), std::nullopt);
}

TEST(SpaceKeeper, MovesNothingIfItIsTurnedOff) {
  SpaceKeeper keeper({.moves_pages = false});
  EXPECT_EQ(keeper.cut(look(4000, 1000)), std::nullopt);
  EXPECT_FALSE(keeper.is_moving());
}

TEST(SpaceKeeper, ClearsOnlyWhatTheDiskCanSpare) {
  SpaceKeeper keeper({});
  keeper.set_disk({.movable_bytes = 8 * kMiB});
  EXPECT_EQ(keeper.cut(look(400, 100)), 392 * kMiB);
  keeper.searched(10, true, kSecond);
  EXPECT_EQ(keeper.cut(look(392, 100)), 384 * kMiB);
  keeper.set_disk({.movable_bytes = 0});
  EXPECT_EQ(keeper.cut(look(392, 100)), std::nullopt);
}

TEST(SpaceKeeper, LeavesSmallDbsAlone) {
  SpaceKeeper keeper({});
  EXPECT_EQ(keeper.cut(look(64, 0)), std::nullopt);
  EXPECT_TRUE(keeper.cut(look(66, 1)));
}

TEST(SpaceKeeper, ShrinksAnyFullDbOfWhichAFifthIsFree) {
  for (const std::uint64_t quota_mib : {2, 50, 300, 8000}) {
    SpaceKeeper keeper({.quota_bytes = quota_mib * kMiB});
    EXPECT_TRUE(keeper.cut(look(quota_mib, quota_mib * 8 / 10))) << quota_mib;
  }
}

TEST(SpaceKeeper, RestsWhileReadersHoldManyPages) {
  SpaceKeeper keeper({});
  SpaceKeeper::Look now = look(2000, 1000);
  now.awaiting = 65 * kMiB;
  EXPECT_EQ(keeper.cut(now), std::nullopt);
  now.awaiting = 64 * kMiB;
  EXPECT_TRUE(keeper.cut(now));
}

TEST(SpaceKeeper, RestsOnceAWholeSearchHasFoundNothing) {
  SpaceKeeper keeper({});
  SpaceKeeper::Look now = look(300, 100);
  ASSERT_TRUE(keeper.cut(now));
  keeper.searched(5, false, now.now_ns);
  keeper.searched(0, true, now.now_ns);
  EXPECT_TRUE(keeper.cut(now));
  keeper.searched(0, false, now.now_ns);
  EXPECT_TRUE(keeper.cut(now));
  keeper.searched(0, true, now.now_ns);
  EXPECT_EQ(keeper.cut(now), std::nullopt);
  now.now_ns += 10 * kSecond;
  EXPECT_TRUE(keeper.cut(now));
}

TEST(SpaceKeeper, LeavesHalfOfTheFreePagesBeforeTheCutAfterASearchInVain) {
  SpaceKeeper keeper({});
  SpaceKeeper::Look now = look(300, 100);
  EXPECT_EQ(keeper.cut(now), 105 * kMiB);
  keeper.searched(0, true, now.now_ns);
  now.now_ns += 10 * kSecond;
  EXPECT_EQ(keeper.cut(now), 200 * kMiB);
  keeper.searched(1, true, now.now_ns);
  EXPECT_EQ(keeper.cut(now), 105 * kMiB);
}

TEST(SpaceKeeper, ClearsALargeFileFromItsEndAndDoesNotRestAtEmptyStretches) {
  SpaceKeeper keeper({});
  for (const std::uint64_t cut_mib : {7000, 6000, 5000, 4200}) {
    EXPECT_EQ(keeper.cut(look(8000, 4000)), cut_mib * kMiB);
    keeper.searched(0, false, kSecond);
    EXPECT_EQ(keeper.cut(look(8000, 4000)), cut_mib * kMiB);
    keeper.searched(0, true, kSecond);
  }
  EXPECT_EQ(keeper.cut(look(8000, 4000)), std::nullopt);
}

}  // namespace
}  // namespace etcd::node
