#include "policy/witness/races.h"

#include <gtest/gtest.h>

#include "policy/testing/witness_rig.h"

namespace etcd::policy::witness_testing {
namespace {

TEST(Races, FailsButKeepsTheStorageIfAMemberDoesNotFindTheTicket) {
  // The first open is the read after the creation, and the second is the read after the swap.
  for (const auto& [emptied_at, text] :
       {std::pair{1, "cannot be read at once"}, {2, "has vanished"}, {99, "does not find"}}) {
    WitnessRig rig;
    rig.answer = answer_with({.word = kWord, .is_missing = true});
    rig.share->set_fault_rule(
        [opens = 0, first = emptied_at](const base::FileOperation& operation) mutable {
          const bool is_hidden = operation.call == base::FileCall::kOpen && ++opens >= first;
          return is_hidden ? std::optional(base::Fault{Errc::kNotExist}) : std::nullopt;
        });
    Partner partner(rig.member);
    Races races(rig.member, rig.storage, partner);
    std::string failure;
    races.run(kPartner,
              [&](const Status& passed) { failure = passed ? "" : describe(passed.error()); });
    rig.single->settle();
    EXPECT_NE(failure.find(text), std::string::npos) << failure;
    EXPECT_FALSE(rig.storage.is_unfit());
    EXPECT_EQ(rig.share->list("/tickets")->size(), 1U);
  }
}

TEST(Races, FailsButKeepsTheStorageIfThePartnerCannotSwap) {
  const std::vector<std::pair<MemberId, std::string>> failures = {
      {kPartner, "the other member reports: no permission"},
      {MemberId(0xc), describe(fail(Errc::kMemberNotFound).value())}};
  for (const auto& [other, reason] : failures) {
    WitnessRig rig;
    rig.answer = answer_with({.word = kWord, .error = "no permission"});
    Partner partner(rig.member);
    Races races(rig.member, rig.storage, partner);
    Status outcome;
    races.run(other, [&](const Status& passed) { outcome = passed; });
    rig.single->settle();
    ASSERT_FALSE(outcome);
    EXPECT_EQ(outcome.error().code, Errc::kIo);
    EXPECT_EQ(outcome.error().detail, reason);
    EXPECT_FALSE(rig.storage.is_unfit());
    EXPECT_EQ(rig.share->list("/tickets")->size(), 1U);
  }
}

}  // namespace
}  // namespace etcd::policy::witness_testing
