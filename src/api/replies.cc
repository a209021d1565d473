#include "api/replies.h"

#include <utility>

#include "api/errors.h"
#include "api/requests/call_spans.h"

namespace etcd::api {

void Replies::answer(rpc::UnaryCall call, RequestType type, Result<base::Rope> response, std::int64_t count) const {
  if (!response && response.error().code == Errc::kCannotServe)
    return refuse(std::move(call), response.error());
  rpc::GrpcStatus status = response ? rpc::GrpcStatus() : to_status(response.error());
  const FinishedRequest finished{
      call.info(),           call.request().view(),           call.progress(), type,
      clock_.monotonic_ns(), response ? &*response : nullptr, status};
  const std::int64_t took_ns = finished.took_ns();
  metrics_.observe_request(type, response.has_value(), took_ns);
  stats_.note(finished, count);
  slow_reads_.note(
      {.type = type, .request = finished.request, .took_ns = took_ns, .range_count = count},
      response);
  recorder_.note(finished);
  if (tracer_ != nullptr) trace_operation(*tracer_, clock_, finished);
  if (response) {
    std::move(call).respond(std::move(*response));
  } else {
    std::move(call).fail(std::move(status));
  }
}

void Replies::refuse(rpc::UnaryCall call, const Error& error) const {
  if (error.code == Errc::kCannotServe) return redirector_.send_away(std::move(call), error);
  refuse(std::move(call), to_status(error));
}

void Replies::refuse(rpc::UnaryCall call, rpc::GrpcStatus status) const {
  const FinishedRequest finished{call.info(),
                                 call.request().view(),
                                 call.progress(),
                                 RequestType::kOther,
                                 clock_.monotonic_ns(),
                                 nullptr,
                                 status};
  stats_.note(finished);
  recorder_.note(finished);
  std::move(call).fail(std::move(status));
}

}  // namespace etcd::api
