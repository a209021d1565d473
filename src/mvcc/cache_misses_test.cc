#include "mvcc/cache_misses.h"

#include <gtest/gtest.h>

namespace etcd::mvcc {
namespace {

TEST(CacheMisses, CountAsRecentUntilNeitherFaultsNorMissesHaveComeForAWhile) {
  using std::chrono::seconds;
  CacheMisses misses;
  misses.observe(0, seconds(1));
  EXPECT_FALSE(misses.are_recent());
  misses.observe(3, seconds(2));
  misses.observe(3, seconds(11));
  EXPECT_TRUE(misses.are_recent());
  misses.observe(3, seconds(12));
  EXPECT_FALSE(misses.are_recent());
  misses.note_miss();
  EXPECT_TRUE(misses.are_recent());
  misses.observe(3, seconds(30));
  misses.observe(3, seconds(39));
  EXPECT_TRUE(misses.are_recent());
  misses.observe(3, seconds(40));
  EXPECT_FALSE(misses.are_recent());
}

TEST(CacheMisses, EndAfterManyHitsInARow) {
  using std::chrono::seconds;
  CacheMisses misses;
  misses.observe(1, seconds(1));
  misses.note_hits(CacheMisses::kMaxHits - 1);
  misses.note_miss();
  misses.note_hits(CacheMisses::kMaxHits - 1);
  EXPECT_TRUE(misses.are_recent());
  misses.note_hits(1);
  EXPECT_FALSE(misses.are_recent());
  misses.observe(1, seconds(2));
  EXPECT_FALSE(misses.are_recent());
  misses.observe(2, seconds(3));
  EXPECT_TRUE(misses.are_recent());
}

}  // namespace
}  // namespace etcd::mvcc
