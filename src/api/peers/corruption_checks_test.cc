#include "api/peers/corruption_checks.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>

#include "api/testing/api_rig.h"
#include "apply/request.h"
#include "base/testing/units.h"
#include "node/peers/member_state.h"

namespace etcd::api {
namespace {

using base::kSecond;

// A leader with one other member, for which the test answers.
struct CorruptionChecksTest : ::testing::Test {
  CorruptionChecksTest() {
    rig.node.cluster_state.members.push_back({.id = MemberId(0xb2), .name = "m2", .peer_urls = {"http://p:2"}, .client_urls = {}});
    rig.node.answer_barriers_with = Status();
    rig.node.hash_kv_answer = hash(1);
  }
  Options options() {
    Options options;
    options.corrupt_check_ns = 10 * kSecond;
    options.compact_hash_check_ns = 30 * kSecond;
    options.peers.ask = [this](node::PeerRequest question,
                               std::function<void(Result<node::PeerResponse>)> done) {
      asked.push_back(question);
      done(answer ? answer(question) : other);
    };
    return options;
  }
  static node::HashKvResult hash(std::uint32_t value, std::int64_t revision = 10) {
    return {.hash = value, .compact_revision = Revision(3), .hash_revision = Revision(revision), .current_revision = Revision(10)};
  }
  void pass(std::int64_t ns) {
    rig.clock.now_ns += ns;
    for (int hops = 0; hops < 4; ++hops) rig.settle();  // a check goes to the node and to the others several times
  }
  void expect_alarm_for(std::uint64_t member) {
    ASSERT_EQ(rig.node.proposed.size(), 1u);
    EXPECT_EQ(rig.node.proposed[0].kind, node::RequestKind::kAlarm);
    EXPECT_EQ(rig.node.proposed[0].request, apply::encode_alarm({apply::AlarmAction::kActivate, MemberId(member), cluster::AlarmType::kCorrupt}));
  }

