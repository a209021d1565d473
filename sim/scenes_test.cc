#include <gtest/gtest.h>

#include "sim/world.h"

namespace etcd::sim {
namespace {

// A few seeds of the scene: nothing is violated, and it was played to its end at least once in them.
void play(Scene scene) {
  std::uint64_t played = 0;
  // Some scenes come to their end in only one world of four.
  for (std::uint64_t seed = 1; seed <= 3 || (played == 0 && seed <= 12); ++seed) {
    const Report report = World(draw_scene(seed, scene), 100).run();
    EXPECT_FALSE(report.violation) << "seed " << seed << ": " << *report.violation << "\n" << report.trace;
    played += report.scenes_played;
  }
  EXPECT_GT(played, 0U);
}

TEST(Scenes, EntriesOfOlderTermsAreNotCommittedByCounting) { play(Scene::kFigureEight); }
TEST(Scenes, ASnapshotIsInstalledDuringADefragmentation) { play(Scene::kSnapshotDuringDefragmentation); }
TEST(Scenes, ASnapshotIsInstalledDuringACompaction) { play(Scene::kSnapshotDuringCompaction); }
TEST(Scenes, ALearnerBeginsWithASnapshot) { play(Scene::kSnapshotToLearner); }
TEST(Scenes, TwoSnapshotsComeInQuickSuccession) { play(Scene::kTwoSnapshots); }
TEST(Scenes, TheSenderOfASnapshotDiesHalfWay) { play(Scene::kSenderDies); }
TEST(Scenes, ASnapshotComesLate) { play(Scene::kLateSnapshot); }
TEST(Scenes, AllOthersAreLostAndTheOneThatIsLeftGrowsAgain) { play(Scene::kAloneByForce); }
TEST(Scenes, ALeaderWhoseDiskHangsIsSucceeded) { play(Scene::kDiskHangs); }
TEST(Scenes, ADbIsAheadOfItsLog) {
  play(Scene::kDbAheadOfLog);
}
TEST(Scenes, ALeaderStandsStillUntilALeaseIsOver) {
  play(Scene::kLeaderStandsStill);
}
TEST(Scenes, AllMembersAreRestartedInTurn) {
  play(Scene::kRollingRestart);
}
TEST(Scenes, KeepsTheAlarmOfAMemberWhoseDbStaysFull) {
  play(Scene::kOneDbStaysFull);
}
TEST(Scenes, ShrinksADbUnderTheReadersOfSnapshots) {
  play(Scene::kShrinkUnderSnapshots);
}
TEST(Scenes, AnswersEveryRequestAfterTheHostWasSuspended) {
  play(Scene::kSuspendedHost);
}
TEST(Scenes, RefusesADamagedSnapshot) {
  play(Scene::kDamagedSnapshot);
}
TEST(Scenes, NoticesThatADbRots) {
  play(Scene::kRottingDb);
}
TEST(Scenes, RepairsMembersWhoseDisksRot) {
  play(Scene::kRottingDisks);
}
TEST(Scenes, MakesThePodsOfAStatefulSetTheVoters) {
  play(Scene::kStatefulSet);
}
TEST(Scenes, KeepsSoundDataBesideASecondHistory) {
  play(Scene::kSecondHistory);
}
TEST(Scenes, FindsDamageUnderAnIndexFile) {
  play(Scene::kDamageUnderIndexFile);
}
TEST(Scenes, FencesAMemberWhoseStateDiffers) {
  play(Scene::kOneMemberDiffers);
}
TEST(Scenes, LosesNothingThatAMemberAppliedAheadOfItsLog) {
  play(Scene::kLogFallsBehind);
}
TEST(Scenes, ReplacesALeaderWhoseDiskStaysSlow) {
  play(Scene::kLeaderDiskStaysSlow);
}
TEST(Scenes, ServesBesideAMemberWithBadLinks) {
  play(Scene::kBadLinks);
}
TEST(Scenes, AnswersNoReadThroughAMemberThatLacksAWrite) {
  play(Scene::kStaleReads);
}
TEST(Scenes, AppliesNoRepeatedProposalTwice) {
  play(Scene::kLostProposals);
}
TEST(Scenes, ContinuesWithEitherMemberOfAPair) {
  play(Scene::kPair);
}
TEST(Scenes, AllLosePowerAtAnyStepOfAnInstallation) { play(Scene::kPowerLossDuringInstallation); }

}  // namespace
}  // namespace etcd::sim
