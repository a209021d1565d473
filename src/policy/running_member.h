// RunningMember: what the policies of a running member use. All of it outlives them.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <vector>

#include "node/node_access.h"
#include "node/peers/survey.h"
#include "policy/options.h"

namespace etcd::policy {

struct RunningMember : node::NodeAccess {
  const node::AskPeer& ask;
  RepairSite site;
  ClusterId cluster_id;
  MemberId id;
  std::chrono::nanoseconds election_timeout;
  // Opens the client ports, though the member may not have published itself.
  std::function<void()> serve_clients = {};

  // Asks the other members for their state. `step` gets the reports as a job.
  template <typename Step>
  void survey_others(Step step) const {
    std::vector<cluster::Member> others = node.cluster()->members;
    std::erase_if(others, [&](const cluster::Member& other) { return other.id == id || !ask; });
    node::survey(ask, cluster_id, others, jobs.then(std::move(step)));
  }
  std::size_t count_voters() const {
    const auto view = node.cluster();
    return static_cast<std::size_t>(
        std::ranges::count(view->members, false, &cluster::Member::is_learner));
  }
};

// Returns true if that very member runs and takes part in raft. Go's members only show that they
// run.
inline bool is_taking_part(const node::MemberReport& report) {
  if (!report.state) return report.is_reachable;
  const node::Condition condition = report.state->condition;
  return report.own_state() != nullptr &&
         (condition == node::Condition::kSound || condition == node::Condition::kDamaged);
}

inline bool is_sound_voter(const node::MemberReport& report) {
  return !report.member.is_learner && is_taking_part(report) &&
         (!report.state || report.state->condition == node::Condition::kSound);
}

}  // namespace etcd::policy
