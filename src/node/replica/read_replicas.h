// ReadReplicas: what a leader does for its learners with --replica, whose links may be far and
// slow.
//
// It keeps the entries that they lack, within the log's limit in bytes, so that a short gap does
// not cost a whole database. It also pauses between repeated snapshots, which would fill such a
// link.
//
// Owner: Replica. Pure.
#pragma once

#include <chrono>
#include <map>
#include <optional>

#include "base/ids.h"
#include "node/transport.h"
#include "raft/status.h"

namespace etcd::node {

class ReadReplicas {
 public:
  static constexpr std::chrono::seconds kFirstPause{10};
  static constexpr std::chrono::seconds kMaxPause{320};

  // Call it at each tick.
  void observe(const raft::RaftStatus& raft, const Transport& transport);
  // Lowers `index` to the last entry that every replica has.
  LogIndex limit_compaction(LogIndex index) const;

  // Two snapshots may follow each other. The pause before each further snapshot doubles.
  bool may_send_snapshot(MemberId to, std::chrono::nanoseconds now) const;
  void on_snapshot_end(MemberId to, std::chrono::nanoseconds now);

 private:
  struct Snapshots {
    std::optional<std::chrono::nanoseconds> ended_at;
    std::chrono::nanoseconds pause = {};
  };

  std::map<MemberId, Snapshots> replicas_;
  std::optional<LogIndex> lowest_match_;
};

}  // namespace etcd::node
