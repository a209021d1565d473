// RunningMember: what the parts of a Caretaker use. All of it outlives them.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <mutex>
#include <vector>

#include "node/board.h"
#include "node/contact.h"
#include "node/node.h"
#include "node/peers/survey.h"
#include "node/repair/jobs.h"
#include "node/repair/repair_task.h"

namespace etcd::node {

struct RunningMember {
  Node& node;
  const Board& board;
  const Contact& contact;
  RepairJobs& jobs;
  const AskPeer& ask;
  RepairSite site;
  ClusterId cluster_id;
  MemberId id;
  std::chrono::nanoseconds election_timeout;
  std::mutex& wal_mutex;  // The disk stage holds it while it writes.
  // Opens the client ports, though the member may not have published itself.
  std::function<void()> serve_clients = {};
  // Calls back, on another thread, with what the state page shows.
  std::function<void(std::function<void(MemberState)>)> read_state = {};

  // Asks the other members for their state. `step` gets the reports as a job.
  template <typename Step>
  void survey_others(Step step) const {
    std::vector<cluster::Member> others = node.cluster()->members;
    std::erase_if(others, [&](const cluster::Member& other) { return other.id == id || !ask; });
    survey(ask, cluster_id, others, jobs.then(std::move(step)));
  }
  std::size_t count_voters() const {
    const auto view = node.cluster();
    return static_cast<std::size_t>(
        std::ranges::count(view->members, false, &cluster::Member::is_learner));
  }
};

// Returns true if that very member runs and takes part in raft. Go's members only show that they
// run.
inline bool is_taking_part(const MemberReport& report) {
  if (!report.state) return report.is_reachable;
  const Condition condition = report.state->condition;
  return report.own_state() != nullptr &&
         (condition == Condition::kSound || condition == Condition::kDamaged);
}

inline bool is_sound_voter(const MemberReport& report) {
  return !report.member.is_learner && is_taking_part(report) &&
         (!report.state || report.state->condition == Condition::kSound);
}

}  // namespace etcd::node
