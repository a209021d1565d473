#include "policy/witness/pairing.h"

#include <gtest/gtest.h>

#include "policy/testing/witness_rig.h"

namespace etcd::policy::witness_testing {
namespace {

// The partner does not accept the offer, so the leader keeps repeating it.
void begin_offering(WitnessRig& rig) {
  rig.view.raft.role = raft::Role::kLeader;
  rig.answer = answer_with({.word = kWord, .has_note = true, .is_storage_ready = true});
  rig.run(10);
  ASSERT_TRUE(rig.pairing.is_under_way());
}

TEST(Pairing, TakesNoTicketThatThePartnerDoesNotFind) {
  WitnessRig rig;
  begin_offering(rig);
  rig.answer = answer_with({.word = kWord, .is_missing = true});
  rig.run(1);
  EXPECT_FALSE(rig.pairing.is_under_way() || rig.pairing.is_storage_shared());
  EXPECT_EQ(rig.own.standing(), Standing::kNone);
  EXPECT_EQ(rig.endings(), Endings{"open"});
}

TEST(Pairing, StopsOfferingInANewTerm) {
  WitnessRig rig;
  begin_offering(rig);
  rig.view.raft.term = rig.view.raft.term.next();
  rig.run(1);
  EXPECT_FALSE(rig.pairing.is_under_way());
}

TEST(Pairing, TakesAnAcceptedTicketUnlessTheVotersHaveChangedSinceTheOffer) {
  for (const bool has_changed : {false, true}) {
    WitnessRig rig;
    begin_offering(rig);
    rig.answer = answer_with({.word = kWord, .armed_ticket = rig.own.report().ticket});
    rig.pairing.step(rig.view, true);
    if (has_changed) ++rig.view.raft.voters_version;
    rig.run(1);
    EXPECT_EQ(rig.own.standing(), has_changed ? Standing::kNone : Standing::kArmed);
  }
}

TEST(Pairing, AcceptsOnlyAnOpenTicketThatItHasNoted) {
  for (const std::string_view kind : {"missing", "won", "not noted", "open"}) {
    WitnessRig rig;
    const ticket::Name next{kNextTicket, rig.note.name().members};
    ASSERT_TRUE(kind == "missing" || rig.store->create(next));
    ASSERT_TRUE(kind != "won" || rig.store->swap(next, "open", kPartner));
    if (kind == "not noted") fail_calls(rig.disk, base::FileCall::kRename);
    rig.run(1);
    WitnessReply reply;
    rig.pairing.serve(
        {.from = kPartner, .offer = next.text, .term = rig.view.raft.term, .word = rig.own.word()},
        [&](const WitnessReply& given) { reply = given; });
    rig.single->settle();
    EXPECT_EQ(reply.is_missing, kind == "missing") << kind;
    EXPECT_EQ(reply.armed_ticket.empty(), kind != "open") << kind;
    EXPECT_EQ(rig.stored_note() == rig.note, kind != "open") << kind;
  }
}

}  // namespace
}  // namespace etcd::policy::witness_testing
