// Replies: the last step of every unary call. Measures and records it, logs it if it was slow, and
// answers with bytes or with etcd's error.
#pragma once

#include "api/calls/call.h"
#include "api/request_stats.h"
#include "api/requests/recorder.h"
#include "api/requests/slow_reads.h"

namespace etcd::api {

class Replies {
 public:
  // All must outlive it.
  Replies(const RequestStats& stats, const SlowReads& slow_reads, Recorder& recorder)
      : stats_(stats), slow_reads_(slow_reads), recorder_(recorder) {}

  void send(Call& call, Reply& reply) const;

 private:
  const RequestStats& stats_;
  const SlowReads& slow_reads_;
  Recorder& recorder_;
};

}  // namespace etcd::api
