#include "api/calls/replies.h"

#include <utility>

#include "api/errors.h"
#include "api/requests/call_spans.h"

namespace etcd::api {

void Replies::send(Call& call, Reply& reply) const {
  const Context& context = call.context;
  Result<base::Rope>& response = reply.response;
  rpc::GrpcStatus status;
  if (!response) status = reply.status ? std::move(*reply.status) : to_status(response.error());
  const FinishedRequest finished{
      call.info(), call.request().view(),        call.progress(),
      call.type,   context.clock.monotonic_ns(), response ? &*response : nullptr,
      status, call.count};
  const std::int64_t took_ns = finished.took_ns();
  context.metrics.observe_request(call.type, response.has_value(), took_ns);
  stats_.note(finished);
  slow_reads_.note({call.type, finished.request, took_ns, call.count}, response);
  recorder_.note(finished);
  if (context.options.tracer != nullptr)
    trace_operation(*context.options.tracer, context.clock, finished);
  if (response) {
    std::move(call).respond(std::move(*response));
  } else {
    std::move(call).fail(std::move(status));
  }
}

}  // namespace etcd::api
