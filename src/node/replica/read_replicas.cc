#include "node/replica/read_replicas.h"

#include <algorithm>

namespace etcd::node {

void ReadReplicas::observe(const raft::RaftStatus& raft, const Transport& transport) {
  lowest_match_.reset();
  std::map<MemberId, Snapshots> present;
  for (const raft::ProgressStatus& learner : raft.progress) {
    if (raft.role != raft::Role::kLeader || !learner.learner) continue;
    if (!transport.link(learner.id).is_replica) continue;
    present[learner.id] = replicas_[learner.id];
    // A new leader's match is 0 until the replica answers.
    const bool needs_snapshot = learner.match != LogIndex(0) && learner.match < raft.compacted;
    if (needs_snapshot) continue;
    lowest_match_ = std::min(lowest_match_.value_or(learner.match), learner.match);
  }
  replicas_.swap(present);
}

LogIndex ReadReplicas::limit_compaction(LogIndex index) const {
  return std::min(index, lowest_match_.value_or(index));
}

bool ReadReplicas::may_send_snapshot(MemberId to, std::chrono::nanoseconds now) const {
  const auto found = replicas_.find(to);
  if (found == replicas_.end() || !found->second.ended_at) return true;
  return now >= *found->second.ended_at + found->second.pause;
}

void ReadReplicas::on_snapshot_end(MemberId to, std::chrono::nanoseconds now) {
  const auto found = replicas_.find(to);
  if (found == replicas_.end()) return;
  auto& [ended_at, pause] = found->second;
  const bool is_repeated = ended_at && now - *ended_at < pause + 2 * kMaxPause;
  pause = is_repeated ? std::clamp<std::chrono::nanoseconds>(2 * pause, kFirstPause, kMaxPause)
                      : std::chrono::nanoseconds(0);
  ended_at = now;
}

}  // namespace etcd::node
