#include "utl/recover/plan.h"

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

TEST_F(RecoveryPlanTest, KeepsACopyIfTheMemberCanRunBesideIt) {
  facts_.db_bytes = 100'000'000;
  facts_.free_bytes = 160'000'000 - 1;
  EXPECT_TRUE(says("will be deleted") && says("needs 160 MB") && !facts_.keeps_copy());
  ++facts_.free_bytes;
  EXPECT_TRUE(says("A copy of this member's data") && facts_.keeps_copy());
  facts_.wants_copy = false;
  EXPECT_TRUE(says("will be deleted") && !facts_.keeps_copy());
  facts_.wants_copy.reset();
  facts_.survivors.members.front().condition = node::Condition::kDiffers;
  EXPECT_TRUE(says("A copy of this member's data") && !says("will be deleted"));
  facts_.later = later_;
  EXPECT_FALSE(facts_.keeps_copy() || says("will be deleted"));
}

TEST_F(RecoveryPlanTest, NeedsConsentIfTheCopyDoesNotFit) {
  facts_.survivors.members.front().condition = node::Condition::kDiffers;
  facts_.db_bytes = 100'000'000;
  facts_.free_bytes = 160'000'000;
  EXPECT_TRUE(plan_recovery(facts_));
  --facts_.free_bytes;
  EXPECT_TRUE(says("refused: cannot keep a copy") && says("needs 160 MB"));
  facts_.wants_copy = false;
  EXPECT_TRUE(says("will be deleted") && !facts_.keeps_copy());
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

TEST_F(RecoveryPlanTest, SaysWhyWritesMayBeLost) {
  facts_.verdict.kind = policy::QuorumVerdict::Kind::kMayLoseWrites;
  facts_.verdict.is_due_to_change = true;
  EXPECT_TRUE(says("do not meet every quorum of an earlier or later membership"));
  EXPECT_FALSE(says("Without the ticket"));
  facts_.verdict.is_due_to_witness = true;
  EXPECT_TRUE(says("may have won the witness's ticket") && says("Without the ticket"));
}

TEST_F(RecoveryPlanTest, WarnsThatALearnerStopsTheVoters) {
  EXPECT_FALSE(says("Voters that still run will exit"));
  facts_.survivors.members.front().member.is_learner = true;
  EXPECT_TRUE(says("Voters that still run will exit"));
}

}  // namespace
}  // namespace etcd::utl
