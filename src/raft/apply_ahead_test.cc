// Tests of Config::max_apply_ahead_bytes: what a member hands out while its own disk is behind.

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "raft/testing/fixture.h"

namespace etcd::raft {
namespace {

// Member 1 of three follows member 2. It may apply two entries of one byte ahead of its disk.
struct ApplyAhead : ::testing::Test {
  static Raft follower() {
    Config settings = testing::config(1);
    settings.max_apply_ahead_bytes = 2 * weight(testing::entry(2, 2, "a"));
    return testing::make(settings, testing::fresh(testing::voters({1, 2, 3})));
  }

  // The leader sends its entries from index 2 on, and says that all of them are committed.
  Output receive_committed(std::vector<Entry> entries) {
    const LogIndex last = entries.back().index;
    AppendRequest request{LogIndex(1), Term(1), last, Entries(std::move(entries))};
    return raft.step(Receive{{MemberId(2), MemberId(1), Term(2), std::move(request)}});
  }

  using Payloads = std::vector<std::string>;
  Raft raft = follower();
};

TEST_F(ApplyAhead, HandsOutCommittedEntriesButAcknowledgesOnlyDurableOnes) {
  const Output out = receive_committed({testing::entry(2, 2, "a")});
  EXPECT_EQ(testing::texts(out.committed), Payloads{"a"});
  EXPECT_TRUE(out.send_now.empty());
  ASSERT_TRUE(out.persist);
  EXPECT_EQ(out.persist->then_send.size(), 1U);
}

TEST_F(ApplyAhead, WaitsForTheDiskAtTheLimit) {
  const Output out = receive_committed(
      {testing::entry(2, 2, "a"), testing::entry(2, 3, "b"), testing::entry(2, 4, "c")});
  EXPECT_EQ(testing::texts(out.committed), (Payloads{"a", "b"}));
  EXPECT_TRUE(raft.step(Applied{LogIndex(3)}).committed.empty());
  EXPECT_EQ(testing::texts(raft.step(Persisted{out.persist->number}).committed), Payloads{"c"});
}

TEST_F(ApplyAhead, HoldsAMembershipChangeUntilItIsDurable) {
  Entry change = testing::entry(2, 3, "m");
  change.type = EntryType::kConfChange;
  const Output out = receive_committed({testing::entry(2, 2, "a"), change});
  EXPECT_EQ(testing::texts(out.committed), Payloads{"a"});
  EXPECT_EQ(testing::texts(raft.step(Persisted{out.persist->number}).committed), Payloads{"m"});
}

TEST_F(ApplyAhead, KeepsEntriesInMemoryUntilTheyAreDurable) {
  const Output out = receive_committed({testing::entry(2, 2, "a")});
  raft.feed(Applied{LogIndex(2)});
  raft.feed(SnapshotTaken{{{}, {testing::voters({1, 2, 3}), LogIndex(2), Term(2)}}});
  raft.feed(Compact{LogIndex(2)});
  EXPECT_EQ(raft.status().compacted, LogIndex(1));
  raft.feed(Persisted{out.persist->number});
  raft.feed(Compact{LogIndex(2)});
  EXPECT_EQ(raft.status().compacted, LogIndex(2));
}

}  // namespace
}  // namespace etcd::raft
