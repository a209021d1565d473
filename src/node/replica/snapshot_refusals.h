// SnapshotRefusals: counts the leader's snapshots that can't be installed. The leader sends another
// one after each; where that does not help either, an operator has to know what would.
//
// Owner: whoever receives snapshots; one thread at a time.
#pragma once

#include <cstdint>

#include "base/error.h"
#include "base/log.h"
#include "node/board.h"

namespace etcd::node {

class SnapshotRefusals {
 public:
  static constexpr std::uint64_t kPatience = 3;  // refusals in a row

  // Both must outlive it. The total goes to board.snapshots_refused.
  SnapshotRefusals(Board& board, base::Logger& logger) : board_(board), logger_(logger) {}

  void received() { in_a_row_ = 0; }
  void refused(const Error& why);

 private:
  Board& board_;
  base::Logger& logger_;
  std::uint64_t in_a_row_ = 0;
};

}  // namespace etcd::node
