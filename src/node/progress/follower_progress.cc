#include "node/progress/follower_progress.h"

#include <utility>

namespace etcd::node {

namespace {

// So many bytes are a part of a large entry. Empty messages do not add up to that in time.
constexpr std::uint64_t kMinDeliveredBytes = std::uint64_t{16} << 10;

}  // namespace

void FollowerProgress::tick(const raft::ProgressStatus& progress, LogIndex last, const Link& link) {
  const bool has_acknowledged = std::exchange(match_, progress.match) != progress.match;
  const bool is_waiting = progress.match < last && !has_acknowledged &&
                          progress.state != raft::ProgressState::kSnapshot &&
                          link.delivered_bytes - delivered_bytes_ < kMinDeliveredBytes;
  if (!is_waiting) delivered_bytes_ = link.delivered_bytes;
  waiting_.tick(is_waiting);
  is_probed_ = progress.state == raft::ProgressState::kProbe;
  unconnected_.tick(!link.has_dialled_in);
}

}  // namespace etcd::node
