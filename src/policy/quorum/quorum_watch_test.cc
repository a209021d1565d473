#include "policy/quorum/quorum_watch.h"

#include <gtest/gtest.h>

#include "policy/testing/scripted_member.h"
#include "policy/testing/witness_rig.h"

namespace etcd::policy {
namespace {

// The only survivor of three, and an order that holds for it.
struct OrderedSurvivor : testing::ScriptedMember {
  OrderedSurvivor() {
    peers.clear();
    watch.begin();
  }
  void wait() { pass(std::chrono::seconds(4)); }
  RecoveryOrder stored_order() const { return files.read_order().value(); }

  RunningMember running = run();
  QuorumWatch watch{running};
  const RecoveryFiles files{disk, paths.data};
  RecoveryOrder order{.cluster = ids.cluster,
                      .member = ids.member,
                      .last = {Term(2), LogIndex(7)},
                      .given = WallTime(clock().wall_ns() / 1'000'000)};
};

TEST(QuorumWatch, DropsAnOrderThatItCannotConfirm) {
  const std::map<std::string, std::function<void(OrderedSurvivor&)>> reasons = {
      {"the log ends at", [](OrderedSurvivor& one) { one.order.last.index = LogIndex(6); }},
      {"stopped answering", [](OrderedSurvivor& one) { one.order.witnesses = {MemberId(2)}; }},
      {"cannot restart", [](OrderedSurvivor& one) { one.options.restart_for_recovery = {}; }}};
  for (const auto& [reason, prepare] : reasons) {
    OrderedSurvivor member;
    prepare(member);
    ASSERT_TRUE(member.files.write_order(member.order));
    member.wait();
    EXPECT_EQ(member.stored_order().step, RecoveryOrder::Step::kDropped);
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, reason, member.stored_order().reason);
    EXPECT_EQ(member.restarts, 0);
  }
}

TEST(QuorumWatch, RestartsOnlyAfterItHasStoredTheConfirmation) {
  OrderedSurvivor member;
  ASSERT_TRUE(member.files.write_order(member.order));
  member.fail_calls(base::FileCall::kWrite, member.files.order_path());
  member.wait();
  EXPECT_EQ(member.restarts, 0);
  member.disk.set_fault_rule({});
  member.wait();
  EXPECT_EQ(member.stored_order().step, RecoveryOrder::Step::kConfirmed);
  EXPECT_EQ(member.restarts, 1);
}

TEST(QuorumWatch, RemovesAnExpiredOrderEvenIfItCannotWrite) {
  for (const auto step : {RecoveryOrder::Step::kGiven, RecoveryOrder::Step::kDone}) {
    OrderedSurvivor member;
    member.order.given -= std::chrono::minutes(11);
    member.order.step = step;
    ASSERT_TRUE(member.files.write_order(member.order));
    member.fail_calls(base::FileCall::kWrite, member.files.order_path());
    member.wait();
    EXPECT_FALSE(member.disk.exists(member.files.order_path()));
    EXPECT_EQ(member.restarts, 0);
  }
}

TEST(QuorumWatch, IgnoresAnOrderThatItCannotParse) {
  OrderedSurvivor member;
  member.order.highest_term = Term(UINT64_MAX);
  ASSERT_TRUE(member.files.write_order(member.order));
  member.wait();
  EXPECT_EQ(member.restarts, 0);
  EXPECT_TRUE(member.disk.exists(member.files.order_path()));
}

TEST(QuorumWatch, DropsAnOrderIfTheMemberHasALeader) {
  witness_testing::WitnessRig rig;
  const RecoveryFiles files(rig.disk, "/data");
  ASSERT_TRUE(files.write_order({.cluster = rig.member.cluster_id, .member = rig.member.id}));
  QuorumWatch watch(rig.member);
  watch.begin();
  rig.single->settle();
  const RecoveryOrder order = files.read_order().value();
  EXPECT_EQ(order.step, RecoveryOrder::Step::kDropped);
  EXPECT_EQ(order.reason, "the member has a leader, so a quorum is alive");
  EXPECT_EQ(rig.member.node.integrity().condition(), node::Condition::kSound);
}

TEST(QuorumWatch, WaitsForALeavingMemberWithAHigherIdAndYieldsToALowerOne) {
  for (const bool is_higher : {false, true}) {
    OrderedSurvivor member;
    // The watch acts for the middle id, so that it has a peer on either side.
    std::ranges::sort(member.members, {}, &cluster::Member::id);
    member.order.member = member.running.id = member.members[1].id;
    const cluster::Member& other = member.members[is_higher ? 2 : 0];
    node::MemberState& state = member.peers[other.peer_urls.front()];
    state = {.cluster = member.ids.cluster, .member = other.id};
    state.condition = node::Condition::kLeaving;
    ASSERT_TRUE(member.files.write_order(member.order));
    member.wait();
    EXPECT_EQ(member.stored_order().step,
              is_higher ? RecoveryOrder::Step::kGiven : RecoveryOrder::Step::kDropped);
    EXPECT_EQ(member.restarts, 0);
    state.condition = node::Condition::kSound;
    member.wait();
    EXPECT_EQ(member.restarts, is_higher ? 1 : 0);
  }
}

TEST(QuorumWatch, DoesNotConfirmAnOrderThatIsRemovedDuringARound) {
  OrderedSurvivor member;
  member.running.look_at_raft = [&member, look = member.running.look_at_raft](auto then) {
    (void)member.disk.remove(member.files.order_path());
    look(std::move(then));
  };
  for (int round = 0; round < 4; ++round) {
    ASSERT_TRUE(member.files.write_order(member.order));
    member.pass(std::chrono::seconds(1));
  }
  EXPECT_FALSE(member.disk.exists(member.files.order_path()));
  EXPECT_EQ(member.restarts, 0);
}

}  // namespace
}  // namespace etcd::policy
