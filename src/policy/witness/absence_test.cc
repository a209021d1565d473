#include "policy/witness/absence.h"

#include <gtest/gtest.h>

namespace etcd::policy {
namespace absence_test {

using namespace std::chrono_literals;

// Member 1 leads, and member 2 has all entries. The election timeout is a second.
class AbsenceTest : public ::testing::Test {
 protected:
  AbsenceTest() {
    pair_.partner = MemberId(2);
    raft_.id = raft_.leader = MemberId(1);
    raft_.role = raft::Role::kLeader;
    raft_.last = raft_.committed = LogIndex(10);
    partner_.id = MemberId(2);
    partner_.match = LogIndex(10);
    partner_.state = raft::ProgressState::kReplicate;
    pass(0s);
  }

  const Absence& pass(Absence::Time time) {
    now_ += time;
    absence_.observe(pair_, now_);
    return absence_;
  }
  void follow() {
    raft_.role = raft::Role::kFollower;
    raft_.leader = MemberId(2);
  }
  void continue_alone() {
    EXPECT_TRUE(pass(1s).wants_alone());
    raft_.is_alone = true;
    pair_.silence = 0s;
    pair_.is_gone = false;
  }
  // Returns how many seconds the partner has to keep up until the leader waits for it again.
  int probation() {
    int seconds = 0;
    for (pass(0s); absence_.wants_alone() && seconds < 2000; ++seconds) pass(1s);
    raft_.is_alone = false;
    return seconds;
  }
  void fall_silent() {
    pair_.silence = 1s;
    continue_alone();
  }
  int probation_after_silence() {
    fall_silent();
    return probation();
  }

  node::PairStatus pair_;
  raft::RaftStatus& raft_ = pair_.raft;
  raft::ProgressStatus& partner_ = raft_.progress.emplace_back();
  Absence::Time now_ = 1h;
  Absence absence_{1s, now_};
};

TEST_F(AbsenceTest, WantsToBeAloneFromItsStartUntilThePartnerIsInStep) {
  EXPECT_TRUE(Absence(1s, now_).wants_alone());
  EXPECT_TRUE(pass(1h).is_in_step());
  EXPECT_FALSE(absence_.wants_alone());
}

TEST_F(AbsenceTest, WaitsOneTimeoutAsLeaderAndTwoAsFollower) {
  const auto is_missing_after = [&](Absence::Time silence) {
    pair_.silence = silence;
    return pass(0s).is_missing();
  };
  EXPECT_FALSE(is_missing_after(999ms));
  EXPECT_TRUE(is_missing_after(1s));
  follow();
  EXPECT_TRUE(is_missing_after(1100ms)) << "It has stepped down because of the silence.";
  EXPECT_FALSE(is_missing_after(0s));
  EXPECT_FALSE(is_missing_after(1999ms));
  EXPECT_TRUE(is_missing_after(2s));
}

TEST_F(AbsenceTest, DoesNotWaitAfterARefusedConnection) {
  follow();
  pair_.is_gone = true;
  EXPECT_TRUE(pass(0s).is_missing());
  EXPECT_FALSE(absence_.is_in_step());
}

TEST_F(AbsenceTest, WaitsTwoTimeoutsWithoutALeader) {
  follow();
  raft_.leader = MemberId(0);
  EXPECT_FALSE(pass(1999ms).is_missing());
  EXPECT_TRUE(pass(1ms).is_missing());
}

TEST_F(AbsenceTest, WaitsFiveTimeoutsWithoutProgress) {
  raft_.last = LogIndex(12);
  partner_.match = LogIndex(11);
  EXPECT_FALSE(pass(4s).is_missing());
  EXPECT_FALSE(pass(4999ms).is_missing());
  EXPECT_TRUE(pass(1ms).is_missing());
}

TEST_F(AbsenceTest, MeasuresTheLagInTime) {
  const auto is_in_step_after = [&](Absence::Time time) {
    partner_.match = raft_.committed;
    raft_.last = raft_.committed = LogIndex(raft_.committed.value + 1000);
    return pass(time).is_in_step();
  };
  EXPECT_TRUE(is_in_step_after(499ms));
  EXPECT_FALSE(is_in_step_after(500ms));
  EXPECT_TRUE(is_in_step_after(100ms));
  partner_.state = raft::ProgressState::kProbe;
  EXPECT_FALSE(is_in_step_after(100ms));
}

TEST_F(AbsenceTest, WaitsTenTimeoutsAfterEachRelapseAndForgetsOldFailures) {
  for (const int seconds : {0, 10, 10, 10}) EXPECT_EQ(probation_after_silence(), seconds);
  pass(640s);
  EXPECT_EQ(probation_after_silence(), 0);
}

TEST_F(AbsenceTest, DoesNotCountRestartsAsRelapses) {
  for (int restart = 0; restart < 3; ++restart) {
    pair_.is_gone = true;
    continue_alone();
    EXPECT_EQ(probation(), 0);
  }
  EXPECT_EQ(probation_after_silence(), 0);
}

TEST_F(AbsenceTest, DoesNotRestartTheProbation) {
  probation_after_silence();
  for (const Absence::Time silence : {500ms, 1500ms}) {
    fall_silent();
    pass(0s);
    pair_.silence = silence;
    EXPECT_TRUE(pass(7s).is_on_probation());
    pair_.silence = 0s;
    EXPECT_EQ(probation(), 3);
    EXPECT_FALSE(absence_.is_on_probation());
  }
}

TEST_F(AbsenceTest, StaysAloneAfterTheProbationUntilThePartnerIsInStep) {
  probation_after_silence();
  fall_silent();
  pass(0s);
  pair_.silence = 20s;
  EXPECT_TRUE(pass(20s).wants_alone());
  pair_.silence = 0s;
  EXPECT_EQ(probation(), 0);
}

TEST_F(AbsenceTest, EndsTheProbationIfThePartnerRestarts) {
  probation_after_silence();
  fall_silent();
  pair_.is_gone = true;
  continue_alone();
  EXPECT_EQ(probation(), 0);
}

TEST_F(AbsenceTest, EndsTheProbationOnRequest) {
  probation_after_silence();
  fall_silent();
  absence_.end_probation();
  EXPECT_EQ(probation(), 0);
}

TEST_F(AbsenceTest, NoticesAStallOfItsOwnDisk) {
  EXPECT_FALSE(pass(1h).is_own_disk_stalled());
  raft_.unpersisted_batches = 2;
  EXPECT_FALSE(pass(999ms).is_own_disk_stalled());
  EXPECT_TRUE(pass(1ms).is_own_disk_stalled());
  raft_.durable = LogIndex(9);
  EXPECT_FALSE(pass(1ms).is_own_disk_stalled());
}

}  // namespace absence_test
}  // namespace etcd::policy
