// Replies: the last step of every unary call. Measures and records it, logs it if it was slow, and
// answers with bytes or with etcd's error. A call that ends with kCannotServe goes to the
// Redirector.
#pragma once

#include "api/api_metrics.h"
#include "api/redirect/redirector.h"
#include "api/request_stats.h"
#include "api/requests/recorder.h"
#include "api/slow_reads.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/result.h"
#include "rpc/call.h"

namespace etcd::api {

// Any thread.
class Replies {
 public:
  // All must outlive it.
  Replies(const Context& context, const RequestStats& stats, const SlowReads& slow_reads,
          Recorder& recorder, Redirector& redirector)
      : redirector_(redirector),
        stats_(stats),
        slow_reads_(slow_reads),
        recorder_(recorder),
        metrics_(context.metrics),
        clock_(context.clock),
        tracer_(context.options.tracer) {}

  // Of a request that was tried: its duration counts. `count`, for the log: how many keys a Range found, or 1 if a Txn succeeded
  // and 0 if not; -1 if the response has to be asked.
  void answer(rpc::UnaryCall call, RequestType type, Result<base::Rope> response, std::int64_t count = -1) const;
  // Of one that never got that far.
  void refuse(rpc::UnaryCall call, const Error& error) const;
  void refuse(rpc::UnaryCall call, rpc::GrpcStatus status) const;

  Recorder& recorder() const { return recorder_; }
  std::int64_t since_start_ns(const rpc::UnaryCall& call) const { return clock_.monotonic_ns() - call.info().started_ns; }

 private:
  Redirector& redirector_;
  const RequestStats& stats_;
  const SlowReads& slow_reads_;
  Recorder& recorder_;
  ApiMetrics& metrics_;
  base::Clock& clock_;
  trace::Tracer* tracer_;
};

}  // namespace etcd::api
