#include "node/progress/follower_progress.h"

#include <utility>

namespace etcd::node {

// A member that returns needs a moment to connect, and to find its place in the log. So its times
// count only while it is heard.
bool FollowerProgress::tick(const raft::ProgressStatus& progress, const raft::RaftStatus& leader,
                            const Link& link, bool is_heard) {
  const bool has_acknowledged = std::exchange(match_, progress.match) != progress.match;
  const bool is_owed =
      is_heard && progress.match < leader.last && !has_acknowledged &&
      (progress.state != raft::ProgressState::kSnapshot || progress.has_missed_snapshot);
  if (!is_owed) delivered_when_owed_ = link.delivered_bytes;
  // Beyond the size of the entries, a proxy takes only copies of them.
  const bool is_delivering =
      link.delivered_bytes - delivered_bytes_ >= kMinMovedBytes &&
      link.delivered_bytes - delivered_when_owed_ <= progress.unacknowledged_bytes;
  if (!is_owed || is_delivering) delivered_bytes_ = link.delivered_bytes;
  waiting_.tick(is_owed && !is_delivering);
  has_loss_ = progress.state != raft::ProgressState::kReplicate;
  unconnected_.tick(is_heard && !link.has_dialled_in);
  lagging_.tick(progress.match < awaited_commit_);
  if (progress.match >= awaited_commit_) awaited_commit_ = leader.committed;

  const bool has_fallen_silent = std::exchange(is_heard_, is_heard) && !is_heard;
  return std::exchange(breaks_, link.breaks).value_or(link.breaks) != link.breaks ||
         has_fallen_silent;
}

}  // namespace etcd::node
