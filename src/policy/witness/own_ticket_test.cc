#include "policy/witness/own_ticket.h"

#include <gtest/gtest.h>

#include "policy/testing/witness_rig.h"

namespace etcd::policy::witness_testing {
namespace {

Status change_ticket(WitnessRig& rig, Term term) {
  Status outcome = fail(Errc::kTimeout);
  rig.own.change({{kNextTicket, {rig.member.id, kPartner}}, term, true, true},
                 [&](const Status& changed) { outcome = changed; });
  rig.single->settle();
  return outcome;
}

TEST(OwnTicket, FencesAWinnerWithoutAClaimEvenIfItsTicketWasTaken) {
  for (const bool is_taken : {false, true}) {
    WitnessRig rig;
    rig.award(rig.member.id);
    if (is_taken) rig.award(ticket::kRecovery);
    rig.run(1);
    EXPECT_EQ(rig.own.standing(), Standing::kRolledBack);
    EXPECT_FALSE(change_ticket(rig, rig.view.raft.term));
    EXPECT_EQ(rig.stored_note(), rig.note);
    OwnTicket restarted(rig.member, rig.storage, rig.retirement);
    restarted.follow_voters(rig.view);
    EXPECT_EQ(restarted.standing(), Standing::kRolledBack);
  }
}

TEST(OwnTicket, OnlyStopsASoundHolderWhoseTicketWasTaken) {
  WitnessRig rig(NoteState::kClaimed);
  rig.award(rig.member.id);
  rig.award(ticket::kRecovery);
  rig.run(1);
  EXPECT_EQ(rig.own.standing(), Standing::kLost);
  EXPECT_FALSE(rig.own.report().is_cold || rig.own.report().has_lost);
  EXPECT_EQ(rig.stored_note(), rig.note);
}

TEST(OwnTicket, ReportsThePartnersWinOfATakenTicket) {
  WitnessRig rig;
  rig.award(kPartner);
  rig.award(ticket::kRecovery);
  rig.run(1);
  EXPECT_TRUE(rig.own.report().has_lost);
}

TEST(OwnTicket, VoidsItsNoteOnlyAfterARemovalThatItHasNotSeen) {
  for (const bool has_seen : {false, true}) {
    WitnessRig rig(NoteState::kClaimed);
    if (has_seen) rig.run(1);
    rig.view.removed_members = 1;
    rig.run(1);
    EXPECT_EQ(rig.own.may_claim(), has_seen);
    rig.note.state = has_seen ? NoteState::kClaimed : NoteState::kVoid;
    rig.note.removed_members = 1;
    EXPECT_EQ(rig.stored_note(), rig.note);
  }
}

TEST(OwnTicket, HasNoTicketIfItsNoteCannotBeRead) {
  WitnessRig rig(NoteState::kClaimed);
  fail_calls(rig.disk, base::FileCall::kOpen);
  rig.run(1);
  EXPECT_EQ(rig.own.standing(), Standing::kNone);
  EXPECT_TRUE(rig.log.has("failed to read the witness's note"));
}

TEST(OwnTicket, KeepsItsTicketIfAChangeFails) {
  WitnessRig rig;
  rig.run(1);
  EXPECT_FALSE(change_ticket(rig, rig.view.raft.term.next()));
  fail_calls(*rig.share, base::FileCall::kRemove);
  EXPECT_FALSE(change_ticket(rig, rig.view.raft.term));
  rig.share->set_fault_rule({});
  rig.view.partner = {};
  EXPECT_FALSE(change_ticket(rig, rig.view.raft.term));
  EXPECT_EQ(rig.stored_note(), rig.note);
  EXPECT_EQ(rig.endings(), Endings{"open"});
}

TEST(OwnTicket, DoesNotSwapUnlessItHasNotedItsClaim) {
  WitnessRig rig;
  rig.run(1);
  ASSERT_TRUE(rig.own.take_offered());
  fail_calls(rig.disk, base::FileCall::kRename);
  Status outcome;
  rig.own.claim([&](const Status& claimed) { outcome = claimed; });
  rig.single->settle();
  EXPECT_FALSE(outcome);
  EXPECT_EQ(rig.endings(), Endings{"open"});
}

TEST(OwnTicket, HoldsOnlyAfterTheStorageHasConfirmedItsClaim) {
  for (const base::FileCall call : {base::FileCall::kOpen, base::FileCall::kRename}) {
    WitnessRig rig;
    rig.run(1);
    ASSERT_TRUE(rig.own.take_offered());
    fail_calls(*rig.share, call);
    Status outcome;
    rig.own.claim([&](const Status& claimed) { outcome = claimed; });
    rig.single->settle();
    ASSERT_FALSE(outcome);
    EXPECT_EQ(outcome.error().code, Errc::kIo);
    // A swap that has failed may still take effect, so the claim stays.
    const bool has_swapped = call == base::FileCall::kRename;
    EXPECT_EQ(rig.own.standing(), has_swapped ? Standing::kClaimed : Standing::kArmed);
    EXPECT_EQ(rig.stored_note().value().state,
              has_swapped ? NoteState::kClaimed : NoteState::kPaired);
    rig.share->set_fault_rule({});
    rig.own.claim([&](const Status& claimed) { outcome = claimed; });
    rig.single->settle();
    EXPECT_TRUE(outcome);
    EXPECT_EQ(rig.own.standing(), Standing::kHeld);
  }
}

TEST(OwnTicket, IgnoresAReadThatReturnsAfterTheFence) {
  WitnessRig rig;
  rig.award(kPartner);
  rig.own.follow_voters(rig.view);
  rig.own.read_if_due();
  rig.own.fence();
  rig.single->settle();
  EXPECT_EQ(rig.own.standing(), Standing::kRolledBack);
  EXPECT_EQ(rig.stored_note(), rig.note);
}

}  // namespace
}  // namespace etcd::policy::witness_testing
