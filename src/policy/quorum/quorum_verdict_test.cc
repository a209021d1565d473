// The verdict, in chosen cases and against a model of raft that knows what is committed.
#include "policy/quorum/quorum_verdict.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <bit>

#include "base/rng.h"

namespace etcd::policy {
namespace verdict_test {

using Answer = Survivor::Answer;
using Kind = QuorumVerdict::Kind;
using raft::ConfChangeType;

constexpr MemberId kSelf(1);

// Members 1 to `count` are voters, and the first `alive` of them have the same log.
std::vector<Survivor> voters(std::uint64_t count, std::uint64_t alive) {
  std::vector<Survivor> members;
  for (std::uint64_t id = 1; id <= count; ++id) {
    members.push_back({.member = {.id = MemberId(id)}});
    if (id > alive) continue;
    members.back().answer = Answer::kLog;
    members.back().last = {Term(2), LogIndex(10)};
  }
  return members;
}

Kind kind_of(const std::vector<Survivor>& members, const RecentChanges& recent = {}) {
  return judge_survivor(kSelf, members, recent).kind;
}

TEST(QuorumVerdict, LosesNothingOnlyWithHalfOfTheVoters) {
  EXPECT_EQ(kind_of(voters(1, 1)), Kind::kQuorumAlive);
  EXPECT_EQ(kind_of(voters(2, 1)), Kind::kNothingLost);
  EXPECT_EQ(kind_of(voters(3, 1)), Kind::kMayLoseWrites);
  EXPECT_EQ(kind_of(voters(3, 2)), Kind::kQuorumAlive);
  EXPECT_EQ(kind_of(voters(4, 2)), Kind::kNothingLost);
  EXPECT_EQ(kind_of(voters(5, 2)), Kind::kMayLoseWrites);
}

TEST(QuorumVerdict, ExplainsEachRefusal) {
  auto members = voters(1, 1);
  const auto expect = [&](const char* words) {
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, words,
                        describe_refusal(judge_survivor(kSelf, members, {}), members));
  };
  expect("is the only");
  members = voters(3, 3);
  members[0].is_removed = true;
  expect("a quorum is alive without it");
  members = voters(2, 2);
  members[0].condition = node::Condition::kDiffers;
  expect("differs from the majority's data");
  members[0].is_rolled_back = true;
  expect("was rolled back");
  members = voters(5, 2);
  members[1].answer = Answer::kUnknownLog;
  expect("2 runs but does not show its log");
  members = voters(5, 2);
  members[1].last.index = LogIndex(11);
  members[1].condition = node::Condition::kDamaged;
  expect("a damaged database");
  members[1].condition = node::Condition::kDiffers;
  expect("wrong data");
  members[1].leader = MemberId(3);
  expect("2 has a leader");
  members[0].last.term = Term(1);
  expect("has no data");
  members.erase(members.begin());
  expect("from the cluster");
}

TEST(QuorumVerdict, CountsAMemberWithoutAStatePageAsAliveButNotAsAWitness) {
  auto members = voters(3, 1);
  members[1].answer = Answer::kUnknownLog;
  EXPECT_EQ(kind_of(members), Kind::kQuorumAlive);
  members = voters(4, 1);
  members[1].answer = Answer::kUnknownLog;
  EXPECT_EQ(kind_of(members), Kind::kUnknownLog);
}

TEST(QuorumVerdict, DoesNotCountMembersThatHaveLostTheirDisk) {
  auto members = voters(4, 2);
  members[1].last = {Term(1), LogIndex(4)};
  EXPECT_EQ(kind_of(members), Kind::kMayLoseWrites);
  members[1] = survivor_of(
      {members[1].member, true, node::MemberState{.condition = node::Condition::kEmpty}});
  EXPECT_EQ(kind_of(members), Kind::kMayLoseWrites);
  members[0].last = {Term(1), LogIndex(4)};
  EXPECT_EQ(kind_of(members), Kind::kNoData);
}

TEST(QuorumVerdict, TakesAFailedHandshakeForARunningMember) {
  auto members = voters(3, 1);
  const auto kind_after = [&](const char* failure) {
    members[1] = survivor_of({.member = members[1].member, .failure = failure});
    return kind_of(members);
  };
  EXPECT_EQ(kind_after("remote error: tls: bad certificate"), Kind::kQuorumAlive);
  EXPECT_EQ(kind_after("tls: failed to verify certificate"), Kind::kQuorumAlive);
  EXPECT_EQ(kind_after("lookup etcd-tls: no such host"), Kind::kMayLoseWrites);
}

TEST(QuorumVerdict, HearsAMemberThatHasTakenThePlaceOfAnother) {
  auto members = voters(3, 1);
  node::MemberState state{.member = MemberId(9), .has_sound_log = true, .leader = MemberId(8)};
  members[1] = survivor_of({members[1].member, true, state});
  EXPECT_EQ(kind_of(members), Kind::kHasLeader);
}

TEST(QuorumVerdict, IgnoresTheLeaderThatALearnerRemembersButNotItsLog) {
  auto members = voters(3, 2);
  members[1].member.is_learner = true;
  members[1].leader = MemberId(3);
  EXPECT_EQ(kind_of(members), Kind::kNothingLost);
  members[1].last.index = LogIndex(11);
  EXPECT_EQ(kind_of(members), Kind::kNewerLog);
  EXPECT_EQ(judge_survivor(kSelf, members, {}).member, MemberId(2));
}

TEST(QuorumVerdict, NeverCountsARemovedMemberOrPromisesItAnything) {
  auto members = voters(2, 1);
  members[0].is_removed = true;
  EXPECT_EQ(kind_of(members), Kind::kMayLoseWrites);
  members = voters(3, 2);
  members[0].is_removed = true;
  EXPECT_EQ(kind_of(members), Kind::kMayLoseWrites);
  members.pop_back();
  EXPECT_EQ(kind_of(members), Kind::kQuorumAlive);
}

TEST(QuorumVerdict, AcceptsAFencedMemberOnlyIfTheOtherHistoryIsStopped) {
  auto members = voters(4, 2);
  members[0].condition = node::Condition::kDiffers;
  EXPECT_EQ(kind_of(members), Kind::kDiffers);
  members[1].condition = node::Condition::kDiffers;
  EXPECT_EQ(kind_of(members), Kind::kMayLoseWrites);
}

TEST(QuorumVerdict, CountsAFencedMemberNeitherAsAliveNorAsAWitness) {
  for (const std::uint64_t count : {3U, 4U}) {
    auto members = voters(count, 2);
    members[1].condition = node::Condition::kDiffers;
    EXPECT_EQ(kind_of(members), Kind::kMayLoseWrites) << count;
  }
}

TEST(QuorumVerdict, WarnsThatTheMissingVoterOfAPairMayHaveWonTheTicket) {
  auto members = voters(3, 2);
  members[0].member.is_learner = true;
  node::MemberState state{.member = MemberId(2),
                          .has_sound_log = true,
                          .last_index = LogIndex(10),
                          .last_term = Term(2)};
  members[1] = survivor_of({members[1].member, true, state});
  EXPECT_EQ(kind_of(members), Kind::kNothingLost);
  state.has_witness = true;
  members[1] = survivor_of({members[1].member, true, state});
  EXPECT_EQ(kind_of(members), Kind::kMayLoseWrites);
  EXPECT_TRUE(judge_survivor(kSelf, members, {}).is_due_to_witness);
}

TEST(QuorumVerdict, IgnoresTheWitnessFlagOfALearnerAndOfOneOfFourVoters) {
  auto members = voters(4, 2);
  members[1].has_witness = true;
  EXPECT_EQ(kind_of(members), Kind::kNothingLost);
  members.pop_back();
  members[1].member.is_learner = true;
  EXPECT_EQ(kind_of(members), Kind::kNothingLost);
}

TEST(QuorumVerdict, RefusesBesideASurvivorThatRestarts) {
  auto members = voters(5, 1);
  members[1].condition = node::Condition::kLeaving;
  EXPECT_EQ(kind_of(members), Kind::kLeaving);
}

TEST(QuorumVerdict, TestsTheVotersBeforeAndAfterAChange) {
  const auto with = [](std::uint64_t term, std::uint64_t index, ConfChangeType type, MemberId id) {
    return kind_of(voters(2, 1), {LogIndex(8), {{{Term(term), LogIndex(index)}, type, id}}});
  };
  EXPECT_EQ(with(1, 2, ConfChangeType::kAddNode, kSelf), Kind::kNothingLost);
  EXPECT_EQ(with(2, 5, ConfChangeType::kAddNode, kSelf), Kind::kMayLoseWrites);
  EXPECT_EQ(with(2, 5, ConfChangeType::kAddNode, MemberId(2)), Kind::kNothingLost);
  EXPECT_EQ(with(2, 9, ConfChangeType::kAddNode, MemberId(3)), Kind::kMayLoseWrites);
  EXPECT_EQ(with(2, 9, ConfChangeType::kAddLearnerNode, MemberId(3)), Kind::kNothingLost);
  EXPECT_EQ(with(2, 9, ConfChangeType::kRemoveNode, kSelf), Kind::kMayLoseWrites);
  EXPECT_EQ(kind_of(voters(2, 1), {.is_complete = false}), Kind::kMayLoseWrites);
}

TEST(QuorumVerdict, ProvesNothingWithMoreThanSixPendingChanges) {
  // Each removal of a missing voter is harmless, but doubles the sets of voters to test.
  RecentChanges recent;
  for (std::uint64_t id = 9; id <= 15; ++id) {
    EXPECT_EQ(kind_of(voters(16, 8), recent), Kind::kNothingLost) << id;
    recent.changes.push_back(
        {{Term(2), LogIndex(id - 8)}, ConfChangeType::kRemoveNode, MemberId(id)});
  }
  const QuorumVerdict verdict = judge_survivor(kSelf, voters(16, 8), recent);
  EXPECT_EQ(verdict.kind, Kind::kMayLoseWrites);
  EXPECT_TRUE(verdict.is_due_to_change);
}

// Raft as etcd runs it: a change takes effect on a member when that member applies it. Sets of
// members are bit masks.
class RaftModel {
 public:
  static constexpr unsigned kNodes = 6;
  struct Entry {
    std::uint64_t term = 0;
    bool is_change = false;
    ConfChangeType type = {};
    unsigned node = 0;
    unsigned voters = 0;  // This and the learners are in force after the entry.
    unsigned learners = 0;
  };
  struct Node {
    std::vector<Entry> log;
    std::uint64_t term = 1;
    std::size_t commit = 0;
    std::size_t applied = 0;
    bool leads = false;
    std::array<std::size_t, kNodes> match = {};

