// Watchers that need a damaged part of the db.
#include <gtest/gtest.h>

#include <algorithm>

#include "base/testing/flipped_bit.h"
#include "watch/testing/hub_rig.h"

namespace etcd::watch {
namespace {

struct WatchOfDamagedDb : ::testing::Test {
  // Each leaf has a few records. The key "bad" is at revision 42, among 80 others.
  WatchOfDamagedDb() {
    for (int i = 0; i < 81; ++i) {
      i == 40 ? rig.put("bad", "the damaged value") : rig.put("k", std::string(900, 'v'));
    }
    rig.store.flush();
    base::flip_bit_in(rig.store.disk(), "/db", "the damaged value");
  }
  std::vector<std::int64_t> revisions_of(std::int64_t id) const {
    std::vector<std::int64_t> revisions;
    for (const testing::Seen& call : sink.seen) {
      if (call.id != id) continue;
      for (const testing::SeenEvent& event : call.events) revisions.push_back(event.revision);
    }
    return revisions;
  }
  bool has_ended(std::int64_t id) const {
    return std::ranges::any_of(sink.seen, [&](const testing::Seen& call) {
      return call.id == id && call.what == testing::Seen::What::kDamaged;
    });
  }

  testing::HubRig rig;
  testing::KeepingSink sink;
  Stream stream{rig.hub, sink};
};

TEST_F(WatchOfDamagedDb, EndsOnlyTheWatchesThatNeedTheDamagedPage) {
  ASSERT_TRUE(stream.watch(WatchId(1), {.key = "a", .range_end = "z", .start = Revision(2)}));
  ASSERT_TRUE(stream.watch(WatchId(2), {.key = "a", .range_end = "z", .start = Revision(60)}));
  rig.settle();
  EXPECT_TRUE(has_ended(1));
  const std::vector<std::int64_t> before = revisions_of(1);
  ASSERT_GT(before.size(), 30U);
  EXPECT_LT(before.back(), 42);
  EXPECT_EQ(before.back(), static_cast<std::int64_t>(before.size()) + 1);
  EXPECT_FALSE(has_ended(2));
  EXPECT_EQ(revisions_of(2).size(), 23U);
  EXPECT_EQ(rig.hub.slow_watchers(), 0U);
}

TEST_F(WatchOfDamagedDb, EndsOnlyTheWatchesThatWantADamagedPreviousValue) {
  ASSERT_TRUE(stream.watch(WatchId(1), {.key = "bad", .prev_kv = true}));
  ASSERT_TRUE(stream.watch(WatchId(2), {.key = "bad"}));
  rig.put("bad", "new");
  rig.settle();
  EXPECT_EQ(sink.take(), (std::vector<std::string>{"2@83: +bad=new", "1 damaged"}));
}

}  // namespace
}  // namespace etcd::watch
