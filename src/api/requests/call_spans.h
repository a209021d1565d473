// The spans of a call, with the names and attributes of Go's etcd: one for the gRPC call, and below
// it one for each operation that etcd traces.
//
// Any thread. Spans are made after the fact; no context travels through the stages.
#pragma once

#include <memory>

#include "api/context.h"
#include "api/request_stats.h"
#include "apply/request.h"
#include "base/clock.h"
#include "rpc/call.h"
#include "trace/tracer.h"
#include "watch/watch.h"

namespace etcd::api {

// Adds the span of a gRPC call that has just ended, if the call is sampled.
void trace_call(trace::Tracer& tracer, base::Clock& clock, const rpc::CallInfo& info,
                const rpc::GrpcStatus& status);
// Adds the span of the operation of a unary call, if the call is sampled.
void trace_operation(trace::Tracer& tracer, base::Clock& clock, const FinishedRequest& finished);

// The span of an operation within a stream. It ends with its destruction.
class StreamSpan {
 public:
  // Each returns null if tracing is off or the call is not sampled.
  static std::unique_ptr<StreamSpan> of_range(const Context& context, const rpc::CallInfo& info,
                                              const apply::RangeRequest& request);
  static std::unique_ptr<StreamSpan> of_renewal(const Context& context, const rpc::CallInfo& info,
                                                LeaseId lease);
  static std::unique_ptr<StreamSpan> of_watch(const Context& context, const rpc::CallInfo& info,
                                              const watch::WatchRequest& request);

  ~StreamSpan();
  StreamSpan(const StreamSpan&) = delete;
  StreamSpan& operator=(const StreamSpan&) = delete;

 private:
  StreamSpan(trace::Tracer& tracer, base::Clock& clock) : tracer_(tracer), clock_(clock) {}
  static std::unique_ptr<StreamSpan> begin(const Context& context, const rpc::CallInfo& info,
                                           const char* name);

  trace::Tracer& tracer_;
  base::Clock& clock_;
  trace::Span span_;
};

}  // namespace etcd::api