    const Entry& membership() const { return log[applied - 1]; }
    LastEntry last() const { return {Term(log.back().term), LogIndex(log.size())}; }
  };

  explicit RaftModel(base::Rng& rng) : rng_(rng) {
    Node first;
    for (unsigned i = 0, count = 1 + any(5); i < count; ++i)
      first.log.push_back({1, true, ConfChangeType::kAddNode, i, (2U << i) - 1, 0});
    first.commit = first.applied = first.log.size();
    committed = first.log;
    nodes.fill(first);
    used_ = first.log.back().voters;
  }

  void step() {
    const unsigned one = any(kNodes);
    if (leader_ == kNodes || rng_.one_in(25)) return campaign(one);
    const unsigned leader = nodes[one].leads ? one : leader_;
    if (rng_.one_in(4)) apply(nodes[rng_.one_in(2) ? one : leader]);
    if (!nodes[leader].leads) return campaign(one);
    if (rng_.one_in(3)) propose(nodes[leader]);
    replicate(leader, one);
    commit(leader);
  }

  // A log that has an entry has all before it.
  bool has_all_committed(const Node& node) const {
    return node.log.size() >= committed.size() &&
           node.log[committed.size() - 1].term == committed.back().term;
  }
  static bool is_quorum(unsigned set, unsigned voters) {
    return 2 * std::popcount(set & voters) > std::popcount(voters);
  }

