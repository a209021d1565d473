#include "policy/witness/retirement.h"

#include <gtest/gtest.h>

#include "policy/testing/witness_rig.h"

namespace etcd::policy::witness_testing {
namespace {

TEST(TicketRetirement, KeepsOnlyTheTicketThatARemovedPartnerHasWon) {
  for (const bool has_won : {false, true}) {
    WitnessRig rig;
    if (has_won) rig.award(kPartner);
    rig.change_members(raft::ConfChangeType::kRemoveNode, kPartner);
    fail_calls(*rig.share, base::FileCall::kRename);
    rig.retirement.on_pair_ended(rig.note, rig.storage);
    rig.single->settle();
    EXPECT_EQ(rig.stored_note(), rig.note);
    rig.share->set_fault_rule({});
    rig.single->pass(11'000'000'000);
    EXPECT_EQ(rig.endings(), (has_won ? Endings{"ffffffffffffffff", "won-by-b"} : Endings()));
    EXPECT_FALSE(rig.stored_note());
  }
}

TEST(TicketRetirement, RemovesOnlyTheNoteOfAnotherCluster) {
  WitnessRig rig;
  rig.note.cluster = ClusterId(1);
  rig.retirement.on_pair_ended(rig.note, rig.storage);
  rig.single->settle();
  EXPECT_FALSE(rig.stored_note());
  EXPECT_EQ(rig.endings(), Endings{"open"});
}

TEST(TicketRetirement, KeepsTheNoteOfAnotherTicket) {
  WitnessRig rig;
  WitnessNote ended = rig.note;
  ended.ticket = kNextTicket;
  rig.retirement.on_pair_ended(ended, rig.storage);
  rig.single->settle();
  EXPECT_EQ(rig.stored_note(), rig.note);
}

TEST(TicketRetirement, LeavesAFormerStorageAloneInDoubt) {
  for (const std::string_view doubt : {"partner holds", "recovered", "missing", "unusable"}) {
    WitnessRig rig(NoteState::kClaimed);
    rig.options.witness.location = "/new";
    if (doubt == "partner holds") rig.award(kPartner);
    if (doubt == "recovered") rig.change_members(raft::ConfChangeType::kRemoveNode, kPartner);
    if (doubt == "unusable")
      rig.options.witness.access.open = [](const std::string&) { return fail(Errc::kInvalid); };
    ASSERT_TRUE(doubt != "missing" || rig.store->remove(rig.note.name()));
    const Endings before = rig.endings();
    TicketRetirement retirement(rig.member);
    retirement.on_first_commit();
    rig.single->pass(11'000'000'000);
    EXPECT_EQ(rig.endings(), before) << doubt;
    EXPECT_EQ(rig.stored_note() == rig.note, doubt != "partner holds") << doubt;
    const bool warns = doubt == "missing" || doubt == "unusable";
    EXPECT_EQ(rig.log.count("failed to delete the ticket"), warns ? 1U : 0U) << doubt;
  }
}

}  // namespace
}  // namespace etcd::policy::witness_testing
