#include "node/progress/own_progress.h"

#include <algorithm>
#include <utility>

namespace etcd::node {

bool OwnProgress::tick(const raft::RaftStatus& raft, bool reaches_leader) {
  const bool follows = raft.leader != MemberId(0) && raft.leader != raft.id;
  const bool is_new_term = std::exchange(term_, raft.term) != raft.term;
  const bool has_applied = std::exchange(applied_, raft.applied) != raft.applied;
  const bool has_work = raft.committed > raft.applied;
  without_leaders_port_.tick(follows && !is_new_term && !reaches_leader);
  without_entries_.tick(!has_applied && !has_work && leaders_commit_ > raft.applied);
  without_applying_.tick(!has_applied && has_work);

  const bool is_time_to_ask = ++ticks_ % election_ticks_ == 0;
  if (is_time_to_ask) {
    keeps_up_ = std::exchange(is_answered_, false) &&
                std::min(raft.applied, raft.durable) >= leaders_commit_;
  }
  kept_up_.tick(follows && !is_new_term && reaches_leader && keeps_up_);
  return follows && is_time_to_ask;
}

void OwnProgress::learn_commit(LogIndex index) {
  leaders_commit_ = index;
  is_answered_ = true;
}

Stall OwnProgress::stall() const {
  const std::uint64_t link_ticks = kLinkTimeouts * election_ticks_;
  if (without_applying_.ticks() >= kApplyTimeouts * election_ticks_) return Stall::kNotApplying;
  if (without_entries_.ticks() >= link_ticks) return Stall::kNoEntries;
  if (without_leaders_port_.ticks() >= link_ticks) return Stall::kLeaderUnreachable;
  return Stall::kNone;
}

}  // namespace etcd::node
