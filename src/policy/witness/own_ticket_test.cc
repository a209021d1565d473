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

TEST(OwnTicket, AdvancesTheCounterAtItsStartAndAtEachRead) {
  WitnessRig rig(NoteState::kClaimed, 5);
  rig.award(rig.member.id);
  rig.set_counter(4);  // The last process has crashed between the note and the ticket.
  rig.run(95);
  EXPECT_EQ(rig.stored_ticket().counter, 6U);
  rig.run(10);
  EXPECT_EQ(rig.stored_ticket().counter, 7U);
  EXPECT_EQ(rig.stored_note().value().counter, 7U);
  EXPECT_EQ(rig.own.standing(), Standing::kHeld);
}

TEST(OwnTicket, FencesAHolderThatIsBehindTheCounterEvenIfItsTicketWasTaken) {
  for (const bool is_taken : {false, true}) {
    WitnessRig rig(NoteState::kClaimed, 5);
    rig.award(rig.member.id);
    rig.set_counter(6);
    if (is_taken) rig.award(ticket::kRecovery);
    rig.run(1);
    EXPECT_EQ(rig.own.standing(), Standing::kRolledBack);
    EXPECT_EQ(rig.own.report().counter, 5U);
    EXPECT_EQ(rig.stored_note(), rig.note);
    EXPECT_EQ(rig.stored_ticket().counter, 6U);
  }
}

TEST(OwnTicket, FencesARunningHolderThatAnotherCopyHasOvertaken) {
  WitnessRig rig(NoteState::kClaimed, 5);
  rig.award(rig.member.id);
  rig.run(1);
  rig.set_counter(7);
  rig.run(105);
  EXPECT_EQ(rig.own.standing(), Standing::kRolledBack);
}

TEST(OwnTicket, HoldsAgainAfterAnOldReleaseHasDroppedTheCounter) {
  WitnessRig rig(NoteState::kClaimed);
  rig.view.removed_members = rig.note.removed_members = 1;
  ASSERT_TRUE(write_witness_note(rig.disk, "/data", rig.note));
  rig.award(rig.member.id);
  rig.set_counter(6);
  rig.run(1);
  rig.set_counter(9);  // This write was still in flight.
  rig.run(105);
  EXPECT_EQ(rig.own.standing(), Standing::kHeld);
  EXPECT_GT(rig.stored_ticket().counter, 9U);
}

TEST(OwnTicket, KeepsHoldingWhereverTheWriteOfTheCounterFails) {
  for (const auto& [is_of_note, call] : {std::pair{true, base::FileCall::kRename},
                                         {true, base::FileCall::kSyncDirectory},
                                         {false, base::FileCall::kWrite},
                                         {false, base::FileCall::kSyncData}}) {
    WitnessRig rig(NoteState::kClaimed, 1);
    rig.disk.sync_all();
    rig.award(rig.member.id);
    fail_calls(is_of_note ? rig.disk : *rig.share, call);
    rig.run(250);
    EXPECT_EQ(rig.own.standing(), Standing::kHeld);
    EXPECT_EQ(rig.log.count("failed to advance the counter"), 1U);
    rig.disk.set_fault_rule({});
    rig.disk.crash(base::lose_all());
    EXPECT_LE(rig.stored_ticket().counter, rig.stored_note().value().counter);
  }
}

TEST(OwnTicket, WaitsBrieflyForTheCounterBeforeItHoldsAfterARestart) {
  WitnessRig rig(NoteState::kClaimed, 1);
  rig.award(rig.member.id);
  rig.options.witness.access.run_apart = [calls = 0](const auto& work,
                                                     const auto& deliver) mutable {
    if (++calls > 1) return;  // Only the read is answered.
    work();
    deliver();
  };
  const auto holds_after = [&](std::int64_t ns) {
    rig.single->pass(ns);
    rig.own.look([](const PairView&) {});
    rig.single->settle();
    return rig.hold.holds;
  };
  rig.own.follow_voters(rig.view);
  rig.own.set_wants_alone(true);
  rig.own.read_if_due();
  rig.single->settle();
  EXPECT_FALSE(holds_after(500'000'000));
  EXPECT_TRUE(holds_after(600'000'000));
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