  std::deque<node::PeerRequest> asked;
  Result<node::PeerResponse> other = node::PeerResponse{200, hash_kv_json({}, hash(1))};
  std::function<Result<node::PeerResponse>(const node::PeerRequest&)>
      answer;  // It replaces `other`.
  testing::ApiRig rig{options()};
};

TEST_F(CorruptionChecksTest, TheLeaderAsksTheOthersForTheirHashAtItsRevisionAgainAndAgain) {
  pass(9 * kSecond);
  EXPECT_TRUE(asked.empty());
  pass(2 * kSecond);
  ASSERT_EQ(asked.size(), 1u);
  EXPECT_EQ(asked[0].method, "GET");
  EXPECT_EQ(asked[0].target, "/members/hashkv");
  EXPECT_EQ(asked[0].body, "{\"revision\":10}");
  EXPECT_TRUE(rig.lines->has("finished peer corruption check"));
  EXPECT_TRUE(rig.node.proposed.empty());
  pass(11 * kSecond);
  EXPECT_EQ(asked.size(), 2u);
}

TEST_F(CorruptionChecksTest, AMemberThatDiffersGetsTheAlarm) {
  other = node::PeerResponse{200, hash_kv_json({}, hash(2))};
  pass(11 * kSecond);
  expect_alarm_for(0xb2);
}

TEST_F(CorruptionChecksTest, RaisesNoAlarmForALearner) {
  rig.node.cluster_state.members.back().is_learner = true;
  rig.node.compaction_hashes_answer = {hash(1, 8)};
  other = node::PeerResponse{200, hash_kv_json({}, hash(2))};
  pass(31 * kSecond);
  EXPECT_TRUE(rig.lines->has("finished compaction hash check"));
  EXPECT_TRUE(rig.lines->has("a learner's hash differs; remove it"));
  EXPECT_TRUE(rig.node.proposed.empty());
}

TEST_F(CorruptionChecksTest, WhoDoesNotLeadAsksNobody) {
  rig.node.now.leader = MemberId(0xb2);
  pass(40 * kSecond);
  EXPECT_TRUE(asked.empty());
}

TEST_F(CorruptionChecksTest, WhoCanNotBeAskedIsNotCorrupt) {
  other = fail(Errc::kIo, "connection refused");
  pass(11 * kSecond);
  EXPECT_TRUE(rig.node.proposed.empty());
  EXPECT_TRUE(rig.lines->has("failed hash kv request"));
}

TEST_F(CorruptionChecksTest, HashesOfCompactionsAreComparedNewestFirstUntilOneIsSettled) {
  rig.node.compaction_hashes_answer = {hash(1, 5), hash(1, 8)};
  pass(31 * kSecond);
  ASSERT_EQ(asked.size(), 2u);  // the periodic check's, too
  EXPECT_EQ(asked[1].body, "{\"revision\":8}");
  EXPECT_TRUE(rig.lines->has("successfully checked hash on whole cluster"));
  EXPECT_TRUE(rig.lines->has("finished compaction hash check"));
  asked.clear();
  pass(31 * kSecond);
  EXPECT_EQ(asked.size(), 1u) << "what was equal is not compared again";
}

TEST_F(CorruptionChecksTest, WithoutAMajorityAMismatchOfCompactionsIsTheClusters) {
  rig.node.compaction_hashes_answer = {hash(2, 8)};
  rig.node.hash_kv_answer = fail(Errc::kTimeout);  // no periodic check
  pass(31 * kSecond);
  expect_alarm_for(0);
}

// The leader's hash is 1, and the two other voters have `second` and `third`.
struct ThreeVotersTest : CorruptionChecksTest {
  ThreeVotersTest() {
    rig.node.cluster_state.members.front().peer_urls = {"http://p:1"};
    rig.node.cluster_state.members.push_back({.id = MemberId(0xc3), .peer_urls = {"http://p:3"}});
    answer = [this](const node::PeerRequest& question) -> Result<node::PeerResponse> {
      const auto& members = rig.node.cluster_state.members;
      const MemberId id =
          std::ranges::find(members, question.urls, &cluster::Member::peer_urls)->id;
      if (question.target == kJudgePath) asked_to_judge.push_back(id);
      if (question.target == kHashKvPath)
        return node::PeerResponse{200,
                                  hash_kv_json({}, hash(id == MemberId(0xb2) ? second : third))};
      if (!can_repair) return node::PeerResponse{404, {}};
      return node::PeerResponse{200,
                                node::member_state_json({.member = id, .can_repair = *can_repair})};
    };
  }

  std::uint32_t second = 1;
  std::uint32_t third = 2;
  std::optional<bool> can_repair = true;  // Go's members have no state page.
  std::vector<MemberId> asked_to_judge;
};

TEST_F(ThreeVotersTest, AsksAnOutvotedMemberToJudgeItselfAndRaisesNoAlarm) {
  rig.node.compaction_hashes_answer = {hash(1, 8)};
  pass(31 * kSecond);
  EXPECT_TRUE(rig.node.proposed.empty());
  EXPECT_EQ(asked_to_judge, std::vector(2, MemberId(0xc3)));
}

TEST_F(ThreeVotersTest, BlamesNoFollowerIfTheLeaderIsOutvoted) {
  second = 2;
  pass(11 * kSecond);
  EXPECT_TRUE(rig.node.proposed.empty());
  EXPECT_EQ(asked_to_judge, std::vector{rig.node.now.member_id});
}

TEST_F(ThreeVotersTest, RaisesTheAlarmForAMemberThatDoesNotRepairItself) {
  for (const std::optional<bool> says : {std::optional(false), std::optional<bool>()}) {
    can_repair = says;
    rig.node.proposed.clear();
    pass(11 * kSecond);
    expect_alarm_for(0xc3);
  }
  EXPECT_TRUE(asked_to_judge.empty());
}

TEST_F(ThreeVotersTest, RaisesTheAlarmIfThereIsNoMajority) {
  second = 3;
  pass(11 * kSecond);
  expect_alarm_for(0xb2);
}

}  // namespace
}  // namespace etcd::api
