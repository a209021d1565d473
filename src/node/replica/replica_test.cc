#include "node/replica/replica.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "apply/request.h"
#include "node/replica/leader_line.h"
#include "node/testing/replica_member.h"
#include "raft/codec.h"

namespace etcd::node {
namespace {

using testing::Member;

TEST(LeaderLine, HasEtcdsWords) {
  const MemberId a(0xa), b(0xb), c(0xc), none;
  EXPECT_EQ(leader_line({a, none, b, Term(2)}), "raft.node: a elected leader b at term 2");
  EXPECT_EQ(leader_line({a, b, c, Term(3)}), "raft.node: a changed leader from b to c at term 3");
  EXPECT_EQ(leader_line({a, c, none, Term(4)}), "raft.node: a lost leader c at term 4");
}

TEST(Replica, KeepsTheRhythmAfterALateTickAndSkipsMissedOnes) {
  Member member({.tick_ns = 100});
  EXPECT_EQ(member.replica.step(1), 101);
  EXPECT_EQ(member.replica.step(131), 201);
  EXPECT_EQ(member.replica.step(299), 301);
  EXPECT_EQ(member.replica.step(950), 1050);
}

TEST(Replica, CountsLateHeartbeats) {
  Member leader({.tick_ns = 100});
  leader.lead();  // at 1
  for (const std::int64_t now_ns : {101, 201, 301}) leader.replica.step(now_ns);
  EXPECT_EQ(leader.board.late_heartbeats.load(), 0U);
  leader.replica.step(502);
  EXPECT_EQ(leader.board.late_heartbeats.load(), 2U) << "one to each of the others";
  leader.receive(2, 3, raft::Heartbeat{});  // another leads
  leader.replica.step(503);
  EXPECT_EQ(leader.board.late_heartbeats.load(), 2U);
}

TEST(Replica, EndsTheProcessBeforeItSendsAnythingOnceItsLogIsLost) {
  Member member;
  member.receive(2, 2, raft::Heartbeat{LogIndex(50), {}});
  EXPECT_THROW(member.replica.step(1), testing::ProcessEnded);
  EXPECT_TRUE(member.log->has("tocommit(50) is out of range [lastIndex(1)]. Was the raft log "
                              "corrupted, truncated, or lost?"));
  EXPECT_EQ(member.outcome().writes, 0U);
  EXPECT_EQ(member.transport.sent, 0U);
}

TEST(Replica, AnswersAHeartbeatThatFitsTheLog) {
  Member member;
  member.receive(2, 2, raft::Heartbeat{LogIndex(1), {}});
  member.replica.step(1);
  EXPECT_EQ(member.outcome().writes, 1U);
}

// --force-new-cluster drops the entries after the recorded commit index.
TEST(Replica, WakesTheDiskForACommitIndexAlone) {
  Member member({.tick_ns = 100});
  const std::vector<raft::Entry> entries = {{Term(2), LogIndex(2), raft::EntryType::kNormal, {}}};
  member.receive(2, 2,
                 raft::AppendRequest{LogIndex(1), Term(1), LogIndex(1), raft::Entries(entries)});
  member.replica.step(1);
  EXPECT_EQ(member.outcome().writes, 1U);
  (void)member.disk_wakeup.consume();
  member.receive(2, 2, raft::AppendRequest{LogIndex(2), Term(2), LogIndex(2), {}});
  member.replica.step(2);
  EXPECT_TRUE(member.disk_wakeup.consume());
  EXPECT_EQ(member.outcome().writes, 2U);
}

TEST(Replica, WakesTheDiskForTheCommitIndexOfAMembershipChange) {
  Member member;
  std::string change;
  raft::encode(raft::ConfChange{0, raft::ConfChangeType::kRemoveNode, MemberId(3), {}}, change);
  const std::vector<raft::Entry> entries = {
      {Term(2), LogIndex(2), raft::EntryType::kConfChange, base::SharedBytes(std::move(change))}};
  member.receive(2, 2,
                 raft::AppendRequest{LogIndex(1), Term(1), LogIndex(1), raft::Entries(entries)});
  member.step_durably();
  (void)member.disk_wakeup.consume();
  member.receive(2, 2, raft::AppendRequest{LogIndex(2), Term(2), LogIndex(2), {}});
  member.replica.step(1);
  EXPECT_TRUE(member.disk_wakeup.consume());
}

// Makes the member a leader whose log begins with a snapshot. It sends the snapshot to member 3,
// whose log is empty.
void send_snapshot(Member& leader) {
  leader.lead();
  leader.take_snapshot(2);
  leader.receive(3, 2, raft::AppendRejected{LogIndex(1), LogIndex(0), Term(0)});
  leader.replica.step(1);
  ASSERT_EQ(leader.outcome().snapshots, 1U);
}

// If the log forgot the entries that are written while a snapshot is on its way, the member would
// need another snapshot at once, and so on without end.
TEST(Replica, KeepsTheEntriesBehindASnapshotThatIsSent) {
  Member member;
  ASSERT_NO_FATAL_FAILURE(send_snapshot(member));

  for (std::uint64_t id = 1; id <= 10; ++id) member.propose(id, 1000);
  member.step_durably();
  member.commit(12);
  member.take_snapshot(12);
  member.inboxes.replica.push(ReportSnapshot{MemberId(3), Term(2), true});
  member.replica.step(1);
  member.receive(3, 2, raft::AppendAccepted{LogIndex(2)});
  member.replica.step(1);

  EXPECT_EQ(member.outcome().snapshots, 1U);
  const auto* append = std::get_if<raft::AppendRequest>(&member.transport.last[3]);
  ASSERT_NE(append, nullptr);
  EXPECT_EQ(append->prev_index, LogIndex(2));
  EXPECT_EQ(append->entries.size(), 10U);
  EXPECT_EQ(member.replica.raft_status().compacted, LogIndex(2));

  member.receive(3, 2, raft::AppendAccepted{LogIndex(12)});
  member.replica.step(200'000'000);
  member.replica.step(400'000'000);
  EXPECT_EQ(member.replica.raft_status().compacted, LogIndex(12)) << "it is not held for longer than it is needed";
}

TEST(Replica, KeepsNoMoreEntriesBehindASnapshotThanTheBudgetAllows) {
  Member member;
  member.board.memory->set_ceiling(base::MemoryKind::kRaftLog, 3500);
  ASSERT_NO_FATAL_FAILURE(send_snapshot(member));
  for (std::uint64_t id = 1; id <= 10; ++id)
    member.propose(id, 1000, base::SharedBytes(std::string(1000, 'x')));
  member.step_durably();
  member.commit(12);
  member.take_snapshot(6);
  EXPECT_EQ(member.replica.raft_status().compacted, LogIndex(6)) << "later ones are not applied";
  member.take_snapshot(12);
  EXPECT_EQ(member.replica.raft_status().compacted, LogIndex(9));
  EXPECT_EQ(member.board.memory->used(base::MemoryKind::kRaftLog), 3 * 1024);
}

TEST(Replica, IgnoresTheEndOfASnapshotOfAnEarlierTerm) {
  Member member;
  ASSERT_NO_FATAL_FAILURE(send_snapshot(member));
  member.receive(2, 3, raft::Heartbeat{});
  member.step_durably();
  member.lead();
  member.receive(3, 4, raft::AppendRejected{LogIndex(2), LogIndex(0), Term(0)});
  member.replica.step(1);
  ASSERT_EQ(member.outcome().snapshots, 2U);

  member.inboxes.replica.push(ReportSnapshot{MemberId(3), Term(2), true});
  member.receive(3, 4, raft::HeartbeatResponse{});
  member.receive(3, 4, raft::AppendRejected{LogIndex(2), LogIndex(0), Term(0)});
  member.replica.step(1);
  EXPECT_EQ(member.outcome().snapshots, 2U);
}

TEST(Replica, TakesNoEntriesWhileTheDbIsFarBehind) {
  constexpr std::int64_t kMostTail = 100;
  constexpr auto kBehindASnapshot = static_cast<std::int64_t>(CatchUps::kLeastHeldBytes);
  Member member;
  member.board.memory->set_ceiling(base::MemoryKind::kTail, kMostTail);
  std::uint64_t last = 1;
  const auto takes_entry = [&] {
    const std::vector<raft::Entry> next = {{Term(2), LogIndex(last + 1), raft::EntryType::kNormal, base::SharedBytes(std::string("x"))}};
    member.receive(2, 2, raft::AppendRequest{LogIndex(last), Term(last == 1 ? 1 : 2), LogIndex(last), raft::Entries(next)});
    member.step_durably();
    const bool taken = member.replica.raft_status().last == LogIndex(last + 1);
    last += taken ? 1 : 0;
    return taken;
  };
  member.board.tail_bytes = kMostTail;
  EXPECT_TRUE(takes_entry());
  member.board.tail_bytes = kMostTail + 1;
  EXPECT_FALSE(takes_entry());

  // Many entries arrive while a snapshot is installed, and are applied at once after it.
  member.board.tail_bytes = 0;
  member.board.snapshots_installing = 1;
  EXPECT_TRUE(takes_entry());
  member.board.snapshots_installing = 0;
  EXPECT_TRUE(takes_entry());
  member.inboxes.replica.push(raft::Applied{LogIndex(last - 1)});
  member.board.tail_bytes = kMostTail + kBehindASnapshot;
  EXPECT_TRUE(takes_entry());
  member.board.tail_bytes = kMostTail + kBehindASnapshot + 1;
  EXPECT_FALSE(takes_entry());
  member.board.tail_bytes = kMostTail;
  EXPECT_TRUE(takes_entry());
  member.board.tail_bytes = kMostTail + 1;
  EXPECT_FALSE(takes_entry()) << "all that came behind the snapshot is in the db";
}

// The followers' dbs may be faster: they forward all that their clients write.
TEST(Replica, HoldsForwardedProposalsWhileTheLeadersDbIsFarBehind) {
  constexpr std::int64_t kMostTail = 100;
  Member leader;
  leader.board.memory->set_ceiling(base::MemoryKind::kTail, kMostTail);
  leader.lead();
  leader.board.tail_bytes = kMostTail + 1;
  leader.receive(3, 0, raft::Proposal{{{.data = base::SharedBytes(std::string("passed on"))}}});
  leader.replica.step(1);
  EXPECT_EQ(leader.last(), 2U);
  leader.board.tail_bytes = kMostTail;
  leader.replica.step(2);
  EXPECT_EQ(leader.last(), 3U);
}

TEST(Replica, DropsEachForwardedProposalInItsOwnTime) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  constexpr std::int64_t kMostTail = 100;
  Member leader({.standstill_ns = 10 * kSecond});
  leader.board.memory->set_ceiling(base::MemoryKind::kTail, kMostTail);
  leader.lead();
  leader.board.tail_bytes = kMostTail + 1;
  for (const std::int64_t now_ns : {kSecond, 3 * kSecond}) {
    leader.receive(3, 0, raft::Proposal{{{.data = base::SharedBytes(std::string("passed on"))}}});
    leader.replica.step(now_ns);
  }
  leader.replica.step(4 * kSecond);
  leader.board.tail_bytes = kMostTail;
  leader.replica.step(4 * kSecond + 1);
  EXPECT_EQ(leader.last(), 3U) << "one of the two";
}

// If the transport dropped entries, it would report that, and they would be sent again.
TEST(Replica, SendsNoMoreAtOnceThanTheTransportTakes) {
  Member member;
  member.lead();
  const base::SharedBytes entry(std::string(1024 * 1024, 'x'));
  constexpr std::uint64_t kEntries = 2 * kHeldForOneMember / (1024 * 1024);
  for (std::uint64_t id = 1; id <= kEntries; ++id) {
    member.propose(id, 1000, entry);
    member.step_durably();
    member.commit(2 + id);
  }
  member.transport.entry_bytes.clear();
  member.receive(3, 2, raft::AppendAccepted{LogIndex(2)});
  member.replica.step(1);
  EXPECT_GT(member.transport.entry_bytes[3], kHeldForOneMember / 4);
  EXPECT_LT(member.transport.entry_bytes[3], kHeldForOneMember);
}

TEST(Replica, RefusesReadsAfterALongTimeWithoutALeader) {
  Member member({.leaderless_patience_ns = 1'000});
  Member::Read early, late;
  member.replica.step(1);
  member.read(early);
  member.replica.step(1'000);
  EXPECT_EQ(early.calls, 0);
  member.replica.step(1'001);
  ASSERT_EQ(early.calls, 1);
  EXPECT_EQ(early.outcome.error().code, Errc::kNoLeader);
  member.read(late);
  member.receive(2, 2, raft::Heartbeat{LogIndex(1), {}});
  member.replica.step(1'002);
  EXPECT_EQ(late.calls, 0);
  EXPECT_EQ(member.transport.questions.size(), 1U);
}

TEST(Replica, LogsThatReadsWaitForALeader) {
  Member member({.leaderless_patience_ns = 1'000'000'000});
  Member::Read read;
  std::int64_t now_ns = 1;
  const auto step_until = [&](std::int64_t end_ns) {
    for (; now_ns <= end_ns; now_ns += 100'000'000) member.replica.step(now_ns);
  };
  step_until(1);
  member.read(read);
  step_until(400'000'001);
  EXPECT_FALSE(member.log->has("ReadIndex"));
  step_until(900'000'001);
  EXPECT_TRUE(member.log->has("waiting for ReadIndex response took too long, retrying"));
  EXPECT_FALSE(member.log->has("timed out waiting for read index response"));
  step_until(1'000'000'001);
  EXPECT_TRUE(member.log->has("timed out waiting for read index response"));
  EXPECT_EQ(read.calls, 1);
}

TEST(Replica, LetsEachReadWaitALittleForALeader) {
  Member member({.leaderless_patience_ns = 1'000, .least_read_wait_ns = 100});
  Member::Read refused, answered;
  member.replica.step(1);
  member.read(refused);
  member.replica.step(5'000);
  member.replica.step(5'099);
  EXPECT_EQ(refused.calls, 0);
  member.read(answered);
  member.replica.step(5'100);
  EXPECT_EQ(refused.calls, 1);
  member.receive(2, 2, raft::Heartbeat{LogIndex(1), {}});
  member.replica.step(5'199);
  EXPECT_EQ(answered.calls, 0);
  EXPECT_EQ(member.transport.questions.size(), 1U);
}

TEST(Replica, RefusesAReadWhoseLeaderIsGone) {
  Member member;
  Member::Read read;
  member.receive(2, 2, raft::Heartbeat{LogIndex(1), {}});
  member.replica.step(1);
  member.read(read);
  std::int64_t now_ns = 2;
  for (int tick = 0; tick < 60 && read.calls == 0; ++tick) member.replica.step(now_ns += 100'000'000);
  ASSERT_EQ(read.calls, 1);
  EXPECT_EQ(read.outcome.error().code, Errc::kNoLeader);
}

TEST(Replica, AsksTheNextLeaderAtOnceForAWaitingRead) {
  Member member;
  Member::Read read;
  member.receive(2, 2, raft::Heartbeat{LogIndex(1), {}});
  member.replica.step(1);
  member.read(read);
  member.replica.step(2);
  ASSERT_EQ(member.transport.questions.size(), 1U);
  member.receive(3, 3, raft::Heartbeat{LogIndex(1), {}});
  member.replica.step(3);
  ASSERT_EQ(member.transport.questions.size(), 2U);
  EXPECT_EQ(member.transport.questions.back().first, MemberId(3));
  EXPECT_NE(member.transport.questions.back().second, member.transport.questions.front().second);
  EXPECT_EQ(read.calls, 0);
}

TEST(Replica, CampaignsSoonAfterTheProcessOfTheLeaderHasEnded) {
  Member member({.tick_ns = 100});
  member.receive(2, 2, raft::Heartbeat{LogIndex(1), {}});
  member.replica.step(1);
  member.inboxes.replica.push(ReportGone{MemberId(2)});
  for (std::int64_t now_ns = 2; now_ns < 501; now_ns += 100) member.replica.step(now_ns);
  EXPECT_TRUE(std::holds_alternative<raft::VoteRequest>(member.transport.last.at(3)));
}

TEST(Replica, AsksForLaterReadsOnceTheFirstQuestionIsAnswered) {
  Member member;
  Member::Read first, second;
  member.receive(2, 2, raft::Heartbeat{LogIndex(1), {}});
  member.replica.step(1);
  member.read(first);
  member.replica.step(2);
  member.read(second);
  member.replica.step(3);
  ASSERT_EQ(member.transport.questions.size(), 1U);
  member.receive(2, 2, raft::ReadIndexResponse{LogIndex(1), member.transport.questions.front().second});
  member.replica.step(4);
  EXPECT_EQ(first.calls, 1);
  EXPECT_EQ(member.transport.questions.size(), 2U) << "not with the next tick";
}

// Ticks until it campaigns.
int ticks_without_a_leader(Member& member) {
  const Replica::Options defaults;
  std::int64_t now_ns = 1;
  member.replica.step(now_ns);
  int ticks = 0;
  for (; member.transport.sent == 0 && ticks < 100; ++ticks) member.replica.step(now_ns += defaults.tick_ns);
  return ticks;
}

TEST(Replica, ShortensTheFirstWaitOnceTwoOthersAnswer) {
  Member alone({.skipped_ticks = 8});
  alone.answering = 1;
  const int whole = ticks_without_a_leader(alone);
  Member among_others({.skipped_ticks = 8});
  among_others.answering = 2;
  EXPECT_EQ(ticks_without_a_leader(among_others), whole - 8);
}

TEST(Replica, HoldsAProposalForALeaderUntilItsDeadline) {
  Member member;
  member.propose(1, 100);
  member.propose(2, 300);
  member.inboxes.replica.push(
      ProposedChange{raft::ConfChange{.id = 3, .node_id = MemberId(9), .context = {}}, 100});
  member.replica.step(1);
  EXPECT_EQ(member.transport.proposed, 0U);
  member.receive(2, 2, raft::Heartbeat{LogIndex(1), {}});
  member.replica.step(200);
  EXPECT_EQ(member.transport.proposed, 1U) << "whoever asked for the others was told that it took too long";
}

// Makes the member a leader that stands still for longer than an election takes. Meanwhile it gets
// a proposal of its own, and one that a follower forwards.
void stand_still(Member& leader) {
  leader.lead();
  leader.replica.step(101);
  leader.propose(1, Member::kNever);
  leader.receive(3, 0, raft::Proposal{{{.data = base::SharedBytes(std::string("passed on"))}}});
  leader.replica.step(2'000);
  EXPECT_EQ(leader.last(), 2U) << "nothing is taken before the others are heard";
  EXPECT_LT(leader.board.replica_ran_ns, 2'000) << "nor is a lease renewed";
}

TEST(Replica, ForwardsProposalsToTheNextLeaderAfterAStandstill) {
  Member member({.tick_ns = 100, .standstill_ns = 500});
  stand_still(member);
  member.receive(2, 3, raft::AppendAccepted{});  // member 2 does not lead
  member.replica.step(2'001);
  EXPECT_EQ(member.transport.proposed, 0U);
  member.receive(3, 3, raft::Heartbeat{});
  member.replica.step(2'002);
  EXPECT_EQ(member.transport.proposed, 0U) << "a snapshot may come first";
  member.answer_questions(3, 3);
  member.replica.step(2'003);
  EXPECT_EQ(member.transport.proposed, 2U);
  EXPECT_EQ(member.outcome().rejected, 0U);
}

TEST(Replica, TakesNoWritesWhileItLeadsAndHearsNoQuorum) {
  Member member({.tick_ns = 100, .standstill_ns = 500});
  member.lead();
  for (std::int64_t now_ns = 101; now_ns <= 601; now_ns += 100) member.replica.step(now_ns);
  member.propose(1, Member::kNever);
  member.replica.step(602);
  EXPECT_EQ(member.last(), 2U);
  member.receive(
      2, 2, raft::HeartbeatResponse{std::get<raft::Heartbeat>(member.transport.last[2]).context});
  member.replica.step(603);
  EXPECT_EQ(member.last(), 3U);
}

TEST(Replica, ForwardsNothingToASilentLeader) {
  Member member({.tick_ns = 100, .standstill_ns = 500});
  member.receive(2, 2, raft::Heartbeat{LogIndex(1), {}});
  for (std::int64_t now_ns = 1; now_ns <= 701; now_ns += 100) member.replica.step(now_ns);
  member.propose(1, Member::kNever);
  member.replica.step(702);
  EXPECT_EQ(member.transport.proposed, 0U);
  ASSERT_EQ(member.transport.questions.size(), 1U);
  member.receive(2, 2, raft::Heartbeat{LogIndex(1), {}});
  member.replica.step(703);
  ASSERT_EQ(member.transport.questions.size(), 2U) << "the first one is probably lost";
  member.answer_questions(2, 2);
  member.replica.step(704);
  EXPECT_EQ(member.transport.proposed, 1U);
}

TEST(Replica, CatchesUpAfterALongCutBeforeItProposes) {
  Member member({.tick_ns = 100'000, .standstill_ns = 500});
  member.replica.step(1);
  member.propose(1, Member::kNever);
  member.replica.step(600);
  member.receive(2, 2, raft::Heartbeat{LogIndex(1), {}});
  member.replica.step(601);
  EXPECT_EQ(member.transport.proposed, 0U);
  member.answer_questions(2, 2);
  member.replica.step(602);
  EXPECT_EQ(member.transport.proposed, 1U);
}

TEST(Replica, GoesOnAsTheLeaderAfterAStandstillOnceAQuorumHasConfirmedIt) {
  Member member({.tick_ns = 100, .standstill_ns = 500});
  stand_still(member);
  member.receive(2, 2, raft::HeartbeatResponse{});  // answers an earlier question
  member.replica.step(2'001);
  EXPECT_EQ(member.last(), 2U);
  member.receive(2, 2, raft::HeartbeatResponse{std::get<raft::Heartbeat>(member.transport.last[2]).context});
  member.replica.step(2'002);
  EXPECT_EQ(member.last(), 4U);
  EXPECT_EQ(member.board.replica_ran_ns, 2'002);
}

TEST(Replica, DropsProposalsWithoutAWaiterAfterAStandstill) {
  Member member({.tick_ns = 100, .standstill_ns = 500});
  member.lead();
  member.replica.step(101);
  member.wait_for({1, 3});
  member.propose(1, 300);
  member.propose(2, 300);
  member.replica.step(2'000);
  member.propose(3, 300);
  member.replica.step(2'001);
  member.receive(
      2, 2, raft::HeartbeatResponse{std::get<raft::Heartbeat>(member.transport.last[2]).context});
  member.replica.step(2'002);
  EXPECT_EQ(member.last(), 4U);
}

TEST(Replica, AsksAQuorumAfterAPauseThatItsClockLeftOut) {
  Member member({.tick_ns = 100, .standstill_ns = 500});
  member.lead();
  member.replica.step(101);
  member.propose(1, Member::kNever);
  member.paused_ns = 2'000;
  member.replica.step(102);
  EXPECT_EQ(member.last(), 2U);
  EXPECT_EQ(member.board.replica_ran_ns, 101);
  member.receive(
      2, 2, raft::HeartbeatResponse{std::get<raft::Heartbeat>(member.transport.last[2]).context});
  member.replica.step(103);
  EXPECT_EQ(member.last(), 3U);
  EXPECT_EQ(member.board.replica_ran_ns, 2'103);
}

// Makes the member a leader that hands over to member 3, which is behind. It gets two proposals.
void hand_over(Member& leader) {
  leader.lead();
  leader.inboxes.replica.push(TransferLeader{MemberId(3), Member::kNever, [](const Status&) {}});
  leader.propose(1, Member::kNever);
  leader.inboxes.replica.push(ProposedChange{
      raft::ConfChange{.id = 2, .node_id = MemberId(9), .context = {}}, Member::kNever});
  leader.replica.step(1);
  EXPECT_EQ(leader.last(), 2U);
}

TEST(Replica, HoldsProposalsForTheNextLeaderDuringATransfer) {
  Member member;
  hand_over(member);
  member.receive(3, 3, raft::Heartbeat{});
  member.replica.step(2);
  EXPECT_EQ(member.transport.proposed, 2U);
  EXPECT_EQ(member.outcome().rejected, 0U);
}

TEST(Replica, LogsTheBeginningAndTheEndOfATransfer) {
  Member member;
  hand_over(member);
  EXPECT_TRUE(member.log->has(R"("msg":"leadership transfer starting","local-member-id":"1",)"
                              R"("current-leader-member-id":"1","transferee-member-id":"3"})"));
  EXPECT_FALSE(member.log->has("leadership transfer finished"));
  member.receive(3, 3, raft::Heartbeat{});
  member.replica.step(2'000'001);
  EXPECT_TRUE(member.log->has(R"("msg":"leadership transfer finished","local-member-id":"1",)"
                              R"("old-leader-member-id":"1","new-leader-member-id":"3",)"
                              R"("took":"2ms"})"));
}

TEST(Replica, ForwardsProposalsOfFollowersToTheNextLeader) {
  Member member({.tick_ns = 100});
  const auto proposed_by_3 = [&] { member.receive(3, 0, raft::Proposal{{{.data = base::SharedBytes(std::string("passed on"))}}}); };
  member.lead();
  member.receive(2, 3, raft::AppendAccepted{});  // its term is over
  proposed_by_3();
  member.replica.step(2);
  EXPECT_EQ(member.transport.proposed, 0U);
  member.receive(2, 3, raft::Heartbeat{});
  member.replica.step(3);
  EXPECT_EQ(member.transport.proposed, 1U);

  member.receive(3, 4, raft::VoteRequest{.kind = raft::VoteKind::kVote, .last_index = LogIndex(9), .last_term = Term(3), .transfer = true});
  proposed_by_3();
  member.replica.step(4);
  member.replica.step(4'000'000'000);
  member.receive(2, 4, raft::Heartbeat{});
  member.replica.step(4'000'000'001);
  EXPECT_EQ(member.transport.proposed, 1U) << "by then nobody waits for it any more";
}

TEST(Replica, ProposesAgainWhatNoLeaderHasTaken) {
  Member member;
  member.wait_for({7});
  const auto give_back = [&](std::uint64_t id) {
    std::string entry = apply::encode_internal(id, apply::RequestKind::kPut, "");
    member.receive(1, 0, raft::Proposal{{{.data = base::SharedBytes(std::move(entry))}}});
    member.replica.step(1);
  };
  give_back(7);
  EXPECT_EQ(member.transport.proposed, 0U) << "there is no leader";
  member.receive(2, 2, raft::Heartbeat{LogIndex(1), {}});
  member.replica.step(1);
  EXPECT_EQ(member.transport.proposed, 1U);
  give_back(8);
  EXPECT_EQ(member.transport.proposed, 1U) << "nobody waits for it any more";
}

TEST(Replica, ProposesByItselfAfterAFailedTransfer) {
  Member member({.tick_ns = 100});
  hand_over(member);
  for (std::int64_t now_ns = 101; now_ns <= 1'001; now_ns += 100) member.replica.step(now_ns);
  EXPECT_EQ(member.last(), 4U);
  EXPECT_EQ(member.outcome().rejected, 0U);
}

TEST(Replica, HandsOverToTheFastestFollowerIfItsDiskIsFarBehind) {
  constexpr std::int64_t kMs = 1'000'000;
  Member leader({.leadership = {.election_ticks = 1,
                                .slow_leader = {.election_timeout = std::chrono::milliseconds(50),
                                                .max_apply_ahead_bytes = 100}}});
  leader.lead();
  leader.replica.step(1 + 100 * kMs);
  leader.propose(1, Member::kNever, base::SharedBytes(std::string(60, 'x')));
  leader.replica.step(1 + 139 * kMs);
  for (const std::uint64_t other : {2, 3})
    leader.receive(other, 2, raft::AppendAccepted{LogIndex(3)});
  leader.replica.step(1 + 140 * kMs);
  EXPECT_FALSE(leader.log->has("slow disk"));
  leader.replica.step(1 + 199 * kMs);
  leader.replica.step(1 + 200 * kMs);
  leader.inboxes.replica.push(Surveyed{});
  leader.replica.step(1 + 201 * kMs);
  EXPECT_TRUE(leader.log->has(R"("local-write-took":"60ms","quorum-write-took":"1ms")"));
  EXPECT_TRUE(std::holds_alternative<raft::TimeoutNow>(leader.transport.last[3]));
}

TEST(Replica, HoldsLargeProposalsThatMayNotFitOnTheDisk) {
  Member leader;
  leader.lead();
  leader.board.disk.max_in_flight_bytes = 1500;
  const base::SharedBytes large(std::string(1000, 'x'));
  for (std::uint64_t id = 1; id <= 4; ++id) leader.propose(id, 1000, large);
  leader.propose(5, 1000);
  leader.step_durably();
  EXPECT_EQ(leader.last(), 5U) << "two large ones and the small one";
  leader.board.disk.is_full = true;
  leader.commit(5);
  EXPECT_EQ(leader.last(), 5U);
  leader.board.disk.has_alarm = true;
  leader.replica.step(1);
  EXPECT_EQ(leader.last(), 7U);
}

TEST(Replica, DeclinesEntriesOnAFullDiskOnlyIfTheOthersAreAQuorum) {
  for (const bool others_have_space : {true, false}) {
    Member member;
    member.board.disk.is_exhausted = true;
    member.board.disk.others_have_space = others_have_space;
    raft::AppendRequest append;
    append.prev_index = LogIndex(1);
    append.prev_term = Term(1);
    append.entries =
        raft::Entries({raft::Entry{Term(2), LogIndex(2), raft::EntryType::kNormal, {}}});
    member.receive(2, 2, std::move(append));
    member.replica.step(1);
    EXPECT_EQ(member.last(), others_have_space ? 1U : 2U);
  }
}

}  // namespace
}  // namespace etcd::node