  std::array<Node, kNodes> nodes;
  std::vector<Entry> committed;

 private:
  unsigned any(unsigned count) { return static_cast<unsigned>(rng_.below(count)); }
  void apply(Node& node) { node.applied += rng_.below(node.commit - node.applied + 1); }
  static void append(Node& node, Entry entry) {
    entry.term = node.term;
    if (entry.voters == 0) {
      entry.voters = node.log.back().voters;
      entry.learners = node.log.back().learners;
    }
    node.log.push_back(entry);
  }

  void campaign(unsigned id) {
    Node& node = nodes[id];
    node.applied = node.commit;
    if ((node.membership().voters >> id & 1U) == 0) return;
    node.leads = false;
    ++node.term;
    unsigned votes = 1U << id;
    for (unsigned i = 0; i < kNodes; ++i) {
      if (nodes[i].term >= node.term || rng_.one_in(4)) continue;
      nodes[i].term = node.term;
      nodes[i].leads = false;
      if (nodes[i].last() <= node.last()) votes |= 1U << i;
    }
    if (!is_quorum(votes, node.membership().voters)) return;
    node.leads = true;
    node.match = {};
    leader_ = id;
    append(node, Entry());
  }

  // One change in five is refused when it is applied. An id is added only once.
  void propose(Node& node) {
    const auto is_pending = [&](const Entry& entry) { return entry.is_change; };
    const bool is_busy = node.membership().term != node.term ||
                         std::any_of(node.log.begin() + static_cast<std::ptrdiff_t>(node.applied),
                                     node.log.end(), is_pending);
    if (is_busy || rng_.one_in(2)) return append(node, Entry());
    Entry change = node.log.back();
    change.is_change = true;
    change.node = any(kNodes);
    const unsigned bit = 1U << change.node;
    const bool is_new = (std::exchange(used_, used_ | bit) & bit) == 0;
    const bool is_learner = (change.learners & bit) != 0;
    change.type = is_new && rng_.one_in(2)                    ? ConfChangeType::kAddLearnerNode
                  : is_new || (is_learner && !rng_.one_in(4)) ? ConfChangeType::kAddNode
                                                              : ConfChangeType::kRemoveNode;
    if (!rng_.one_in(5) && change.voters != bit) {
      change.voters &= ~bit;
      change.learners &= ~bit;
      if (change.type == ConfChangeType::kAddNode) change.voters |= bit;
      if (change.type == ConfChangeType::kAddLearnerNode) change.learners |= bit;
    }
    append(node, change);
  }

