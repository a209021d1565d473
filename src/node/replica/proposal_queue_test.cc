#include "node/replica/proposal_queue.h"

#include <gtest/gtest.h>

#include <map>

namespace etcd::node {
namespace {

struct ProposalQueueTest : ::testing::Test {
  using Ids = std::vector<std::uint64_t>;
  using Rejections = std::map<std::uint64_t, Errc>;
  static constexpr ProposalQueue::Time kDeadline{100};

  void add(std::uint64_t id, Requester requester = Requester::kMovingClient, Term only_in = {}) {
    callers[id] = requester;
    const base::SharedBytes entry(std::string(10, 'x'));
    queue.add(ProposedBatch{{{entry, id, kDeadline.count(), requester}}, only_in});
  }
  ProposalQueue::Ready take_ready() {
    return queue.take_ready({term, false, [this](std::size_t entry, std::size_t taken) {
                               return entry + taken > free_bytes;
                             }});
  }
  Ids take() {
    const ProposalQueue::Ready ready = take_ready();
    Ids ids;
    for (const auto* proposals : {&ready.own, &ready.of_clients}) {
      for (const Proposed& proposal : *proposals) ids.push_back(proposal.id);
    }
    return ids;
  }
  void feed(ProposalQueue::Binding binding, const raft::Output& output = {}) {
    queue.make_input(take_ready().of_clients, term, binding);
    queue.see_output(output, term);
  }
  void commit_an_entry() {
    raft::Output output;
    output.committed = raft::Entries({raft::Entry{term, LogIndex(9), {}, {}}});
    queue.see_output(output, term);
  }

  Term term{1};
  std::size_t free_bytes = SIZE_MAX;
  std::map<std::uint64_t, Requester> callers;
  Rejections rejected;
  ProposalQueue queue{{
      .is_waiting = [this](std::uint64_t id) { return callers.contains(id); },
      .requester_of =
          [this](std::uint64_t id) {
            return callers.contains(id) ? std::optional(callers[id]) : std::nullopt;
          },
      .reject =
          [this](const Rejected& batch) {
            for (const std::uint64_t id : batch.ids) rejected[id] = batch.error.code;
          },
  }};
};

TEST_F(ProposalQueueTest, DropsALateProposalOnlyAfterItsCallerHasAnAnswer) {
  add(1);
  add(2);
  callers.erase(1);
  queue.drop_late(kDeadline);
  EXPECT_EQ(take(), Ids{2});
  EXPECT_EQ(take(), Ids{});
}

TEST_F(ProposalQueueTest, RepeatsOnlyBoundProposalsAndKeepsTheirOrder) {
  add(1);
  feed(ProposalQueue::Binding::kAnyTerm);
  add(2);
  add(3);
  feed(ProposalQueue::Binding::kThisTerm);
  callers.erase(3);
  term = Term(2);
  add(4);
  add(5, Requester::kMember);
  EXPECT_EQ(take(), Ids{5});
  commit_an_entry();
  EXPECT_EQ(take(), (Ids{2, 4}));
}

TEST_F(ProposalQueueTest, RejectsAndNeverRepeatsWhatRaftHasDropped) {
  raft::Output dropped;
  dropped.dropped = {raft::DropReason::kTooMuchUncommitted};
  add(1);
  feed(ProposalQueue::Binding::kThisTerm, dropped);
  EXPECT_EQ(rejected, (Rejections{{1, Errc::kTooManyRequests}}));
  term = Term(2);
  commit_an_entry();
  EXPECT_EQ(take(), Ids{});
}

TEST_F(ProposalQueueTest, SendsAwayOnlyMovingClientsWhoseProposalsHaveNotLeft) {
  add(1);
  feed(ProposalQueue::Binding::kThisTerm);
  add(2);
  add(3, Requester::kMember);
  add(4, Requester::kWaitingClient);
  queue.send_away(Outage::kNoLeader);
  EXPECT_EQ(rejected, (Rejections{{2, Errc::kCannotServe}}));
  EXPECT_EQ(take(), (Ids{3, 4}));
}

TEST_F(ProposalQueueTest, ReleasesALeadersProposalsOnlyInItsTermAndWithoutWaitingForSpace) {
  add(1, Requester::kMember, Term(1));
  add(2, Requester::kMember, Term(2));
  EXPECT_EQ(take(), Ids{});
  add(3);
  add(4);
  free_bytes = 15;
  queue.admit_as_leader(Term(2));
  EXPECT_EQ(rejected, (Rejections{{1, Errc::kNotLeader}}));
  EXPECT_EQ(take(), (Ids{2, 3}));
  EXPECT_EQ(take(), Ids{4});
}

TEST_F(ProposalQueueTest, RefusesChangesOfVotersButNotOfLearners) {
  raft::ConfState conf;
  conf.voters = {MemberId(1), MemberId(2)};
  conf.learners = {MemberId(3)};
  queue.add(ProposedChange{{1, raft::ConfChangeType::kRemoveNode, MemberId(2), {}}});
  queue.add(ProposedChange{{2, raft::ConfChangeType::kAddNode, MemberId(3), {}}});
  queue.refuse_changes_of_voters(conf);
  EXPECT_EQ(rejected, (Rejections{{1, Errc::kTooManyRequests}}));
  EXPECT_EQ(queue.take_changes().size(), 1U);
}

TEST_F(ProposalQueueTest, BoundsForwardedProposalsInNumberAndTime) {
  const auto offered = [&] {
    std::size_t count = 0;
    queue.offer_forwarded([&](raft::Receive&) { return ++count == 1; });
    return count;
  };
  raft::Receive received;
  received.message.body = raft::Proposal();
  for (int i = 0; i < 5000; ++i) queue.add_forwarded(received, {});
  EXPECT_EQ(offered(), ProposalQueue::kMaxForwardedMessages);
  EXPECT_EQ(offered(), ProposalQueue::kMaxForwardedMessages - 1);
  queue.drop_late(ProposalQueue::kMaxForwardedWait);
  EXPECT_EQ(offered(), 0U);
}

}  // namespace
}  // namespace etcd::node
