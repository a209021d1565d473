#include "member/lifecycle/shrink_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string_view>

namespace etcd::member {
namespace {

using ShrinkKind = ShrinkStep::Kind;

// Each letter is a voter: running, waiting, exiting, absent or silent. A capital is the local
// member. The ids begin with 1, and the names with "m-8", so that some have two digits. The wanted
// list, if there is one, has the first `wanted` voters.
ShrinkStep step_among(std::string_view letters, std::uint64_t leader = 1, std::size_t wanted = 0) {
  ShrinkFacts facts{.voters = {}, .self = {}, .leader = MemberId(leader), .has_list = wanted > 0};
  for (std::size_t i = letters.size(); i-- > 0;) {
    const std::size_t letter = std::string_view("rweasRWE").find(letters[i]);
    facts.voters.push_back({MemberId(i + 1), "m-" + std::to_string(i + 8),
                            static_cast<Presence>(letter % 5), i < wanted});
    if (letter >= 5) facts.self = MemberId(i + 1);
  }
  return plan_shrink(facts);
}

TEST(ShrinkPlan, ExitsAtOnceInARollingRestart) {
  for (const char* voters : {"rrE", "rEr", "Err", "rarrE", "E"})
    EXPECT_EQ(step_among(voters).kind, ShrinkKind::kExit) << voters;
}

TEST(ShrinkPlan, RemovesNobodyIfTheWholeClusterStops) {
  for (const char* voters : {"eEe", "aWw", "Eww", "raaaE"})
    EXPECT_EQ(step_among(voters).kind, ShrinkKind::kExit) << voters;
}

TEST(ShrinkPlan, BeginsWithoutAListOnlyIfTheLastMembersStopAtOnce) {
  for (const char* voters : {"rEe", "rwE", "rrrEe"})
    EXPECT_EQ(step_among(voters).kind, ShrinkKind::kBegin) << voters;
  for (const char* voters : {"rEa", "raE", "rrrEa", "rE", "rarEe"})
    EXPECT_EQ(step_among(voters).kind, ShrinkKind::kExit) << voters;
}

TEST(ShrinkPlan, RemovesOnlyMembersThatTheListOmits) {
  for (const char* voters : {"rE", "rEa", "raE", "rEe", "rrE"})
    EXPECT_EQ(step_among(voters, 1, 1).kind, ShrinkKind::kBegin) << voters;
  EXPECT_EQ(step_among("rrewW", 1, 3), (ShrinkStep{ShrinkKind::kRemove, MemberId(5)}));
}

TEST(ShrinkPlan, AwaitsTheListOnlyIfItsExitCostsTheQuorum) {
  for (const char* voters : {"rE", "rEa", "rEe", "rrEaa"})
    EXPECT_EQ(step_among(voters, 1, 5).kind, ShrinkKind::kAwaitList) << voters;
  for (const char* voters : {"rrE", "rEr", "rrrEe", "eEe", "Eaa"})
    EXPECT_EQ(step_among(voters, 1, 5).kind, ShrinkKind::kExit) << voters;
  for (const char* voters : {"Era", "rEs"})
    EXPECT_EQ(step_among(voters, 1, 5).kind, ShrinkKind::kLinger) << voters;
}

TEST(ShrinkPlan, LingersIfItIsNeededButNotInTheTail) {
  for (const char* voters : {"raaEr", "raarE", "Era"})
    EXPECT_EQ(step_among(voters).kind, ShrinkKind::kLinger) << voters;
}

TEST(ShrinkPlan, RemovesNobodyWhileAMemberOfTheTailIsSilent) {
  for (const char* voters : {"rEs", "rsE", "rrrEs", "rEas"})
    EXPECT_EQ(step_among(voters).kind, ShrinkKind::kLinger) << voters;
  EXPECT_EQ(step_among("rasW").kind, ShrinkKind::kWait);
  EXPECT_EQ(step_among("rsrrE").kind, ShrinkKind::kExit);
}

TEST(ShrinkPlan, RemovesThoseThatMayVanishFirstAndItselfLast) {
  EXPECT_EQ(step_among("reawW"), (ShrinkStep{ShrinkKind::kRemove, MemberId(3)}));
  EXPECT_EQ(step_among("rewW"), (ShrinkStep{ShrinkKind::kRemove, MemberId(2)}));
  EXPECT_EQ(step_among("rWw").kind, ShrinkKind::kWait);
  EXPECT_EQ(step_among("rwW"), (ShrinkStep{ShrinkKind::kRemove, MemberId(3)}));
  EXPECT_EQ(step_among("rW", 2), ShrinkStep{ShrinkKind::kMoveLeader});
}

// The last members get their signals in a random order, and take their steps in a random order.
// The wanted list changes at a random time.
class ScaleDown {
 public:
  ScaleDown(std::size_t from, std::size_t to, unsigned seed) : to_(to), random_(seed) {
    for (std::size_t i = 1; i <= from; ++i)
      voters_.push_back({MemberId(i), std::to_string(i), Presence::kRunning, true});
  }

  // Returns false if the quorum is lost at any time, or if the members never finish.
  bool run() {
    for (int steps = 0; steps < 10'000; ++steps) {
      const auto absent = std::ranges::count(voters_, Presence::kAbsent, &Voter::presence);
      if (2 * absent >= std::ssize(voters_)) return false;
      if (std::ssize(voters_) - absent == static_cast<std::ptrdiff_t>(to_)) return true;
      if (random_() % 10 == 0) {
        for (Voter& voter : voters_) voter.is_wanted = voter.id.value <= to_;
      }
      step(voters_[to_ + random_() % (voters_.size() - to_)]);
    }
    return false;
  }

 private:
  void step(Voter& voter) {
    if (voter.presence == Presence::kAbsent) return;
    if (voter.presence == Presence::kRunning) {
      voter.presence = Presence::kExiting;
      return;
    }
    const ShrinkStep next = plan_shrink({voters_, voter.id, MemberId(1), true});
    if (next.kind == ShrinkKind::kExit) voter.presence = Presence::kAbsent;
    if (next.kind == ShrinkKind::kBegin) voter.presence = Presence::kWaiting;
    if (next.kind != ShrinkKind::kRemove) return;
    EXPECT_GT(next.member.value, to_);
    std::erase_if(voters_, [&](const Voter& other) { return other.id == next.member; });
  }

  std::size_t to_;
  std::mt19937 random_;
  std::vector<Voter> voters_;
};

TEST(ShrinkPlan, KeepsTheQuorumInEveryOrderOfSignals) {
  for (std::size_t from = 2; from <= 7; ++from) {
    for (std::size_t to = 1; to < from; ++to) {
      for (unsigned seed = 0; seed < 200; ++seed)
        ASSERT_TRUE(ScaleDown(from, to, seed).run()) << from << " to " << to << ", seed " << seed;
    }
  }
}

}  // namespace
}  // namespace etcd::member
