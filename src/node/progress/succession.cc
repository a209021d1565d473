#include "node/progress/succession.h"

#include <algorithm>
#include <tuple>

#include "base/plant.h"

namespace etcd::node {

namespace {

// With the member whose peers they are.
bool are_a_quorum(std::ptrdiff_t peers, std::size_t voters) {
  return static_cast<std::size_t>(peers) + 1 > voters / 2;
}

bool is_linked(const MemberState& state, MemberId peer) {
  return std::ranges::count(state.linked, peer) > 0;
}

// If the entries have arrived, the follower only waits for its disk.
bool lacks_entries(const Candidate& candidate, Term term) {
  const std::optional<MemberState>& state = candidate.state;
  const bool has_them = state && state->last_term == term && state->last_index > candidate.match;
  return candidate.is_blocked && !has_them;
}

// A member without a state is assumed to reach those that the leader hears.
bool would_have_quorum(const Candidate& candidate, const LeaderInTrouble& leader) {
  std::ptrdiff_t peers = std::ssize(leader.candidates) - 1;
  if (candidate.state) {
    peers = std::ssize(candidate.state->linked) - (is_linked(*candidate.state, leader.id) ? 1 : 0);
  }
  const bool has_bad_link = lacks_entries(candidate, leader.term) || candidate.loses_large_packets;
  return are_a_quorum(peers + (has_bad_link ? 0 : 1), leader.voters);
}

bool may_succeed(const Candidate& candidate, const LeaderInTrouble& leader, Trouble trouble) {
  const std::optional<MemberState>& state = candidate.state;
  if (state && state->condition == Condition::kDiffers) return false;
  if (trouble == Trouble::kNotApplying && !(state && state->applied > leader.applied)) return false;
  if (trouble != Trouble::kCannotCommit && candidate.is_blocked) return false;
  return would_have_quorum(candidate, leader) || PLANTED(steps_down_without_a_successor);
}

// No member may lose its leader by the change. A leader without a state may have all others.
bool is_as_well_linked(const MemberState& state, const MemberState* leader, std::size_t voters) {
  const auto is_kept = [&](MemberId id) { return id == state.member || is_linked(state, id); };
  if (leader == nullptr) return state.linked.size() + 1 == voters;
  return are_a_quorum(std::ssize(state.linked), voters) &&
         std::ranges::all_of(leader->linked, is_kept);
}

}  // namespace

Trouble trouble_of(const LeaderInTrouble& leader) {
  const auto have_quorum = [&](const auto& condition) {
    return are_a_quorum(std::ranges::count_if(leader.candidates, condition), leader.voters);
  };
  const auto gets_entries = [&](const Candidate& one) { return !lacks_entries(one, leader.term); };
  const auto gets_all = [&](const Candidate& one) {
    return gets_entries(one) && !one.loses_large_packets;
  };
  const auto works = [&](const Candidate& one) { return gets_all(one) && !one.is_unconnected; };
  if (!are_a_quorum(std::ssize(leader.candidates), leader.voters)) return Trouble::kNone;
  if (!have_quorum(gets_entries)) return Trouble::kCannotCommit;
  if (!have_quorum(gets_all)) return Trouble::kLosesLargePackets;
  if (!have_quorum(works)) return Trouble::kUnreachable;
  return leader.is_applying ? Trouble::kNone : Trouble::kNotApplying;
}

const Candidate* choose_successor(const LeaderInTrouble& leader) {
  const Trouble trouble = trouble_of(leader);
  if (trouble == Trouble::kNone) return nullptr;
  // A transfer fails unless its target gets all entries.
  const auto rank = [&](const Candidate& one) {
    const MemberState state = one.state.value_or(MemberState{.can_lead = true});
    return std::tuple(!one.loses_large_packets, one.match >= leader.applied, state.can_lead,
                      state.linked.size(), state.priority, one.match);
  };
  const Candidate* best = nullptr;
  for (const Candidate& candidate : leader.candidates) {
    if (!may_succeed(candidate, leader, trouble)) continue;
    if (best == nullptr || rank(candidate) > rank(*best)) best = &candidate;
  }
  return best;
}

MemberId highest_priority(MemberId leader, std::size_t voters,
                          const std::vector<MemberState>& states) {
  const auto found = std::ranges::find(states, leader, &MemberState::member);
  const MemberState* const leading = found == states.end() ? nullptr : &*found;
  const std::int64_t present = leading == nullptr ? 0 : leading->priority;
  std::pair<std::int64_t, MemberId> best(present, MemberId(0));
  for (const MemberState& state : states) {
    const bool is_fit = state.can_lead && state.leader == leader &&
                        state.stopping == Stopping::kNo && is_linked(state, leader) &&
                        is_as_well_linked(state, leading, voters);
    if (state.priority > present && (is_fit || PLANTED(priority_outranks_health)))
      best = std::max(best, {state.priority, state.member});
  }
  return best.second;
}

}  // namespace etcd::node
