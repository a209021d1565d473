// FollowerProgress: what a leader knows of its way to one follower, apart from heartbeats.
//
// Owner: Leadership. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "base/ids.h"
#include "node/progress/streak.h"
#include "node/transport.h"
#include "raft/status.h"

namespace etcd::node {

class FollowerProgress {
 public:
  // Returns true if a connection has broken since the last tick, or the follower has fallen silent.
  bool tick(const raft::ProgressStatus& progress, const raft::RaftStatus& leader, const Link& link,
            bool is_heard);

  // For so many ticks, entries have waited for it in vain, and raft knows that some were lost. It
  // is 0 behind a slow link or disk, which lose nothing, and during the first attempt at a
  // snapshot.
  std::uint64_t blocked_ticks() const { return has_loss_ ? waiting_.ticks() : 0; }
  // For so many ticks, it has had no connection to the leader's peer port.
  std::uint64_t unconnected_ticks() const { return unconnected_.ticks(); }
  // For so many ticks, it has lacked an entry that is committed.
  std::uint64_t lag_ticks() const { return lagging_.ticks(); }

 private:
  LogIndex match_;
  LogIndex awaited_commit_;
  std::uint64_t delivered_bytes_ = 0;      // As of the last progress.
  std::uint64_t delivered_when_owed_ = 0;  // As of the last acknowledgement.
  std::optional<std::uint64_t> breaks_;
  bool is_heard_ = false;
  bool has_loss_ = false;
  Streak waiting_;
  Streak unconnected_;
  Streak lagging_;
};

}  // namespace etcd::node
