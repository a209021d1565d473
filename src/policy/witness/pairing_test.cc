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

// The partner restarts, and its new word ends the offer.
void restart_partner(WitnessRig& rig) {
  rig.answer = answer_with({.word = std::string(32, 'a'), .has_note = true});
  rig.run(1);
}

TEST(Pairing, StopsOfferingToAPartnerThatHasRestarted) {
  WitnessRig rig;
  begin_offering(rig);
  restart_partner(rig);
  EXPECT_FALSE(rig.pairing.is_under_way());
  EXPECT_EQ(rig.pairing.failure(), "");
  EXPECT_EQ(rig.own.standing(), Standing::kNone);
}

TEST(Pairing, DoesNotFloodTheStorageWithRemovalsAfterManyAttempts) {
  WitnessRig rig;
  ticket::Name abandoned = rig.note.name();
  for (std::size_t attempt = 0; attempt < WitnessStorage::kMaxCalls + 1; ++attempt) {
    begin_offering(rig);
    abandoned = rig.own.note().value().name();
    restart_partner(rig);
  }
  begin_offering(rig);
  rig.answer = answer_with({.word = kWord, .armed_ticket = rig.own.report().ticket});
  rig.pairing.step(rig.view, true);
  rig.single->settle();
  ASSERT_EQ(rig.own.standing(), Standing::kArmed);
  EXPECT_TRUE(rig.storage.is_ready());
  EXPECT_EQ(rig.store->read(abandoned).value().state, ticket::Ticket::State::kMissing);
  EXPECT_TRUE(rig.store->read(rig.own.note().value().name()).value().is_open());
}

TEST(Pairing, OffersNoTicketIfTheBarrierIsRejected) {
  WitnessRig rig;
  rig.view.raft.role = raft::Role::kLeader;
  rig.view.raft.term = rig.view.raft.term.next();  // The node does not lead in this term.
  int offers = 0;
  rig.ask = [&](const node::PeerRequest& request, const auto& done) {
    if (!parse_witness_request(request.body).value().offer.empty()) ++offers;
    done(answer_with({.word = kWord, .has_note = true, .is_storage_ready = true}));
  };
  rig.run(10);
  EXPECT_EQ(offers, 0);
  EXPECT_NE(rig.pairing.failure(), "");
  EXPECT_EQ(rig.stored_note().value().state, NoteState::kVoid);
}

TEST(Pairing, AnswersARaceWithTheErrorOfItsStorage) {
  WitnessRig rig;
  ASSERT_TRUE(rig.store->create({kNextTicket, rig.note.name().members}));
  fail_calls(*rig.share, base::FileCall::kRename);
  WitnessReply reply;
  rig.pairing.serve({.from = kPartner, .race = kNextTicket, .version = "open"},
                    [&](const WitnessReply& given) { reply = given; });
  rig.single->settle();
  EXPECT_NE(reply.error, "");
  EXPECT_FALSE(reply.is_accepted || reply.is_missing);
  EXPECT_TRUE(rig.pairing.is_storage_shared());
}

}  // namespace
}  // namespace etcd::policy::witness_testing
