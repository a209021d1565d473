// What catching up costs, and which changes wake a hub.
#include <gtest/gtest.h>

#include "base/testing/flipped_bit.h"
#include "watch/testing/hub_rig.h"

namespace etcd::watch {
namespace {

struct Narrow : ::testing::Test {
  // Writes `count` keys in Txns of 100.
  void write(const std::string& prefix, int count) {
    for (int first = 0; first < count; first += 100) {
      mvcc::WriteTxn txn = rig.store.store().begin();
      for (int i = first; i < first + 100; ++i)
        txn.put(prefix + std::to_string(i), "v", LeaseId(0));
      txn.commit();
    }
  }
  void watch(std::string_view key, std::string_view end, std::int64_t start) {
    ASSERT_TRUE(
        stream.watch(kAutoWatchId, {.key = key, .range_end = end, .start = Revision(start)}));
  }
  using Calls = std::vector<std::string>;

  testing::HubRig rig{{.near = 5}};
  testing::KeepingSink sink;
  Stream stream{rig.hub, sink};
};

TEST_F(Narrow, ReadsOnlyItsOwnRecordsInOneStepEvenDuringAPause) {
  rig.put("quiet/a", "1");
  write("busy/", 2000);
  rig.erase("quiet/a");
  write("busy/", 2000);
  rig.store.flush();
  watch("quiet/", "quiet0", 2);
  EXPECT_FALSE(rig.hub.step(History::kWaits));
  EXPECT_EQ(sink.take(), Calls{"0@43: +quiet/a=1 -quiet/a"});
  EXPECT_EQ(rig.hub.changes_read(), 2U);
  EXPECT_EQ(rig.hub.slow_watchers(), 0U);
}

TEST_F(Narrow, SearchesALargeRangeInSeveralStepsThatGiveWay) {
  write("large/", 10'000);
  for (int i = 0; i < 10'000; i += 25) rig.put("large/" + std::to_string(i), "new");
  write("busy/", 5000);
  watch("large/", "large0", 102);
  EXPECT_FALSE(rig.hub.step(History::kWaits));
  EXPECT_TRUE(rig.hub.has_history());
  EXPECT_EQ(rig.hub.told(), 0U);
  rig.settle();
  EXPECT_EQ(rig.hub.told(), 400U);
  EXPECT_EQ(rig.hub.changes_read(), 400U);
}

TEST_F(Narrow, BoundsTheWatchersOfAStep) {
  write("busy/", 2000);
  for (int i = 0; i < 500; ++i) watch("busy/" + std::to_string(i), "", 2);
  EXPECT_TRUE(rig.hub.step());
  EXPECT_GT(rig.hub.told(), 10U);
  EXPECT_LT(rig.hub.told(), 100U);
  rig.settle();
  EXPECT_EQ(rig.hub.told(), 500U);
  EXPECT_EQ(rig.hub.changes_read(), 500U);
}

TEST_F(Narrow, LeavesWideWatchersToOneSharedScan) {
  write("busy/", 2000);
  for (int i = 0; i < 20; ++i) watch("busy/", "busy0", 2);
  rig.settle();
  EXPECT_EQ(rig.hub.told(), 20 * 2000U);
  EXPECT_EQ(rig.hub.changes_read(), 2000U);
}

TEST_F(Narrow, SharesTheRecordsOfARangeAndTheScanOfTheCompactRevision) {
  write("busy/", 100);
  write("busy/", 2000);
  rig.put("quiet", "1");
  write("busy/", 2000);
  ASSERT_TRUE(rig.store.store().compact(Revision(2)));
  for (int i = 0; i < 100; ++i) watch(i % 2 == 0 ? "quiet" : std::to_string(i), "", 2);
  rig.settle();
  EXPECT_EQ(rig.hub.told(), 50U);
  EXPECT_EQ(rig.hub.changes_read(), 101U);
}

TEST_F(Narrow, ReadsNothingForASinkThatIsFull) {
  write("busy/", 2000);
  sink.make_room(1);
  for (int i = 0; i < 100; ++i) watch("busy/" + std::to_string(i), "", 2);
  rig.settle();
  EXPECT_EQ(rig.hub.changes_read(), 1U);
}

TEST_F(Narrow, AnswersARequestForProgressAfterAHistoryWithoutEvents) {
  write("busy/", 2000);
  watch("quiet", "", 2);
  stream.ask_progress(WatchId(0));
  rig.settle();
  EXPECT_EQ(sink.take(), Calls{"0 progress 21"});
}

TEST_F(Narrow, EndsAtADamagedRecordAfterTheEventsBeforeIt) {
  rig.put("quiet", "1");
  write("busy/", 1000);
  rig.put("quiet", "the damaged value");
  write("busy/", 1000);
  rig.store.flush();
  base::flip_bit_in(rig.store.disk(), "/db", "the damaged value");
  watch("quiet", "", 2);
  rig.settle();
  EXPECT_EQ(sink.take(), (Calls{"0@12: +quiet=1", "0 damaged"}));
}

using WakeFilterTest = Narrow;

TEST_F(WakeFilterTest, SkipsOnlyChangesThatNobodyWatches) {
  watch("a", "b", 0);
  rig.put("x", "1");
  EXPECT_TRUE(rig.hub.skip(*rig.store.view()));
  rig.put("a", "2");
  rig.put("x", "3");
  EXPECT_FALSE(rig.hub.skip(*rig.store.view()));
  rig.settle();
  EXPECT_EQ(sink.take(), Calls{"0@3: +a=2"});
  EXPECT_EQ(rig.hub.changes_read(), 2U);
}

TEST_F(WakeFilterTest, DeliversSkippedChangesToALaterWatch) {
  watch("a", "", 0);
  rig.put("x", "1");
  EXPECT_TRUE(rig.hub.skip(*rig.store.view()));
  watch("x", "", 2);
  rig.settle();
  EXPECT_EQ(sink.take(), Calls{"1@2: +x=1"});
}

TEST_F(WakeFilterTest, KeepsAWatchWhoseSkippedChangesAreCompacted) {
  watch("a", "", 0);
  write("x", 100);
  rig.put("x0", "new");
  EXPECT_TRUE(rig.hub.skip(*rig.store.view()));
  ASSERT_TRUE(rig.store.store().compact(Revision(3)));
  rig.store.finish_compaction();
  rig.put("a", "1");
  rig.settle();
  EXPECT_EQ(sink.take(), Calls{"0@4: +a=1"});
}

TEST_F(WakeFilterTest, SkipsNothingThatACompactionMayHaveRemoved) {
  watch("a", "", 0);
  rig.put("a", "1");
  rig.erase("a");
  rig.put("x", "1");
  ASSERT_TRUE(rig.store.store().compact(Revision(4)));
  rig.store.finish_compaction();
  EXPECT_FALSE(rig.hub.skip(*rig.store.view()));
}

}  // namespace
}  // namespace etcd::watch
