#include "node/progress/succession.h"

#include <gtest/gtest.h>

#include <functional>
#include <vector>

namespace etcd::node {
namespace {

Candidate sound_candidate(std::uint64_t id) {
  return {.id = MemberId(id),
          .match = LogIndex(10),
          .is_reachable = true,
          .active_since_ns = 100,
          .state = MemberState{.member = MemberId(id), .linked = {MemberId(1)}, .can_lead = true}};
}

// Each flaw weighs more than all later ones together.
TEST(Succession, RanksByHealthThenPriorityThenTheLogThenTheOldestConnection) {
  const std::vector<std::function<void(Candidate&)>> flaws = {
      [](Candidate& one) { one.loses_large_packets = true; },
      [](Candidate& one) { one.keeps_up = false; },
      [](Candidate& one) { one.state->stopping = Stopping::kAfterRemoval; },
      [](Candidate& one) { one.state->has_full_disk = true; },
      [](Candidate& one) { one.state->is_strained = true; },
      [](Candidate& one) { one.state->condition = Condition::kDamaged; },
      [](Candidate& one) { one.is_reachable = false; },
      [](Candidate& one) { one.state->priority = -1; },
      [](Candidate& one) { one.state->can_lead = false; },
      [](Candidate& one) { one.state->linked.clear(); },
      [](Candidate& one) { one.match = LogIndex(9); },
      [](Candidate& one) { one.active_since_ns = 200; },
  };
  for (std::size_t worst = 0; worst < flaws.size(); ++worst) {
    Candidate worse = sound_candidate(3);
    Candidate better = sound_candidate(2);
    flaws[worst](worse);
    for (std::size_t later = worst + 1; later < flaws.size(); ++later) flaws[later](better);
    EXPECT_EQ(rank_successors({worse, better}).front().id, better.id) << "flaw " << worst;
  }
}

TEST(Succession, LeavesOutAFencedMemberAndKeepsAMemberOfGo) {
  Candidate fenced = sound_candidate(2);
  fenced.state->condition = Condition::kDiffers;
  Candidate of_go = sound_candidate(3);
  of_go.state.reset();
  const std::vector<Candidate> ranked = rank_successors({fenced, of_go});
  ASSERT_EQ(ranked.size(), 1U);
  EXPECT_EQ(ranked.front().id, of_go.id);
}

}  // namespace
}  // namespace etcd::node
