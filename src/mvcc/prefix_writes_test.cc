#include "mvcc/prefix_writes.h"

#include <gtest/gtest.h>

#include "mvcc/testing/store_rig.h"

namespace etcd::mvcc {
namespace {

TEST(PrefixWrites, CountsWhatFlushesCarryToTheDb) {
  testing::StoreRig rig;
  rig.put("/a/b/1", "12345");
  rig.put("/a/b/1", "");
  rig.erase("/a/b/1");
  rig.put("12345", "x");
  EXPECT_TRUE(rig.views().writes().take().empty());
  rig.flush();
  const PrefixWrites::Counts counts = rig.views().writes().take();
  ASSERT_EQ(counts.size(), 2u);
  EXPECT_EQ(counts.at("/a/b/").writes, 3u);
  EXPECT_EQ(counts.at("/a/b/").bytes, 3 * 6 + 5u);
  EXPECT_EQ(counts.at("").bytes, 6u);
  EXPECT_TRUE(rig.views().writes().take().empty());
}

TEST(PrefixWrites, DoesNotGrowWithoutEnd) {
  PrefixWrites writes;
  for (int i = 0; i < 3000; ++i) {
    PrefixWrites::Counts counts;
    count_write(counts, "/group/" + std::to_string(i) + "/key", 1);
    count_write(counts, std::string(300, 'x') + "/long/key", 1);
    writes.add(counts);
  }
  const PrefixWrites::Counts counts = writes.take();
  EXPECT_LT(counts.size(), 1000u);
  std::uint64_t all = 0;
  for (const auto& [prefix, count] : counts) all += count.writes;
  EXPECT_EQ(all, 6000u);
}

TEST(PrefixWrites, MergesSmallGroupsIntoTheirCommonPrefix) {
  PrefixWrites writes;
  for (int i = 0; i < 3000; ++i) {
    const std::string id = std::to_string(i);
    writes.add({{"/job/" + id + "/", {1, 1}}, {"/tenant" + id + "/data/", {1, 1}}});
  }
  PrefixWrites::Counts counts = writes.take();
  EXPECT_GT(counts["/job/"].writes, 2000U);
  EXPECT_GT(counts["/tenant"].writes, 2000U);
  EXPECT_EQ(counts[""].writes, 0U);
}

TEST(PrefixWrites, KeepsBusyAndPinnedPrefixesAmongThousands) {
  PrefixWrites writes;
  writes.pin({"/pinned/"});
  for (int i = 0; i < 5000; ++i) {
    writes.add({{"/job/" + std::to_string(i) + "/", {1, 100}}});
    if (i == 1500) writes.add({{"/pinned/", {1, 1}}, {"/large/", {1, 100'000}}});
    if (i >= 1500) writes.add({{"/frequent/", {1, 0}}});
  }
  PrefixWrites::Counts counts = writes.take();
  EXPECT_EQ(counts["/pinned/"].writes, 1u);
  EXPECT_EQ(counts["/large/"].writes, 1u);
  EXPECT_EQ(counts["/frequent/"].writes, 3500u);
}

}  // namespace
}  // namespace etcd::mvcc
