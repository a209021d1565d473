#include "mvcc/drop_list.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/rng.h"

namespace etcd::mvcc {
namespace {

TEST(DropList, GivesInOrderOfRevisionWhatCameInAnyOrder) {
  base::Rng rng(1);
  for (int round = 0; round < 20; ++round) {
    DropList list;
    std::vector<ChangeId> all;
    for (std::uint64_t adds = rng.below(40); adds > 0; --adds) {
      std::vector<ChangeId> part;
      for (std::uint64_t i = rng.below(2000); i > 0; --i) {
        part.push_back({{Revision(static_cast<std::int64_t>(rng.next() >> 2)), static_cast<std::int64_t>(rng.below(3))},
                        rng.one_in(2)});
      }
      all.insert(all.end(), part.begin(), part.end());
      list.add(part);
    }
    std::ranges::sort(all);
    EXPECT_EQ(list.size(), all.size());
    std::vector<ChangeId> taken;
    while (!list.empty()) {
      const std::vector<ChangeId> part = list.take({1 + rng.below(3000), 1 + rng.below(3000)});
      ASSERT_FALSE(part.empty());
      taken.insert(taken.end(), part.begin(), part.end());
    }
    ASSERT_EQ(taken, all);
    EXPECT_TRUE(list.take({5, 5}).empty());
  }
}

TEST(DropList, CountsNeighboursAsOnePlace) {
  DropList list;
  for (const std::int64_t main : {2, 3, 4, 6, 8, 9, 10, 20})
    list.add({{{Revision(main), 0}, false}, {{Revision(main), 1}, false}});
  EXPECT_EQ(list.take({.changes = 100, .places = 2}).back().revision.main, Revision(6));
  EXPECT_EQ(list.take({.changes = 4, .places = 2}).back().revision.main, Revision(9));
  EXPECT_EQ(list.take({.changes = 100, .places = 1}).size(), 2U);
}

TEST(DropList, CountsChangesWithASurvivorBetweenThemAsTwoPlaces) {
  DropList list;
  list.add({{{Revision(2), 0}, false}, {{Revision(2), 2}, false}, {{Revision(3), 1}, false}});
  for (int place = 0; place < 3; ++place)
    EXPECT_EQ(list.take({.changes = 100, .places = 1}).size(), 1U);
}

}  // namespace
}  // namespace etcd::mvcc
