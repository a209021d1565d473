// What a replica does while the members of the cluster change.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "node/replica/replica.h"
#include "node/testing/replica_member.h"
#include "raft/codec.h"
#include "raft/membership.h"

namespace etcd::node {
namespace {

using testing::Member;

raft::ApplyConfChange removal_of(std::uint64_t member) {
  return {{.changes = {{raft::ConfChangeType::kRemoveNode, MemberId(member)}}}};
}

TEST(Replica, SucceedsALeaderThatWasRemoved) {
  Member member({.tick_ns = 100});
  member.receive(2, 2, raft::Heartbeat{LogIndex(1), {}});
  member.replica.step(1);
  member.inboxes.replica.push(removal_of(2));
  member.receive(2, 2, raft::Heartbeat{LogIndex(1), {}});  // was on its way
  for (std::int64_t now_ns = 1; now_ns < 1000; now_ns += 100) member.replica.step(now_ns);
  EXPECT_TRUE(std::holds_alternative<raft::VoteRequest>(member.transport.last[3]))
      << "in less than an election timeout";
}

TEST(Replica, ForwardsNothingToALeaderThatWasRemoved) {
  Member member;
  member.receive(2, 2, raft::Heartbeat{LogIndex(1), {}});
  member.replica.step(1);
  member.inboxes.replica.push(removal_of(2));
  member.replica.step(1);
  member.propose(1, Member::kNever);
  member.replica.step(1);
  EXPECT_EQ(member.transport.proposed, 0U);
  member.receive(3, 3, raft::Heartbeat{LogIndex(1), {}});
  member.replica.step(1);
  EXPECT_EQ(member.transport.proposed, 1U) << "the next leader gets it";
}

// Its clients then ask another member, while the error for too many requests would have them wait.
TEST(Replica, RejectsProposalsForWantOfALeaderOnceItWasRemovedItself) {
  Member member;
  member.lead();
  member.inboxes.replica.push(removal_of(1));
  member.propose(1, Member::kNever);
  member.replica.step(1);
  std::vector<ApplyInput> to_apply;
  member.inboxes.apply.drain(to_apply);
  ASSERT_FALSE(to_apply.empty());
  const auto* rejected = std::get_if<Rejected>(&to_apply.back());
  ASSERT_NE(rejected, nullptr);
  EXPECT_EQ(rejected->error.code, Errc::kNoLeader);
}

raft::Proposal proposal_of(const raft::ConfChange& change) {
  std::string data;
  raft::encode(change, data);
  return {{{raft::EntryType::kConfChange, base::SharedBytes(std::move(data))}}};
}

TEST(Replica, ProposesAMembershipChangeAgainThatNoLeaderHasTaken) {
  Member member;
  member.wait_for({7});
  for (const std::uint64_t id : {7, 8}) {
    raft::ConfChange change;
    change.id = id;
    change.node_id = MemberId(4);
    member.receive(1, 0, proposal_of(change));
  }
  member.replica.step(1);
  member.receive(2, 2, raft::Heartbeat{LogIndex(1), {}});
  member.replica.step(1);
  EXPECT_EQ(member.transport.proposed, 1U) << "the caller of the other has gone";
}

raft::ConfChange change_of(std::uint64_t member, raft::ConfChangeType type) {
  raft::ConfChange change;
  change.id = 10 + member;
  change.type = type;
  change.node_id = MemberId(member);
  return change;
}

void ask_for(Member& member, const raft::ConfChange& change) {
  member.wait_for({change.id});
  member.inboxes.replica.push(ProposedChange{change, Member::kNever});
}

void forward_to(Member& leader, const raft::ConfChange& change) {
  leader.receive(3, 0, proposal_of(change));
}

// Raft drops a change that comes before the one ahead of it is applied.
TEST(Replica, CarriesOutMembershipChangesOneAfterTheOther) {
  Member leader;
  leader.lead();
  for (const std::uint64_t member : {1, 2})
    ask_for(leader, change_of(member, raft::ConfChangeType::kUpdateNode));
  forward_to(leader, change_of(3, raft::ConfChangeType::kUpdateNode));
  forward_to(leader, change_of(4, raft::ConfChangeType::kAddLearnerNode));
  leader.receive(3, 0, raft::Proposal{{{.data = base::SharedBytes(std::string("a put"))}}});
  leader.step_durably();
  EXPECT_EQ(leader.last(), 4U) << "the first change and the put";
  for (const std::uint64_t last : {5, 6, 7}) {
    leader.commit(leader.last());
    leader.step_durably();
    EXPECT_EQ(leader.last(), last);
  }
  EXPECT_FALSE(leader.log->has("ignoring conf change"));
}

// Each of the additions alone would leave a quorum, but not all of them.
TEST(Replica, RefusesAChangeOfVotersThatWasAllowedForOthers) {
  Member leader;
  leader.lead();
  const raft::ConfChange first = change_of(4, raft::ConfChangeType::kAddNode);
  ask_for(leader, first);
  ask_for(leader, change_of(5, raft::ConfChangeType::kAddNode));
  ask_for(leader, change_of(3, raft::ConfChangeType::kUpdateNode));
  leader.step_durably();
  forward_to(leader, change_of(6, raft::ConfChangeType::kAddNode));
  leader.replica.step(1);
  EXPECT_EQ(leader.last(), 3U);
  leader.inboxes.replica.push(raft::ApplyConfChange{raft::as_v2(first)});
  leader.replica.step(1);
  EXPECT_EQ(leader.outcome().rejected, 1U);
  leader.receive(3, leader.term(), raft::AppendAccepted{LogIndex(3)});
  leader.commit(3);
  leader.step_durably();
  EXPECT_EQ(leader.last(), 4U) << "the update alone";
}

}  // namespace
}  // namespace etcd::node
