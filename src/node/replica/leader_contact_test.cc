#include "node/replica/leader_contact.h"

#include <gtest/gtest.h>

namespace etcd::node {
namespace {

using namespace std::chrono_literals;

struct LeaderContactTest : ::testing::Test {
  LeaderContactTest() { pass(10s); }
  void pass(std::chrono::nanoseconds time) {
    now += time;
    EXPECT_FALSE(contact.begin_step({.now = now, .paused = 0s, .due = now}));
  }

  std::chrono::nanoseconds now{};
  LeaderContact contact{{.self = MemberId(1), .standstill = 500ms, .paused = 0s}};
};

TEST_F(LeaderContactTest, AddsPausesToTheDelayOfAStep) {
  EXPECT_FALSE(contact.begin_step({.now = 11s, .paused = 200ms, .due = 10701ms}));
  EXPECT_TRUE(contact.begin_step({.now = 12s, .paused = 400ms, .due = 11700ms}));
  EXPECT_EQ(contact.now_with_pauses(), 12400ms);
}

TEST_F(LeaderContactTest, DoesNotCountItsOwnStandstillAsSilence) {
  EXPECT_EQ(contact.silence_of(MemberId(2)), 0s);
  pass(100ms);
  EXPECT_TRUE(contact.begin_step({.now = now, .paused = 5s, .due = now}));
  EXPECT_EQ(contact.silence_of(MemberId(2)), 100ms);
}

TEST_F(LeaderContactTest, ReportsTheEndOfALongSilenceOnce) {
  contact.silence_of(MemberId(2));
  contact.note_gone(MemberId(2));
  pass(500ms);
  EXPECT_TRUE(contact.is_gone(MemberId(2)));
  EXPECT_TRUE(contact.hear(MemberId(2)));
  EXPECT_FALSE(contact.is_gone(MemberId(2)));
  pass(499ms);
  EXPECT_FALSE(contact.hear(MemberId(2)));
}

TEST_F(LeaderContactTest, CountsItselfButNoLearnerForAQuorum) {
  raft::ConfState conf;
  conf.voters = {MemberId(1), MemberId(2), MemberId(3)};
  conf.learners = {MemberId(4)};
  contact.silence_of(MemberId(4));
  contact.silence_of_quorum(conf);
  pass(1s);
  contact.hear(MemberId(3));
  pass(300ms);
  contact.hear(MemberId(4));
  EXPECT_EQ(contact.silence_of_quorum(conf), 300ms);
}

TEST_F(LeaderContactTest, KeepsTheNewestContact) {
  pass(3s);
  EXPECT_EQ(contact.time_without_contact(), 3s);
  contact.note_contact(1s);
  contact.note_contact(2s);
  EXPECT_EQ(contact.time_without_contact(), 1s);
}

TEST_F(LeaderContactTest, ReportsOnlyALongTimeWithoutALeader) {
  EXPECT_TRUE(contact.note_no_leader());
  pass(499ms);
  EXPECT_FALSE(contact.note_leader());
  EXPECT_TRUE(contact.note_no_leader());
  pass(500ms);
  EXPECT_FALSE(contact.note_no_leader());
  EXPECT_EQ(contact.time_without_leader(), 500ms);
  EXPECT_TRUE(contact.note_leader());
  EXPECT_FALSE(contact.note_leader());
}

TEST_F(LeaderContactTest, StaysUnsureUntilAllDoubtsHaveEnded) {
  contact.begin_doubt();
  contact.begin_doubt();
  contact.end_doubt();
  EXPECT_TRUE(contact.is_unsure());
  contact.end_doubt();
  EXPECT_FALSE(contact.is_unsure());
}

}  // namespace
}  // namespace etcd::node
