#include "member/lifecycle/shrink_plan.h"

#include <algorithm>
#include <ranges>
#include <tuple>

namespace etcd::member {

namespace {

// "etcd-10" comes after "etcd-9". A member that has never started has no name, and comes last.
bool comes_earlier(const Voter& a, const Voter& b) {
  const auto rank = [](const Voter& voter) {
    return std::tuple(voter.name.empty(), voter.name.size(), voter.name, voter.id);
  };
  return rank(a) < rank(b);
}

bool is_majority(std::ptrdiff_t part, std::ptrdiff_t whole) {
  return part > whole / 2;
}

}  // namespace

ShrinkStep plan_shrink(ShrinkFacts facts) {
  using enum ShrinkStep::Kind;
  std::vector<Voter>& voters = facts.voters;
  std::ranges::sort(voters, comes_earlier);
  const auto self = std::ranges::find(voters, facts.self, &Voter::id);
  const auto all = std::ssize(voters);
  const auto running = std::ranges::count(voters, Presence::kRunning, &Voter::presence);
  const auto absent = std::ranges::count(voters, Presence::kAbsent, &Voter::presence);
  if (self == voters.end() || running == 0 || !is_majority(all - absent, all)) return {kExit};

  const auto stays = [](const Voter& one) {
    return one.is_wanted || one.presence == Presence::kRunning;
  };
  const auto tail = std::ranges::find_if(voters | std::views::reverse, stays).base();
  if (self < tail || !is_majority(running, tail - voters.begin())) {
    if (is_majority(running, all)) return {kExit};
    const auto may_run = [](const Voter& one) {
      return one.presence == Presence::kRunning || one.presence == Presence::kSilent;
    };
    const bool may_be_in_tail = self->is_wanted && std::none_of(self, voters.end(), may_run);
    return {may_be_in_tail ? kAwaitList : kLinger};
  }
  // A silent member either keeps running, or is exiting and will be absent in a moment.
  if (std::ranges::count(tail, voters.end(), Presence::kSilent, &Voter::presence) > 0)
    return {self->presence == Presence::kWaiting ? kWait : kLinger};
  if (self->presence != Presence::kWaiting) {
    const bool stop_at_once = absent == 0 && tail + 1 != voters.end();
    return {facts.has_list || stop_at_once ? kBegin : kExit};
  }

  // A leader that removes itself may exit before the others know that the removal is committed.
  if (facts.leader == facts.self) return {kMoveLeader};
  for (const Presence gone : {Presence::kAbsent, Presence::kExiting}) {
    const auto found = std::ranges::find(tail, voters.end(), gone, &Voter::presence);
    if (found != voters.end()) return {kRemove, found->id};
  }
  return self + 1 == voters.end() ? ShrinkStep{kRemove, facts.self} : ShrinkStep{kWait};
}

}  // namespace etcd::member
