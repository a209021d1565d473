#include "node/received_snapshots.h"

#include <gtest/gtest.h>

#include "node/testing/single_node.h"

namespace etcd::node {
namespace {

// Two single members have the same ids. The leader has written more than the receiver.
class ReceivedSnapshotsTest : public ::testing::Test {
 protected:
  ReceivedSnapshotsTest() {
    EXPECT_TRUE(member_->wait_ready() && member_->put_now("key", "shared"));
  }

  Status receive_from_leader_that_wrote(const std::string& value) {
    base::CrashFs disk;
    const auto leader = testing::SingleNode::open(disk, {}).value();
    EXPECT_TRUE(leader->wait_ready() && leader->put_now("key", value) &&
                leader->put_now("later", ""));
    leader->pass(1'000'000'000);
    const NodeStatus status = leader->node().status();
    TRY_ASSIGN(const auto receiver,
               member_->node().begin_receiving({{}, status.applied, status.term},
                                               ForSnapshot{status.term}));
    TRY(receiver->write(disk.contents("/one.etcd/member/snap/db")));
    return receiver->finish();
  }

  base::CrashFs disk_;
  const std::unique_ptr<testing::SingleNode> member_ = testing::SingleNode::open(disk_, {}).value();
  Integrity& integrity_ = member_->node().integrity();
};

TEST_F(ReceivedSnapshotsTest, RefusesAllWhileTheMemberIsFenced) {
  integrity_.report(
      {.kind = Fault::Kind::kDifferentState, .finder = Finder::kDigest, .detail = {}});
  EXPECT_FALSE(member_->node().begin_receiving({{}, LogIndex(9), Term(9)}, ForSnapshot{Term(9)}));
}

TEST_F(ReceivedSnapshotsTest, FencesTheMemberForAnotherHistory) {
  EXPECT_TRUE(receive_from_leader_that_wrote("shared"));
  EXPECT_FALSE(integrity_.is_fenced());
  EXPECT_FALSE(receive_from_leader_that_wrote("other"));
  EXPECT_TRUE(integrity_.is_fenced());
}

TEST_F(ReceivedSnapshotsTest, TakesAnotherHistoryIfRepairsAreOff) {
  integrity_.never_fence();
  EXPECT_TRUE(receive_from_leader_that_wrote("other"));
  EXPECT_FALSE(integrity_.fault());
}

}  // namespace
}  // namespace etcd::node
