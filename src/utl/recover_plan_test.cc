#include "utl/recover_plan.h"

#include <gtest/gtest.h>

#include "base/url.h"

namespace etcd::utl {
namespace {

// One of two members has survived, and has applied 40 of its 41 entries.
class RecoveryPlanTest : public ::testing::Test {
 protected:
  // Searches the plan, or the refusal.
  bool says(std::string_view words) const {
    const auto plan = plan_recovery(facts_);
    return (plan ? base::join(plan->lines, "\n") : plan.error().detail).find(words) !=
           std::string::npos;
  }
  policy::RecoveryOrder order() const { return plan_recovery(facts_).value().order; }

  RecoveryFacts facts_{.survivors = {.self = MemberId(1),
                                     .applied = LogIndex(40),
                                     .revision = Revision(30),
                                     .members = {{.member = {.id = MemberId(1), .name = "a"},
                                                  .answer = policy::Survivor::Answer::kLog,
                                                  .last = {Term(2), LogIndex(41)}},
                                                 {.member = {.id = MemberId(2), .name = "b"}}},
                                     .paths = {.archive = "/archive"}}};
  const LaterWrites later_{.index = LogIndex(50), .revision = Revision(39), .is_own = true};
};

TEST_F(RecoveryPlanTest, KeepsTheDbInPlaceIfTheArchiveHasNothingLater) {
  EXPECT_TRUE(says("Nothing acknowledged is lost unless b has continued alone"));
  EXPECT_FALSE(says("will be kept") || order().uses_archived_db);
  EXPECT_EQ(order().archived_index, LogIndex(41));
  facts_.ignores_archive = true;
  EXPECT_EQ(order().archived_index, LogIndex(40));
}

TEST_F(RecoveryPlanTest, TakesTheDbOfTheArchiveUnlessItContradicts) {
  facts_.later = later_;
  facts_.containment = datadir::Containment::kProven;
  EXPECT_TRUE(says("Writes after revision 39 may be lost") && says("will be kept"));
  EXPECT_FALSE(says("Warning"));
  facts_.containment = datadir::Containment::kUnknown;
  EXPECT_TRUE(says("not all keys could be compared") && order().uses_archived_db);
  facts_.containment = datadir::Containment::kRefuted;
  EXPECT_TRUE(says("refused: the archive has later writes, but the archive contradicts"));
  facts_.containment = fail(Errc::kNoSpace);
  EXPECT_TRUE(says("refused: the archive has later writes, but its database could not be rebuilt"));
}

TEST_F(RecoveryPlanTest, RefusesAnArchiveThatItCannotRelyOn) {
  facts_.later = LaterWrites{.is_own = false};
  EXPECT_TRUE(says("may come from a clone"));
  facts_.later = LaterWrites{.is_own = true, .is_growing = true};
  EXPECT_TRUE(says("refused: the archive is growing"));
  facts_.later = fail(Errc::kIo);
  EXPECT_TRUE(says("refused: the archive may hold later writes"));
}

TEST_F(RecoveryPlanTest, RefusesWhileTheServerCarriesOutAnEarlierOrder) {
  facts_.earlier_order = {.step = policy::RecoveryOrder::Step::kConfirmed};
  EXPECT_TRUE(plan_recovery(facts_));
  facts_.is_running = true;
  EXPECT_TRUE(says("refused: the server is carrying out"));
  facts_.now += std::chrono::minutes(11);
  EXPECT_TRUE(plan_recovery(facts_));
}

TEST_F(RecoveryPlanTest, PromisesNothingIfTheWitnessDoesNot) {
  facts_.witness = {.has_all_writes = false, .text = "the ticket is gone"};
  EXPECT_TRUE(says("Writes after revision 30 may be lost: the ticket is gone."));
}

}  // namespace
}  // namespace etcd::utl