  void replicate(unsigned from, unsigned to) {
    Node& leader = nodes[from];
    Node& node = nodes[to];
    const Entry& membership = leader.membership();
    const bool is_member = ((membership.voters | membership.learners) >> to & 1U) != 0;
    if (from == to || !is_member || node.term > leader.term) return;
    node.term = leader.term;
    node.leads = false;
    const std::size_t end = rng_.one_in(4) ? 1 + rng_.below(leader.log.size()) : leader.log.size();
    for (std::size_t i = 0; i < end; ++i) {
      if (i < node.log.size() && node.log[i].term == leader.log[i].term) continue;
      node.log.resize(i);
      node.log.push_back(leader.log[i]);
    }
    leader.match[to] = std::max(leader.match[to], end);
    node.commit = std::max(node.commit, std::min(leader.commit, end));
  }

  void commit(unsigned id) {
    Node& leader = nodes[id];
    leader.match[id] = leader.log.size();
    for (std::size_t end = leader.log.size(); end > leader.commit; --end) {
      unsigned holders = 0;
      for (unsigned i = 0; i < kNodes; ++i) holders |= leader.match[i] >= end ? 1U << i : 0;
      if (leader.log[end - 1].term != leader.term) return;
      if (!is_quorum(holders, leader.membership().voters)) continue;
      leader.commit = end;
      for (std::size_t i = committed.size(); i < end; ++i) committed.push_back(leader.log[i]);
    }
  }

