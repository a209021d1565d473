#include "node/progress/own_progress.h"

#include <algorithm>
#include <utility>

namespace etcd::node {

bool OwnProgress::tick(const raft::RaftStatus& raft, const Link& to_leader) {
  const bool is_new_term = std::exchange(term_, raft.term) != raft.term;
  const bool has_applied = std::exchange(applied_, raft.applied) != raft.applied;
  const bool has_work = raft.committed > raft.applied;
  const bool is_behind = !has_applied && (has_work || leaders_commit_ > raft.applied);
  const bool is_receiving = to_leader.received_bytes - received_bytes_ >= kMinMovedBytes;
  if (!is_behind || is_receiving) received_bytes_ = to_leader.received_bytes;
  without_leaders_port_.tick(follows(raft) && !is_new_term && !to_leader.is_dialled);
  // A new leader answers only after its first commit, which may wait for this member's disk.
  without_answer_.tick(follows(raft) && !is_new_term && !has_applied && raft.durable == raft.last);
  without_entries_.tick(is_behind && !has_work && !is_receiving);
  without_applying_.tick(is_behind);

  const bool is_time_to_ask = ++ticks_ % election_ticks_ == 0;
  if (is_time_to_ask) {
    keeps_up_ = std::exchange(is_answered_, false) &&
                std::min(raft.applied, raft.durable) >= leaders_commit_;
  }
  kept_up_.tick(follows(raft) && !is_new_term && to_leader.is_dialled && keeps_up_);
  return follows(raft) && is_time_to_ask;
}

void OwnProgress::learn_commit(LogIndex index) {
  leaders_commit_ = index;
  is_answered_ = true;
  without_answer_.reset();
}

Stall OwnProgress::stall() const {
  const std::uint64_t link_ticks = kLinkTimeouts * election_ticks_;
  if (without_entries_.ticks() >= link_ticks) return Stall::kNoEntries;
  if (without_answer_.ticks() >= link_ticks + election_ticks_) return Stall::kNoAnswer;
  if (without_applying_.ticks() >= kApplyTimeouts * election_ticks_) return Stall::kNotApplying;
  if (without_leaders_port_.ticks() >= link_ticks) return Stall::kLeaderUnreachable;
  return Stall::kNone;
}

}  // namespace etcd::node
