#include "policy/witness/admission.h"

#include <gtest/gtest.h>

#include "policy/testing/witness_rig.h"

namespace etcd::policy::witness_testing {
namespace {

node::PeerResponse cold_answer(const char* word = kWord) {
  return answer_with({.word = word, .report = TicketReport{.ticket = kTicket, .is_cold = true}});
}

// Returns for how many steps the member ignores a partner that returns with this answer.
int delay_after_absence(WitnessRig& rig, const Result<node::PeerResponse>& answer) {
  rig.answer = fail(Errc::kTimeout);
  rig.view.silence = std::chrono::seconds(5);
  rig.run(2);
  rig.answer = answer;
  rig.view.silence = {};
  int steps = 0;
  for (; rig.ignores_partner && steps < 50; ++steps) rig.run(1);
  return steps;
}

TEST(Admission, RefusesAnImageOfAWinnerWhoseTicketWasTaken) {
  WitnessRig rig;
  rig.run(1);
  rig.award(kPartner);
  rig.award(ticket::kRecovery);
  rig.answer = cold_answer();
  rig.run(40);
  EXPECT_TRUE(rig.ignores_partner);
  EXPECT_EQ(rig.log.count("refusing the other member"), 1U);
  const auto sound = answer_with({.word = kWord, .report = TicketReport{.ticket = kTicket}});
  EXPECT_EQ(delay_after_absence(rig, sound), 1);
}

node::PeerResponse claimed_answer(std::uint64_t counter) {
  const WitnessReply reply{.word = kWord, .report = {{.ticket = kTicket, .counter = counter}}};
  return answer_with(reply);
}

TEST(Admission, RefusesAHolderThatIsBehindTheCounter) {
  WitnessRig rig;
  rig.award(kPartner);
  rig.set_counter(6);
  rig.answer = claimed_answer(5);
  rig.run(5);
  EXPECT_FALSE(rig.log.has("refusing the other member"));  // The report may be outdated.
  rig.run(40);
  EXPECT_TRUE(rig.ignores_partner);
  EXPECT_EQ(rig.log.count("refusing the other member"), 1U);
  EXPECT_EQ(delay_after_absence(rig, claimed_answer(6)), 1);
}

TEST(Admission, WaitsForItsOwnCounterOnlyBrieflyIfTheStorageFails) {
  WitnessRig rig(NoteState::kClaimed, 5);
  fail_calls(*rig.share, base::FileCall::kOpen);
  rig.answer = answer_with({.word = kWord});
  rig.run(15);
  EXPECT_TRUE(rig.ignores_partner);
  rig.run(10);
  EXPECT_FALSE(rig.ignores_partner);
}

TEST(Admission, AdmitsAPartnerIfTheTicketWasOpenWhenItWasTaken) {
  WitnessRig rig;
  rig.award(ticket::kRecovery);
  EXPECT_EQ(delay_after_absence(rig, cold_answer()), 1);
}

TEST(Admission, IgnoresASilentWinnerBeforeAQuestionHasFailed) {
  WitnessRig rig;
  rig.award(kPartner);
  rig.answer = claimed_answer(0);
  rig.run(2);
  ASSERT_FALSE(rig.ignores_partner);
  rig.view.silence = std::chrono::seconds(5);
  rig.admission.step(rig.view);
  EXPECT_TRUE(rig.ignores_partner);
  EXPECT_EQ(delay_after_absence(rig, claimed_answer(0)), 1);
}

TEST(Admission, WaitsForAFailingStorageOnceForEachProcessOfThePartner) {
  WitnessRig rig;
  fail_calls(*rig.share, base::FileCall::kOpen);
  EXPECT_NEAR(delay_after_absence(rig, cold_answer()), 21, 1);
  EXPECT_EQ(delay_after_absence(rig, cold_answer()), 1);
  EXPECT_NEAR(delay_after_absence(rig, cold_answer("aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa")), 21, 1);
}

TEST(Admission, AdmitsAPartnerThatReturnsWithAnotherProgramAtOnce) {
  for (const node::PeerResponse& answer : {answer_with({.word = kWord}), {404}, {412, "text"}}) {
    WitnessRig rig;
    ASSERT_EQ(delay_after_absence(rig, cold_answer()), 1);
    fail_calls(*rig.share, base::FileCall::kOpen);
    EXPECT_EQ(delay_after_absence(rig, answer), 1) << answer.status;
  }
}

TEST(Admission, WaitsOnceForAPartnerThatItCannotAsk) {
  WitnessRig rig;
  ASSERT_EQ(delay_after_absence(rig, cold_answer()), 1);
  EXPECT_NEAR(delay_after_absence(rig, fail(Errc::kTimeout)), 30, 1);
  EXPECT_EQ(delay_after_absence(rig, fail(Errc::kTimeout)), 0);
}

TEST(Admission, IgnoresAnAnswerThatArrivesAfterThePairHasEnded) {
  WitnessRig rig;
  rig.answer = cold_answer();
  rig.admission.step(rig.view);
  rig.view.partner = {};
  rig.admission.step(rig.view);
  rig.single->settle();
  EXPECT_FALSE(rig.ignores_partner);
  EXPECT_EQ(rig.log.text(), "");
}

TEST(Admission, FencesTheMemberIfAQuestionShowsItsLostWin) {
  WitnessRig rig;
  rig.run(1);
  rig.admission.hear_question({.ticket = kNextTicket, .has_lost = true});
  EXPECT_EQ(rig.own.standing(), Standing::kCold);
  rig.single->settle();
  ASSERT_TRUE(rig.admission.is_admitted());
  rig.admission.hear_question({.ticket = kTicket, .has_lost = true});
  EXPECT_EQ(rig.own.standing(), Standing::kRolledBack);
  EXPECT_TRUE(rig.member.node.integrity().is_fenced());
}

TEST(Admission, RefusesMoreImagesOfAWinnerThanItRemembers) {
  WitnessRig rig;
  rig.run(1);
  for (int image = 0; image < 10; ++image) {
    const ticket::Name won{std::string(31, 'a') + std::to_string(image), rig.note.name().members};
    ASSERT_TRUE(rig.store->create(won) && rig.store->swap(won, "open", kPartner));
    rig.admission.hear_question({.ticket = won.text, .is_cold = true});
    rig.single->pass(3'000'000'000);  // An unread ticket would be skipped by then.
    rig.run(1);
    EXPECT_TRUE(rig.ignores_partner) << image;
  }
  rig.admission.hear_question({.ticket = kTicket});
  rig.single->settle();
  EXPECT_FALSE(rig.ignores_partner);
}

}  // namespace
}  // namespace etcd::policy::witness_testing
