#include "node/replica/read_replicas.h"

#include <gtest/gtest.h>

namespace etcd::node {
namespace read_replicas_test {

using namespace std::chrono_literals;

constexpr MemberId kPlainLearner(2);
constexpr MemberId kReplica(3);

// All members but one have --replica.
class FlaggedLinks : public Transport {
 public:
  void send(std::vector<raft::Message>) override {}
  void send_snapshot(OutgoingSnapshot) override {}
  void members_changed(std::shared_ptr<const cluster::View>) override {}
  Link link(MemberId member) const override { return {.is_replica = member != kPlainLearner}; }
};

// Member 1 votes, and 2 to 4 are learners. The leader's log begins after index 10.
class ReadReplicasTest : public ::testing::Test {
 protected:
  ReadReplicasTest() {
    raft_.role = raft::Role::kLeader;
    raft_.compacted = LogIndex(10);
    for (const std::uint64_t id : {1U, 2U, 3U, 4U}) {
      raft::ProgressStatus& progress = raft_.progress.emplace_back();
      progress.id = MemberId(id);
      progress.match = LogIndex(10 * id);
      progress.learner = id > 1;
    }
  }

  std::uint64_t compaction_limit() {
    replicas_.observe(raft_, links_);
    return replicas_.limit_compaction(LogIndex(100)).value;
  }
  // Ends a snapshot, and returns the seconds until the next one may begin.
  int pause_after_snapshot(MemberId to) {
    replicas_.observe(raft_, links_);
    replicas_.on_snapshot_end(to, now_);
    int seconds = 0;
    for (; !replicas_.may_send_snapshot(to, now_) && seconds < 1000; ++seconds) now_ += 1s;
    return seconds;
  }

  raft::RaftStatus raft_;
  FlaggedLinks links_;
  ReadReplicas replicas_;
  std::chrono::nanoseconds now_ = 1h;
};

TEST_F(ReadReplicasTest, KeepsTheEntriesThatTheSlowestReplicaLacks) {
  EXPECT_EQ(compaction_limit(), 30u);
  EXPECT_EQ(replicas_.limit_compaction(LogIndex(25)), LogIndex(25));
  raft_.progress[2].match = LogIndex(90);
  EXPECT_EQ(compaction_limit(), 40u);
  raft_.role = raft::Role::kFollower;
  EXPECT_EQ(compaction_limit(), 100u);
}

TEST_F(ReadReplicasTest, KeepsNothingForAReplicaThatNeedsASnapshot) {
  raft_.progress[2].match = LogIndex(10);
  EXPECT_EQ(compaction_limit(), 10u);
  raft_.progress[2].match = LogIndex(9);
  EXPECT_EQ(compaction_limit(), 40u);
}

TEST_F(ReadReplicasTest, KeepsAllEntriesUntilAReplicaHasAnswered) {
  raft_.progress[2].match = LogIndex(0);
  EXPECT_EQ(compaction_limit(), 0u);
}

TEST_F(ReadReplicasTest, DoublesThePauseBetweenSnapshotsUpToItsBoundAndForgetsOldOnes) {
  for (const int seconds : {0, 10, 20, 40, 80, 160, 320, 320})
    EXPECT_EQ(pause_after_snapshot(kReplica), seconds);
  EXPECT_EQ(pause_after_snapshot(MemberId(4)), 0);
  now_ += 2 * ReadReplicas::kMaxPause;
  EXPECT_EQ(pause_after_snapshot(kReplica), 0);
}

TEST_F(ReadReplicasTest, DoesNotPauseForAPlainLearnerOrAPromotedReplica) {
  pause_after_snapshot(kReplica);
  raft_.progress[2].learner = false;
  for (const MemberId to : {kReplica, kReplica, kPlainLearner, kPlainLearner})
    EXPECT_EQ(pause_after_snapshot(to), 0);
}

}  // namespace read_replicas_test
}  // namespace etcd::node
