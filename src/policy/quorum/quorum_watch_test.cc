#include "policy/quorum/quorum_watch.h"

#include <gtest/gtest.h>

#include "policy/testing/scripted_member.h"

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

  QuorumWatch watch{run()};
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

}  // namespace
}  // namespace etcd::policy
