// One of two voters as a quorum by itself. The member under test is 1, and its partner is 2.
#include <gtest/gtest.h>

#include "raft/raft.h"
#include "raft/testing/fixture.h"

namespace etcd::raft {
namespace hold_test {

using Type = ConfChangeType;

ConfChange change_of(Type type, std::uint64_t member) {
  return {.type = type, .node_id = MemberId(member), .context = {}};
}

class Holder : public ::testing::Test {
 protected:
  static Raft start(std::vector<std::uint64_t> ids = {1, 2}) {
    return testing::make({.id = MemberId(1)}, testing::fresh(testing::voters(std::move(ids))));
  }

  // Feeds the input, and syncs all that follows from it.
  void run(Input input) {
    for (Output out = raft_.step(std::move(input));;) {
      reads_.insert(reads_.end(), out.reads.begin(), out.reads.end());
      if (!out.persist) return;
      if (!out.persist->append.empty()) last_type_ = out.persist->append.back().type;
      out = raft_.step(Persisted{out.persist->number});
    }
  }
  void hear(MessageBody body) {
    run(Receive{{MemberId(2), MemberId(1), Term(2), std::move(body)}});
  }
  void pass_three_election_timeouts() {
    for (int tick = 0; tick < 30; ++tick) run(Tick{});
  }
  // Applies the newest committed entry as this change.
  void apply(const ConfChange& change) {
    run(ApplyConfChange{{.changes = {{change.type, change.node_id}}}});
    run(Applied{raft_.committed()});
  }
  void commit_and_apply(const ConfChange& change) {
    run(ProposeConfChange{change});
    ASSERT_EQ(raft_.committed(), raft_.last_index());
    apply(change);
  }

  // After either of these, the member leads in term 2 and has applied its first entry, at index 2.
  void lead_alone() {
    raft_ = start();
    run(Hold{.holds = true});
    ASSERT_EQ(raft_.committed(), LogIndex(2));
    run(Applied{LogIndex(2)});
  }
  void lead_with_partner() {
    raft_ = start();
    run(Campaign{});
    hear(VoteResponse{VoteKind::kPreVote, true});
    hear(VoteResponse{VoteKind::kVote, true});
    hear(AppendAccepted{LogIndex(2)});
    ASSERT_EQ(raft_.committed(), LogIndex(2));
    run(Applied{LogIndex(2)});
  }