  base::Rng& rng_;
  unsigned leader_ = kNodes;
  unsigned used_ = 0;
};

// Tries each set of the voters.
bool some_quorum_avoids(unsigned set, unsigned voters) {
  for (unsigned quorum = 0; quorum < 1U << RaftModel::kNodes; ++quorum) {
    if (RaftModel::is_quorum(quorum, voters) && (quorum & set) == 0) return true;
  }
  return false;
}

// The members of `alive` have their logs, and some others answer without one.
QuorumVerdict judge_in_model(const RaftModel& model, unsigned self, unsigned alive,
                             base::Rng& rng) {
  const RaftModel::Node& node = model.nodes[self];
  std::vector<Survivor> members;
  for (unsigned i = 0; i < RaftModel::kNodes; ++i) {
    const bool is_learner = (node.membership().learners >> i & 1U) != 0;
    if (!is_learner && (node.membership().voters >> i & 1U) == 0) continue;
    Survivor& one = members.emplace_back();
    one.member.id = MemberId(i + 1);
    one.member.is_learner = is_learner;
    one.answer = rng.one_in(3) ? Answer::kNoLog : Answer::kNone;
    if ((alive >> i & 1U) == 0) continue;
    one.answer = Answer::kLog;
    one.last = model.nodes[i].last();
  }
  RecentChanges recent{.applied = LogIndex(node.applied)};
  for (std::size_t i = 0; i < node.log.size(); ++i) {
    const RaftModel::Entry& entry = node.log[i];
    if (!entry.is_change) continue;
    recent.changes.push_back(
        {{Term(entry.term), LogIndex(i + 1)}, entry.type, MemberId(entry.node + 1)});
  }
  return judge_survivor(MemberId(self + 1), members, recent);
}

TEST(QuorumVerdict, NeverHidesALossOrAQuorumInRandomHistories) {
  std::uint64_t proofs = 0;
  std::uint64_t losses_due_to_changes = 0;
  for (std::uint64_t seed = 1; seed <= 20'000; ++seed) {
    base::Rng rng(seed);
    RaftModel model(rng);
    for (std::uint64_t steps = 10 + rng.below(150); steps > 0; --steps) model.step();
    for (unsigned self = 0; self < RaftModel::kNodes; ++self) {
      const RaftModel::Node& node = model.nodes[self];
      const unsigned voters = node.membership().voters;
      const unsigned known = voters | node.membership().learners;
      const unsigned alive = (static_cast<unsigned>(rng.next()) | 1U << self) & known;
      const QuorumVerdict verdict = judge_in_model(model, self, alive, rng);
      if (verdict.is_refusal()) continue;
      ASSERT_FALSE(RaftModel::is_quorum(alive, voters)) << "seed " << seed;
      unsigned witnesses = 0;
      for (unsigned i = 0; i < RaftModel::kNodes; ++i) {
        if ((alive >> i & 1U) == 0) continue;
        ASSERT_TRUE(model.nodes[i].last() <= node.last()) << "seed " << seed;
        if (model.nodes[i].log.back().term > 1) witnesses |= 1U << i;
      }
      const bool is_proved = verdict.kind == Kind::kNothingLost;
      ASSERT_EQ(some_quorum_avoids(witnesses, voters), !is_proved && !verdict.is_due_to_change)
          << "seed " << seed;
      ASSERT_TRUE(!is_proved || model.has_all_committed(node)) << "seed " << seed;
      proofs += is_proved ? 1 : 0;
      losses_due_to_changes += verdict.is_due_to_change && !model.has_all_committed(node) ? 1 : 0;
    }
  }
  EXPECT_GT(proofs, 2'000U);
  EXPECT_GT(losses_due_to_changes, 20U);  // A test of the present voters alone would fail.
}

}  // namespace verdict_test
}  // namespace etcd::policy
