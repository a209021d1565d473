#include "policy/witness/recovery.h"

#include <gtest/gtest.h>

#include "policy/testing/witness_rig.h"

namespace etcd::policy::witness_testing {
namespace {

void expect_no_forcing(WitnessRig& rig, const char* reason) {
  const Endings before = rig.endings();
  const Status won = win_before_forcing(rig.disk, "/data", "/tickets", rig.options.witness.access);
  ASSERT_FALSE(won) << reason;
  EXPECT_NE(won.error().detail.find(reason), std::string::npos) << won.error().detail;
  EXPECT_EQ(rig.endings(), before);
}

TEST(WitnessRecovery, RefusesToForceAMemberThatMayLackWrites) {
  WitnessRig without_ticket(NoteState::kVoid);
  expect_no_forcing(without_ticket, "has no ticket");
  WitnessRig rig;
  rig.award(rig.member.id);
  expect_no_forcing(rig, "was rolled back");
  ASSERT_TRUE(rig.store->remove(rig.note.name()));
  expect_no_forcing(rig, "is gone");
  fail_calls(*rig.share, base::FileCall::kOpen);
  expect_no_forcing(rig, "cannot be asked");
}

TEST(WitnessRecovery, ReportsAClaimThatIsBehindTheCounterAsARollback) {
  WitnessRig rig(NoteState::kClaimed, 3);
  rig.award(rig.member.id);
  rig.set_counter(3);
  EXPECT_TRUE(ask_witness(rig.note, rig.options.witness.access).has_all_writes);
  rig.set_counter(4);
  expect_no_forcing(rig, "was rolled back");
}

TEST(WitnessRecovery, TakesNoTicketForARestoreWhileItsHolderRuns) {
  const WitnessRig rig;
  const ticket::Ticket open = rig.stored_ticket();
  rig.award(kPartner);
  EXPECT_FALSE(take_ticket_from_both(rig.note, open, rig.options.witness.access));
  const ticket::Ticket won = rig.stored_ticket();
  rig.set_counter(2);
  EXPECT_FALSE(take_ticket_from_both(rig.note, won, rig.options.witness.access));
  EXPECT_EQ(rig.endings(), Endings{"b"});
  EXPECT_TRUE(take_ticket_from_both(rig.note, rig.stored_ticket(), rig.options.witness.access));
  EXPECT_TRUE(rig.stored_ticket().is_won_by(ticket::kRecovery));
}

TEST(WitnessRecovery, LeavesATicketThatThePartnerHasJustWon) {
  const WitnessRig rig;
  const WitnessFinding finding = ask_witness(rig.note, rig.options.witness.access);
  rig.award(kPartner);
  EXPECT_FALSE(take_ticket_from_partner(rig.note, finding, rig.options.witness.access));
  EXPECT_EQ(rig.endings(), Endings{"b"});
}

TEST(WitnessRecovery, ReportsATicketThatARestoreCannotTake) {
  const WitnessRig rig;
  rig.share->set_fault_rule([](const base::FileOperation& operation) {
    return operation.call == base::FileCall::kRename ? std::optional(base::Fault{Errc::kNotExist})
                                                     : std::nullopt;
  });
  const ticket::Ticket open = rig.stored_ticket();
  const auto take = [&] {
    return take_ticket_from_both(rig.note, open, rig.options.witness.access);
  };
  EXPECT_EQ(take().error().detail, "the storage rejects the change");
  ASSERT_TRUE(rig.store->remove(rig.note.name()));
  EXPECT_EQ(take().error().code, Errc::kNotExist);
}

}  // namespace
}  // namespace etcd::policy::witness_testing
