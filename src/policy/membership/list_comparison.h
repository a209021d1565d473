// ListComparison: after a start, and after each change of the membership, a member compares its
// list of members with those of the voters. It works with Go's members.
//
// Each member applies --max-learners by itself, so a member may refuse an addition that the others
// accept. Any difference is logged until it ends. A member is fenced only if a majority lists a
// voter that it does not know, and that voter runs: its quorums then need not overlap with theirs.
//
// Owner: Caretaker, on the worker's thread.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/peers/probe.h"
#include "policy/running_member.h"

namespace etcd::policy {

struct ListDifference {
  std::set<MemberId> ids = {};  // The member or one of the voters lists these, but not both.
  MemberId missed_voter = {};   // If it is not 0, the member has to be fenced.
};

// The member has had the list `own` before the probes, and again after a later read barrier. Pure.
ListDifference compare_lists(const cluster::View& own, const std::vector<node::PeerProbe>& probes);

class ListComparison {
 public:
  explicit ListComparison(const RunningMember& member) : member_(member) {}

  void schedule_round();

 private:
  using Probes = std::vector<node::PeerProbe>;

  void begin_round();
  void probe(const std::set<std::string>& urls, node::ProbeDepth depth,
             void (ListComparison::*next)(const Probes&));
  void look_for_difference(const Probes& probes);
  void confirm_difference(const Probes& probes);
  void act_on(const ListDifference& difference);

  const RunningMember& member_;
  // The own list and Board::membership_entries at the beginning of the round.
  std::shared_ptr<const cluster::View> view_;
  std::uint64_t entries_ = 0;
  std::optional<std::uint64_t> agreed_at_;  // `entries_` of the last round without a difference.
  std::chrono::nanoseconds next_line_ = {};
};

}  // namespace etcd::policy
