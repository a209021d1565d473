#include "node/progress/own_progress.h"

#include <algorithm>
#include <utility>

namespace etcd::node {

namespace {

// In election timeouts. A call that waits for so long still has time to try another member.
constexpr std::uint64_t kFarBehindTimeouts = 4;
constexpr std::uint64_t kFallingBehindTimeouts = 2;

}  // namespace

bool OwnProgress::tick(const raft::RaftStatus& raft, const Link& to_leader, double tail_load) {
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
  const bool has_drained = std::exchange(tail_load_, tail_load) > tail_load;
  undrained_.tick(is_tail_full() && !has_drained);
  forget_commits();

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
  if (index > applied_) unapplied_.push_back({index, ticks_});
}

// Of the indexes that are old enough to show that the member is far behind, the newest is enough.
void OwnProgress::forget_commits() {
  while (!unapplied_.empty() && unapplied_[0].index <= applied_) unapplied_.pop_front();
  while (unapplied_.size() > 1 &&
         ticks_ - unapplied_[1].tick >= kFarBehindTimeouts * election_ticks_)
    unapplied_.pop_front();
}

bool OwnProgress::is_far_behind() const {
  return lag_ticks() >= kFarBehindTimeouts * election_ticks_;
}

bool OwnProgress::is_falling_behind() const {
  return std::max({lag_ticks(), without_applying_.ticks(), undrained_.ticks()}) >=
         kFallingBehindTimeouts * election_ticks_;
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