  const std::vector<ConfChange> changes_for_both_ = {change_of(Type::kAddNode, 3),
                                                     change_of(Type::kRemoveNode, 1),
                                                     change_of(Type::kAddLearnerNode, 2)};
  const std::vector<ConfChange> changes_for_one_ = {change_of(Type::kRemoveNode, 2),
                                                    change_of(Type::kAddLearnerNode, 3),
                                                    change_of(Type::kUpdateNode, 2)};
  Raft raft_ = start();
  std::vector<ReadState> reads_;
  EntryType last_type_ = EntryType::kNormal;  // The type of the newest entry.
};

TEST_F(Holder, ElectsItselfAtOnceInANewTerm) {
  pass_three_election_timeouts();
  EXPECT_NE(raft_.role(), Role::kLeader);
  run(Hold{.holds = true});
  EXPECT_EQ(raft_.role(), Role::kLeader);
  EXPECT_EQ(raft_.term(), Term(2));
  EXPECT_TRUE(raft_.status().is_alone);
  EXPECT_EQ(raft_.status().conf_state, testing::voters({1, 2}));
}

TEST_F(Holder, CommitsOnlySyncedEntries) {
  lead_alone();
  const Output first = raft_.step(testing::propose("a"));
  const Output second = raft_.step(testing::propose("b"));
  ASSERT_TRUE(first.persist && second.persist);
  EXPECT_EQ(raft_.committed(), LogIndex(2));
  raft_.step(Persisted{first.persist->number});
  EXPECT_EQ(raft_.committed(), LogIndex(3));
  raft_.step(Persisted{second.persist->number});
  EXPECT_EQ(raft_.committed(), LogIndex(4));
}

TEST_F(Holder, AnswersReadsOnlyAfterACommitInItsTerm) {
  Output out = raft_.step(Hold{.holds = true});
  while (out.persist && raft_.role() != Role::kLeader)
    out = raft_.step(Persisted{out.persist->number});
  ASSERT_TRUE(out.persist);
  EXPECT_TRUE(raft_.step(ReadIndex{testing::bytes("early")}).reads.empty());
  run(Persisted{out.persist->number});
  run(ReadIndex{testing::bytes("late")});
  EXPECT_EQ(reads_, (std::vector<ReadState>{{LogIndex(2), testing::bytes("early")},
                                            {LogIndex(2), testing::bytes("late")}}));
}

TEST_F(Holder, FinishesTheWritesAndReadsThatWaitedForThePartner) {
  lead_with_partner();
  run(testing::propose("a"));
  run(ReadIndex{testing::bytes("read")});
  EXPECT_EQ(raft_.committed(), LogIndex(2));
  EXPECT_TRUE(reads_.empty());
  run(Hold{.holds = true});
  EXPECT_EQ(raft_.committed(), LogIndex(3));
  EXPECT_EQ(reads_.size(), 1u);
  EXPECT_EQ(raft_.term(), Term(2));
}

TEST_F(Holder, PassesTheCheckOfTheQuorumUntilItStopsHolding) {
  lead_alone();
  pass_three_election_timeouts();
  EXPECT_EQ(raft_.role(), Role::kLeader);
  EXPECT_EQ(raft_.term(), Term(2));
  run(Hold{.holds = false});
  run(testing::propose("a"));
  run(ReadIndex{testing::bytes("read")});
  pass_three_election_timeouts();
  EXPECT_NE(raft_.role(), Role::kLeader);
  EXPECT_EQ(raft_.committed(), LogIndex(2));
  EXPECT_TRUE(reads_.empty());
}

TEST_F(Holder, IgnoresATransferOfTheLead) {
  lead_alone();
  run(TransferLeadership{MemberId(2)});
  EXPECT_EQ(raft_.status().transferee, MemberId(0));
}

TEST_F(Holder, IsSuspendedByAPendingChangeThatNeedsBothVoters) {
  const auto commits_alone = [&](const ConfChange& pending) {
    lead_with_partner();
    run(ProposeConfChange{pending});
    EXPECT_EQ(last_type_, EntryType::kConfChange);
    run(Hold{.holds = true});
    EXPECT_EQ(raft_.is_alone(), raft_.committed() == LogIndex(3));
    return raft_.is_alone();
  };
  for (const ConfChange& one : changes_for_both_) EXPECT_FALSE(commits_alone(one));
  for (const ConfChange& one : changes_for_one_) EXPECT_TRUE(commits_alone(one));
}

TEST_F(Holder, ResumesIfTheStateMachineRefusesThePendingChange) {
  lead_with_partner();
  run(ProposeConfChange{change_of(Type::kAddNode, 3)});
  hear(AppendAccepted{LogIndex(3)});
  run(testing::propose("a"));
  run(Hold{.holds = true});
  ASSERT_EQ(raft_.committed(), LogIndex(3));
  apply(change_of(Type::kAddNode, 0));
  EXPECT_EQ(raft_.committed(), LogIndex(4));
}

TEST_F(Holder, RefusesAChangeThatNeedsBothVoters) {
  const auto refuses = [&](const ConfChange& change) {
    lead_alone();
    const bool is_announced = raft_.needs_other_voter(change);
    run(ProposeConfChange{change});
    EXPECT_EQ(last_type_, is_announced ? EntryType::kNormal : EntryType::kConfChange);
    EXPECT_EQ(raft_.committed(), LogIndex(3));
    return is_announced;
  };
  for (const ConfChange& one : changes_for_both_) EXPECT_TRUE(refuses(one));
  for (const ConfChange& one : changes_for_one_) EXPECT_FALSE(refuses(one));
}

TEST_F(Holder, KeepsHoldingAfterAddingALearner) {
  lead_alone();
  commit_and_apply(change_of(Type::kAddLearnerNode, 3));
  EXPECT_TRUE(raft_.is_alone());
  EXPECT_EQ(raft_.status().voters_version, 0u);
}

TEST_F(Holder, StopsHoldingWhenTheVotersChangeAndIgnoresAStaleHold) {
  lead_alone();
  commit_and_apply(change_of(Type::kRemoveNode, 2));
  commit_and_apply(change_of(Type::kAddNode, 3));
  ASSERT_EQ(raft_.status().conf_state, testing::voters({1, 3}));
  EXPECT_FALSE(raft_.is_alone());
  run(Hold{.holds = true, .voters_version = 1});
  EXPECT_FALSE(raft_.is_alone());
  run(Hold{.holds = true, .voters_version = 2});
  EXPECT_TRUE(raft_.is_alone());
}

TEST_F(Holder, FollowsALiveLeaderAndStopsHoldingAtItsSnapshot) {
  hear(Heartbeat{});
  run(Hold{.holds = true});
  EXPECT_TRUE(raft_.is_alone());
  EXPECT_EQ(raft_.leader(), MemberId(2));
  hear(InstallSnapshot{{{}, {testing::voters({1, 2}), LogIndex(10), Term(2)}}});
  EXPECT_FALSE(raft_.is_alone());
  EXPECT_EQ(raft_.status().voters_version, 1u);
}

TEST_F(Holder, HasNoEffectAmongThreeVoters) {
  raft_ = start({1, 2, 3});
  run(Hold{.holds = true});
  pass_three_election_timeouts();
  EXPECT_FALSE(raft_.is_alone());
  EXPECT_EQ(raft_.term(), Term(1));
}

}  // namespace hold_test
}  // namespace etcd::raft
