// RequestProgress: when a request reached each stage, and the revision that it created.
//
// Owner: the request. Only the stage that has the request at the moment writes to it. Times are
// monotonic nanoseconds; 0 means that the request has not come there.
#pragma once

#include <cstdint>

namespace etcd::base {

struct RequestProgress {
  std::int64_t handled_ns = 0;   // Its handler was called.
  std::int64_t raft_ns = 0;      // It was proposed, or began to wait for the read barrier.
  std::int64_t queued_ns = 0;    // It began to wait for the apply stage or the read thread.
  std::int64_t work_ns = 0;      // Its execution began.
  std::int64_t work_end_ns = 0;  // Its execution ended, on another thread than the call's loop.
  std::int64_t revision = 0;     // It stays 0 unless the request has changed a key.
};

}  // namespace etcd::base
