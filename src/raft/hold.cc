// One of two voters as a quorum by itself. The quorums are both voters, or the holder, so they
// intersect. The caller of Hold answers for the change from one holder to the next.

#include "base/plant.h"
#include "raft/core.h"

namespace etcd::raft {

void Raft::Core::on(Hold event) {
  const bool is_current =
      event.voters_version == voters_version_ || PLANTED(witness_outlasts_a_change_of_voters);
  const bool holds = event.holds && is_current;
  if (holds == held_.has_value()) return;
  if (!holds) return held_.reset();
  held_.emplace().voters = {config_.id};
  if (!is_alone()) return;
  if (role_ == Role::kLeader) return act_alone();
  if (leader_ == MemberId(0)) on(Campaign{});
}

void Raft::Core::end_hold() {
  ++voters_version_;
  if (!PLANTED(witness_outlasts_a_change_of_voters)) held_.reset();
}

bool Raft::Core::is_alone() const {
  if (!held_ || !members_.is_voter(config_.id) || members_.joint()) return false;
  const bool is_pair =
      members_.conf.voters.size() == 2 || PLANTED(witness_outlasts_a_change_of_voters);
  return is_pair && (!log_needs_both_voters() || PLANTED(witness_ignores_a_pending_change));
}

// Elections, commits, reads and the check of the quorum all count by this configuration.
const ConfState& Raft::Core::quorum_conf() const {
  return is_alone() ? *held_ : members_.conf;
}

bool Raft::Core::is_own_quorum() const {
  return (members_.singleton() && members_.is_voter(config_.id)) || is_alone();
}

// After any other change than these, a quorum of the new voters might lack the holder.
bool Raft::Core::needs_both_voters(const ConfChangeV2& change) const {
  if (change.changes.size() != 1 || change.transition != ConfChangeTransition::kAuto) return true;
  const ConfChangeSingle& single = change.changes.front();
  switch (single.type) {
    case ConfChangeType::kRemoveNode: return single.node_id == config_.id;
    case ConfChangeType::kAddLearnerNode: return members_.is_voter(single.node_id);
    case ConfChangeType::kUpdateNode: return false;
    default: return true;
  }
}

// The other voter may have applied a change that is only in the log here.
bool Raft::Core::log_needs_both_voters() const {
  for (LogIndex index = applied_; log_.has_conf_change(index, log_.last());) {
    index = log_.before_conf_change(index, log_.last()).next();
    const Entries entries = log_.range(index, index);
    const auto change = decode_any_conf_change(entries.front().type, entries.front().data);
    if (!change || needs_both_voters(*change)) return true;
  }
  return false;
}

// Finishes what has waited for the other voter.
void Raft::Core::act_alone() {
  if (maybe_commit()) {
    release_postponed_reads();
    broadcast_append();
  }
  leading_.reads.acknowledge(config_.id, leading_.reads.asked());
  answer_confirmed_reads();
}

}  // namespace etcd::raft
