// NodeAccess: all that code above the node may use to watch the replica and to act on it. Any
// thread may use it for as long as the node lives.
#pragma once

#include <functional>
#include <mutex>

#include "base/unique_function.h"
#include "node/board.h"
#include "node/contact.h"
#include "node/node.h"
#include "node/pair_status.h"
#include "node/stoppable_jobs.h"
#include "raft/input.h"
#include "raft/status.h"

namespace etcd::node {

struct NodeAccess {
  Node& node;
  const Board& board;
  const Contact& contact;
  StoppableJobs& jobs;    // They run on the node's worker, and end when the node stops.
  std::mutex& wal_mutex;  // The disk stage holds it while it writes.
  // Calls back, on the replica's thread, with a copy of raft's state.
  std::function<void(base::UniqueFunction<void(const raft::RaftStatus&)>)> look_at_raft;
  std::function<void(bool)> set_ignores_partner = {};  // See IgnorePartner.
  // Feeds the Hold to raft, and calls back on the replica's thread before raft gets other input.
  std::function<void(raft::Hold, base::UniqueFunction<void(PairStatus)>)> set_hold = {};
  // Has a raft snapshot of this index or a later one saved. Board::saved_snapshot shows it.
  std::function<void(LogIndex)> want_snapshot = {};
  std::function<void(bool)> set_has_usable_ticket = {};  // See Board.
};

}  // namespace etcd::node
