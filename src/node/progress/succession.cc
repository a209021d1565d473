#include "node/progress/succession.h"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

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

// If the entries have arrived, the follower only waits for its disk. If it declines them, no other
// leader would do better.
bool lacks_entries(const Candidate& candidate, Term term) {
  const std::optional<MemberState>& state = candidate.state;
  const bool has_them = state && state->last_term == term && state->last_index > candidate.match;
  return candidate.is_blocked && !has_them && !(state && state->declines_entries);
}

bool takes_entries(const MemberState& state) {
  return !state.has_full_disk && !state.declines_entries;
}

bool takes_part_in_raft(const MemberState& state) {
  return state.condition != Condition::kDiffers && state.condition != Condition::kRepairing &&
         state.condition != Condition::kEmpty;
}

// A member without a state counts as healthy, but comes after those that are known to be.
auto rank_of(const Candidate& one) {
  static const MemberState kUnknown{.can_lead = true};
  const MemberState& state = one.state ? *one.state : kUnknown;
  const bool stays = state.stopping == Stopping::kNo && state.condition != Condition::kLeaving;
  const auto health =
      std::tuple(!one.loses_large_packets, one.keeps_up, stays, takes_entries(state),
                 !state.is_strained, state.condition == Condition::kSound, one.is_reachable);
  // A member with a negative priority would pass the lead on, even to one that has just started.
  const auto merit =
      std::tuple(state.priority >= 0, state.can_lead, state.linked.size(), state.priority);
  return std::tuple(health, merit, one.match, one.active_since_ns != 0, -one.active_since_ns,
                    one.id);
}

// Whether the candidate is free of the trouble that the leader has.
bool would_do_better(const Candidate& candidate, const LeaderInTrouble& leader, Trouble trouble) {
  const std::optional<MemberState>& state = candidate.state;
  switch (trouble) {
    case Trouble::kNone: return false;
    case Trouble::kCannotCommit: return true;
    case Trouble::kLosesLargePackets:
    case Trouble::kUnreachable: return !candidate.is_blocked;
    case Trouble::kNotApplying:
      return !candidate.is_blocked && state && state->applied > leader.applied;
    case Trouble::kDbStalled:
    case Trouble::kFullDisk:
    case Trouble::kSlowDisk: return !candidate.is_blocked && (!state || takes_entries(*state));
  }
  return false;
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

// No member may lose its leader by the change. A leader without a state may have all others.
bool is_as_well_linked(const MemberState& state, const MemberState* leader, std::size_t voters) {
  const auto is_kept = [&](MemberId id) { return id == state.member || is_linked(state, id); };
  if (leader == nullptr) return state.linked.size() + 1 == voters;
  return are_a_quorum(std::ssize(state.linked), voters) &&
         std::ranges::all_of(leader->linked, is_kept);
}

}  // namespace

std::vector<Candidate> rank_successors(std::vector<Candidate> candidates) {
  std::erase_if(candidates,
                [](const Candidate& one) { return one.state && !takes_part_in_raft(*one.state); });
  std::ranges::sort(candidates, std::greater(), rank_of);
  return candidates;
}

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
  return leader.own_trouble;
}

MemberId choose_successor(const LeaderInTrouble& leader) {
  const Trouble trouble = trouble_of(leader);
  for (const Candidate& candidate : rank_successors(leader.candidates)) {
    if (would_do_better(candidate, leader, trouble) &&
        (would_have_quorum(candidate, leader) || PLANTED(steps_down_without_a_successor)))
      return candidate.id;
  }
  return MemberId(0);
}

MemberId highest_priority(MemberId leader, std::size_t voters,
                          const std::vector<MemberState>& states) {
  const auto found = std::ranges::find(states, leader, &MemberState::member);
  const MemberState* const leading = found == states.end() ? nullptr : &*found;
  const std::int64_t present = leading == nullptr ? 0 : leading->priority;
  std::vector<Candidate> higher;
  for (const MemberState& state : states) {
    const bool is_fit = state.can_lead && state.leader == leader &&
                        state.stopping == Stopping::kNo && is_linked(state, leader) &&
                        is_as_well_linked(state, leading, voters);
    if (state.priority > present && (is_fit || PLANTED(priority_outranks_health)))
      higher.push_back({.id = state.member, .state = state});
  }
  higher = rank_successors(std::move(higher));
  return higher.empty() ? MemberId(0) : higher.front().id;
}

bool are_a_working_quorum(const std::vector<MemberReport>& reports, std::size_t voters) {
  const auto works = [](const MemberReport& report) {
    if (!report.state) return report.is_reachable;
    const MemberState* const state = report.own_state();
    return state != nullptr && takes_part_in_raft(*state) && takes_entries(*state) &&
           !state->is_strained;
  };
  return static_cast<std::size_t>(std::ranges::count_if(reports, works)) > voters / 2;
}

}  // namespace etcd::node
