// The repetition of lost proposals, and the callers that an outage sends away, through a Replica.
#include "node/replica/sent_proposals.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "apply/request.h"
#include "node/testing/replica_member.h"

namespace etcd::node {
namespace {

// Member 1 follows member 2 in term 2.
class SentProposalsTest : public ::testing::Test {
 protected:
  SentProposalsTest() { append(2, 2, {0}); }

  static base::SharedBytes entry_of(std::uint64_t id) {
    return base::SharedBytes(id == 0 ? "" : apply::encode_internal(id, RequestKind::kPut, ""));
  }

  void propose(std::uint64_t id, Requester requester = Requester::kMovingClient) {
    std::vector<Waiters::Waiter> callers;
    callers.push_back({.id = id,
                       .deadline_ns = testing::Member::kNever,
                       .done = [](const Result<base::Rope>&) {},
                       .requester = requester,
                       .is_canceled = id == 1 ? &is_first_canceled_ : nullptr});
    member_.waiters.add(callers);
    ProposedBatch batch;
    batch.entries.push_back({entry_of(id), id, testing::Member::kNever, requester});
    member_.inboxes.replica.push(std::move(batch));
    member_.replica.step(now_ns_);
  }

  // The leader commits entries with these ids; 0 is an empty entry.
  void append(std::uint64_t leader, std::uint64_t term, const std::vector<std::uint64_t>& ids) {
    const raft::RaftStatus raft = member_.replica.raft_status();
    std::vector<raft::Entry> entries;
    LogIndex index = raft.last;
    for (const std::uint64_t id : ids)
      entries.push_back({Term(term), index = index.next(), raft::EntryType::kNormal, entry_of(id)});
    member_.receive(leader, term,
                    raft::AppendRequest{raft.last, raft.last_term, index, raft::Entries(entries)});
    member_.step_durably();
    member_.step_durably();
  }

  // Returns the proposals that have left since the last call, each as "id@bound term".
  std::string take_sent() {
    std::string text;
    for (const raft::Proposal& proposal : std::exchange(member_.transport.proposals, {})) {
      for (const raft::ProposedEntry& entry : proposal.entries) {
        text += std::to_string(apply::request_id({{}, {}, entry.type, entry.data})) + "@" +
                std::to_string(proposal.bound_term.value) + " ";
      }
    }
    return text;
  }

  void hear_nothing_for(std::chrono::nanoseconds time) {
    for (const std::int64_t end_ns = now_ns_ + time.count(); now_ns_ < end_ns;)
      member_.replica.step(now_ns_ += member_.options.tick_ns);
  }

  testing::Member member_;
  std::atomic<bool> is_first_canceled_ = false;
  std::int64_t now_ns_ = 1;
};

TEST_F(SentProposalsTest, RepeatsTheLostOnesInOrderAndBeforeNewerOnes) {
  for (const std::uint64_t id : {1, 2, 3}) propose(id);
  EXPECT_EQ(take_sent(), "1@2 2@2 3@2 ");
  append(2, 2, {2});
  append(3, 3, {});
  propose(4);
  EXPECT_EQ(take_sent(), "") << "the new leader may still commit the first attempts";
  append(3, 3, {0});
  EXPECT_EQ(take_sent(), "1@3 3@3 4@3 ");
}

TEST_F(SentProposalsTest, RepeatsNeitherACanceledCallNorTheMembersOwnProposal) {
  propose(1);
  propose(2, Requester::kMember);
  propose(3, Requester::kWaitingClient);
  EXPECT_EQ(take_sent(), "1@2 2@0 3@2 ");
  is_first_canceled_ = true;
  append(3, 3, {0});
  EXPECT_EQ(take_sent(), "3@3 ");
}

TEST_F(SentProposalsTest, RepeatsNothingThatWentToAnotherProgram) {
  member_.transport.takes_bound_proposals = false;
  propose(1);
  EXPECT_EQ(take_sent(), "1@0 ");
  member_.transport.takes_bound_proposals = true;
  append(3, 3, {0});
  EXPECT_EQ(take_sent(), "");
}

TEST_F(SentProposalsTest, RepeatsNothingThatASnapshotMayHold) {
  propose(1);
  (void)take_sent();
  raft::Snapshot snapshot;
  snapshot.metadata = {member_.replica.raft_status().conf_state, LogIndex(20), Term(2)};
  member_.receive(2, 2, raft::InstallSnapshot{snapshot});
  member_.step_durably();
  append(3, 3, {0});
  propose(2);
  EXPECT_EQ(take_sent(), "2@3 ");
}

TEST_F(SentProposalsTest, TakesBackOnlyTheLatestAttempt) {
  propose(1);
  const raft::Proposal first = member_.transport.proposals.at(0);
  append(3, 3, {0});
  const raft::Proposal second = member_.transport.proposals.at(1);
  (void)take_sent();
  member_.receive(1, 0, first);
  member_.step_durably();
  EXPECT_EQ(take_sent(), "");
  member_.receive(1, 0, second);
  member_.step_durably();
  EXPECT_EQ(take_sent(), "1@3 ");
}

TEST_F(SentProposalsTest, ForwardsNoWriteOfAClientWhileItTakesNoEntries) {
  member_.board.disk.is_exhausted = member_.board.disk.others_have_space = true;
  propose(1);
  EXPECT_EQ(take_sent(), "");
  member_.board.disk.others_have_space = false;
  member_.step_durably();
  EXPECT_EQ(take_sent(), "1@2 ");
}

TEST_F(SentProposalsTest, SendsAwayOnlyMovingClientsWhoseProposalsHaveNotLeft) {
  propose(1);
  hear_nothing_for(std::chrono::milliseconds(1500));
  propose(2);
  propose(3, Requester::kWaitingClient);
  propose(4, Requester::kMember);
  EXPECT_EQ(take_sent(), "1@2 ");
  EXPECT_EQ(member_.outcome().rejected, 0U);
  EXPECT_EQ(member_.board.outage.load(), Outage::kNone);
  hear_nothing_for(std::chrono::seconds(1));
  EXPECT_EQ(member_.board.outage.load(), Outage::kNoLeader);
  EXPECT_EQ(member_.outcome().rejected, 1U);
}

}  // namespace
}  // namespace etcd::node
