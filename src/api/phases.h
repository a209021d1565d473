// Phases: where the time of a request went. Their sum is the time from its arrival to its answer.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/request_progress.h"

namespace etcd::api {

struct Phases {
  // The request waited for its client's turn, or for its client's earlier writes.
  std::chrono::nanoseconds turn = {};
  // A write waited until a majority had stored it; a read waited for the read barrier.
  std::chrono::nanoseconds raft = {};
  // It waited for the apply stage or the read thread, and for the remainder of its batch.
  std::chrono::nanoseconds queue = {};
  std::chrono::nanoseconds work = {};

  std::chrono::nanoseconds total() const { return turn + raft + queue + work; }
};

// These times are monotonic.
struct Lifetime {
  std::int64_t arrived_ns = 0;
  std::int64_t answered_ns = 0;
};

// Pure. The times may come from several readings of the clock that are slightly out of order.
Phases phases_of(const base::RequestProgress& progress, const Lifetime& lifetime);

}  // namespace etcd::api
