#include "node/snapshots/received_snapshots.h"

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
    TRY_ASSIGN(const auto receiver, member_->node().begin_receiving(
                                        {{}, status.applied, status.term}, ForSnapshot{Term(9)}));
    TRY(receiver->write(disk.contents("/one.etcd/member/snap/db")));
    return receiver->finish();
  }

  Integrity& integrity() { return member_->node().integrity(); }

  base::CrashFs disk_;
  std::unique_ptr<testing::SingleNode> member_ = testing::SingleNode::open(disk_, {}).value();
};

TEST_F(ReceivedSnapshotsTest, RefusesAllWhileTheMemberIsFenced) {
  integrity().report(
      {.kind = Fault::Kind::kDifferentState, .finder = Finder::kDigest, .detail = {}});
  EXPECT_FALSE(member_->node().begin_receiving({{}, LogIndex(9), Term(9)}, ForSnapshot{Term(9)}));
}

TEST_F(ReceivedSnapshotsTest, FencesTheMemberForAnotherHistory) {
  EXPECT_TRUE(receive_from_leader_that_wrote("shared"));
  EXPECT_FALSE(integrity().is_fenced());
  EXPECT_FALSE(receive_from_leader_that_wrote("other"));
  EXPECT_TRUE(integrity().is_fenced());
}

TEST_F(ReceivedSnapshotsTest, TakesAnotherHistoryIfRepairsAreOff) {
  integrity().never_fence();
  EXPECT_TRUE(receive_from_leader_that_wrote("other"));
  EXPECT_FALSE(integrity().fault());
}

TEST_F(ReceivedSnapshotsTest, GivesTheReserveToTheNextAttemptWhicheverStepLacksSpace) {
  using base::FileCall;
  const std::string reserve = "/one.etcd/member/snap/tmp.reserve";
  for (const FileCall failing :
       {FileCall::kCreate, FileCall::kWrite, FileCall::kSync, FileCall::kRename}) {
    SCOPED_TRACE(static_cast<int>(failing));
    member_.reset();
    Reserve(disk_, reserve).grow_to(1 << 20);
    member_ = testing::SingleNode::open(disk_, {}).value();
    ASSERT_TRUE(member_->wait_ready());
    ASSERT_EQ(disk_.file_size(reserve), 1U << 20);
    disk_.set_fault_rule([&](const base::FileOperation& operation) -> std::optional<base::Fault> {
      if (operation.call != failing || operation.path == reserve) return std::nullopt;
      return base::Fault{.code = Errc::kNoSpace};
    });
    EXPECT_TRUE(lacks_space(receive_from_leader_that_wrote("shared")));
    disk_.set_fault_rule({});
    EXPECT_EQ(disk_.file_size(reserve), 0U);
  }
}

}  // namespace
}  // namespace etcd::node
