#include "client/health_check.h"

#include <algorithm>
#include <utility>

namespace etcd::client {

namespace {

// This is a HealthCheckResponse with the status NOT_SERVING.
constexpr std::string_view kNotServing = "\x08\x02";

}  // namespace

bool is_sent_away(const rpc::GrpcStatus& status) {
  return status.code == rpc::GrpcCode::kUnavailable &&
         status.message.starts_with("etcdserver: this member");
}

bool is_from_unready_member(const rpc::GrpcStatus& status) {
  return status.message == kNoLeader || status.message == kNotForLearner ||
         status.message == kServerStopped || is_sent_away(status);
}

bool is_connection_failure(const rpc::GrpcStatus& status) {
  if (status.code == rpc::GrpcCode::kUnavailable) return !status.message.starts_with("etcdserver:");
  return status.code == rpc::GrpcCode::kInternal &&
         (status.message.starts_with("stream terminated by RST_STREAM") ||
          status.message.starts_with("server closed the stream"));
}

HealthCheck::HealthCheck(rpc::GrpcConnection& connection, base::UniqueFunction<void(bool)> on_end)
    : on_end_(std::move(on_end)) {
  rpc::GrpcCallEvents events;
  events.on_message = [this](const base::SharedBytes& response) {
    is_serving_ = response.view() != kNotServing;
  };
  events.on_end = [this](const rpc::GrpcEnd& how) { end(how.status); };
  call_ = connection.start(
      {.path = "/grpc.health.v1.Health/Check", .metadata = {{"hasleader", "true"}}},
      std::move(events));
  seen_ = connection.traffic();
}

// The delivery of later output proves nothing, because the host of a frozen member accepts it too.
bool HealthCheck::has_progressed(const rpc::GrpcConnection::Traffic& traffic) {
  const std::int64_t delivered = std::min(traffic.delivered_bytes, seen_.queued_bytes);
  if (traffic.heard_ns == seen_.heard_ns && delivered <= seen_.delivered_bytes) return false;
  seen_.heard_ns = traffic.heard_ns;
  seen_.delivered_bytes = delivered;
  return true;
}

// Any other error counts as ready: the endpoint may be a proxy without the health service.
void HealthCheck::end(const rpc::GrpcStatus& status) {
  auto on_end = std::move(on_end_);
  on_end(is_serving_ && !is_from_unready_member(status) && !is_connection_failure(status));
}

}  // namespace etcd::client
