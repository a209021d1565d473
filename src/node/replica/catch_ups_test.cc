#include "node/replica/catch_ups.h"

#include <gtest/gtest.h>

namespace etcd::node {
namespace {

constexpr MemberId kSlow{3};
constexpr Term kTerm{2};
constexpr LogIndex kCompactTo{100};
constexpr std::int64_t kNow = 1'000'000'000;

raft::RaftStatus leader_with(std::uint64_t match) {
  raft::RaftStatus status;
  status.role = raft::Role::kLeader;
  status.progress.emplace_back().id = kSlow;
  status.progress.back().match = LogIndex(match);
  return status;
}

TEST(CatchUps, ASnapshotOnItsWayHoldsTheLogHoweverLongItTakes) {
  CatchUps catch_ups;
  catch_ups.sending(kSlow, kTerm, 0);
  EXPECT_FALSE(catch_ups.settle(leader_with(1000), kCompactTo, kNow + 100 * CatchUps::kPatienceNs));
  EXPECT_FALSE(catch_ups.empty());
}

TEST(CatchUps, AMemberHoldsTheLogUntilItHasTheEntriesThatAreToGo) {
  CatchUps catch_ups;
  catch_ups.sending(kSlow, kTerm, 0);
  catch_ups.sent({kSlow, kTerm, true}, kNow);
  EXPECT_FALSE(catch_ups.settle(leader_with(0), kCompactTo, kNow));
  EXPECT_FALSE(catch_ups.settle(leader_with(99), kCompactTo, kNow + CatchUps::kPatienceNs - 1));
  EXPECT_TRUE(catch_ups.settle(leader_with(100), kCompactTo, kNow + 1));
  EXPECT_TRUE(catch_ups.empty());
}

TEST(CatchUps, AMemberThatDoesNotComeBackIsNotWaitedForWithoutEnd) {
  CatchUps catch_ups;
  catch_ups.sending(kSlow, kTerm, 0);
  catch_ups.sent({kSlow, kTerm, true}, kNow);
  EXPECT_TRUE(catch_ups.settle(leader_with(0), kCompactTo, kNow + CatchUps::kPatienceNs));
}

TEST(CatchUps, AMemberThatGetsOnIsWaitedForHoweverLongItTakes) {
  CatchUps catch_ups;
  catch_ups.sending(kSlow, kTerm, 0);
  catch_ups.sent({kSlow, kTerm, true}, kNow);
  std::int64_t now_ns = kNow;
  for (std::uint64_t match = 1; match <= 6; ++match) {
    now_ns += CatchUps::kPatienceNs / 3;
    EXPECT_FALSE(catch_ups.settle(leader_with(match), kCompactTo, now_ns)) << match;
  }
  EXPECT_FALSE(catch_ups.settle(leader_with(6), kCompactTo, now_ns + CatchUps::kPatienceNs - 1));
  EXPECT_TRUE(catch_ups.settle(leader_with(6), kCompactTo, now_ns + CatchUps::kPatienceNs));
}

TEST(CatchUps, ASnapshotThatDidNotArriveHoldsNothing) {
  CatchUps catch_ups;
  catch_ups.sending(kSlow, kTerm, 0);
  catch_ups.sent({kSlow, kTerm, false}, kNow);
  EXPECT_TRUE(catch_ups.empty());
}

TEST(CatchUps, TheEndOfAnEarlierTermsSnapshotSaysNothingOfTheNext) {
  CatchUps catch_ups;
  catch_ups.sending(kSlow, kTerm, 0);
  catch_ups.sending(kSlow, kTerm.next(), 0);
  catch_ups.sent({kSlow, kTerm, false}, kNow);
  EXPECT_FALSE(catch_ups.empty());
  catch_ups.sent({kSlow, kTerm.next(), false}, kNow);
  EXPECT_TRUE(catch_ups.empty());
}

TEST(CatchUps, AMemberThatIsRemovedAndAnEndedTermHoldNothing) {
  CatchUps removed;
  removed.sending(kSlow, kTerm, 0);
  removed.sent({kSlow, kTerm, true}, kNow);
  raft::RaftStatus without = leader_with(0);
  without.progress.clear();
  EXPECT_TRUE(removed.settle(without, kCompactTo, kNow));

  CatchUps deposed;
  deposed.sending(kSlow, kTerm, 0);
  deposed.sent({kSlow, kTerm, true}, kNow);
  raft::RaftStatus follower = leader_with(0);
  follower.role = raft::Role::kFollower;
  EXPECT_TRUE(deposed.settle(follower, kCompactTo, kNow));
}

TEST(CatchUps, TheLogIsHeldUntilTheLastOfThemIsThrough) {
  CatchUps catch_ups;
  catch_ups.sending(kSlow, kTerm, 0);
  catch_ups.sending(MemberId(4), kTerm, 0);
  catch_ups.sent({kSlow, kTerm, true}, kNow);
  EXPECT_FALSE(catch_ups.settle(leader_with(100), kCompactTo, kNow));
  EXPECT_FALSE(catch_ups.empty());
  catch_ups.sent({MemberId(4), kTerm, true}, kNow);
  EXPECT_TRUE(catch_ups.settle(leader_with(100), kCompactTo, kNow));
}

// So that a member of a large and busy cluster arrives at all.
TEST(CatchUps, TheLogIsHeldForEachUpToTheSizeOfItsSnapshot) {
  constexpr std::size_t kPart = CatchUps::kLeastHeldBytes / 16;
  const std::vector<raft::Entry> entry = {{Term(1), LogIndex(1), raft::EntryType::kNormal, base::SharedBytes(std::string(kPart, 'x'))}};
  const raft::Entries part(entry);
  CatchUps catch_ups;
  catch_ups.sending(MemberId(4), kTerm, 2 * CatchUps::kLeastHeldBytes);
  for (int i = 0; i < 16; ++i) catch_ups.committed(part);
  catch_ups.sending(kSlow, kTerm, kPart);
  for (int i = 0; i < 16; ++i) catch_ups.committed(part);
  EXPECT_FALSE(catch_ups.settle(leader_with(0), kCompactTo, kNow));
  catch_ups.committed(part);
  EXPECT_TRUE(catch_ups.settle(leader_with(0), kCompactTo, kNow));
  catch_ups.sent({kSlow, kTerm, true}, kNow);
  EXPECT_TRUE(catch_ups.empty());
  catch_ups.sending(kSlow, kTerm, kPart);
  EXPECT_FALSE(catch_ups.settle(leader_with(0), kCompactTo, kNow)) << "the next one begins anew";
}

}  // namespace
}  // namespace etcd::node
