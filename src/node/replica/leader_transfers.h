// LeaderTransfers: the callers that wait until the leadership has moved to a certain member.
//
// Owner: Replica, which also asks raft for the transfer. Pure.
// Invariant: each caller gets one answer.
#pragma once

#include <chrono>
#include <vector>

#include "base/ids.h"
#include "base/log.h"
#include "node/inboxes.h"

namespace etcd::node {

class LeaderTransfers {
 public:
  // `logger` must outlive it.
  LeaderTransfers(MemberId self, base::Logger& logger) : self_(self), logger_(logger) {}

  // `leader` is the present leader, or 0.
  void begin(TransferLeader request, MemberId leader, std::chrono::nanoseconds now);
  // Answers the callers whose member leads, and the callers whose deadline has passed.
  void settle(MemberId leader, std::chrono::nanoseconds now);
  void fail_all(const Error& error);
  bool empty() const { return transfers_.empty(); }

 private:
  struct Transfer {
    TransferLeader request;
    MemberId from;
    std::chrono::nanoseconds begun;
  };

  static void answer(Transfer& transfer, const Status& outcome);
  void log_success(const Transfer& transfer, std::chrono::nanoseconds now);

  const MemberId self_;
  base::Logger& logger_;
  std::vector<Transfer> transfers_;
};

}  // namespace etcd::node
