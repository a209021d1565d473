#include "proxy/member.h"

#include <algorithm>
#include <utility>

namespace etcd::proxy {

namespace {

// This is a HealthCheckResponse with the status NOT_SERVING.
constexpr std::string_view kNotServing = "\x08\x02";

}  // namespace

bool is_from_unready_member(const rpc::GrpcStatus& status) {
  return status.message == kNoLeader || status.message == kNotForLearner ||
         status.message == kServerStopped;
}

bool is_connection_failure(const rpc::GrpcStatus& status) {
  if (status.code == rpc::GrpcCode::kUnavailable) return !status.message.starts_with("etcdserver:");
  return status.code == rpc::GrpcCode::kInternal &&
         (status.message.starts_with("stream terminated by RST_STREAM") ||
          status.message.starts_with("server closed the stream"));
}

Member::Member(rpc::Loop& loop, client::Connections::Settings settings,
               std::function<void()> on_change)
    : loop_(loop), settings_(std::move(settings)), on_change_(std::move(on_change)) {
  make_connections();
}

void Member::make_connections() {
  connections_.emplace(loop_, settings_, [this] {
    if (connection() == nullptr) is_ready_ = false;
    on_change_();
  });
}

void Member::probe() {
  rpc::GrpcConnection* const open = connection();
  if (probe_ || open == nullptr) return;
  heard_at_ = now(loop_);
  const rpc::GrpcConnection::Traffic traffic = open->traffic();
  bytes_before_probe_ = traffic.queued_bytes;
  delivered_bytes_ = traffic.delivered_bytes;
  is_serving_ = true;
  rpc::GrpcCallEvents events;
  events.on_message = [this](const base::SharedBytes& response) {
    is_serving_ = response.view() != kNotServing;
  };
  events.on_end = [this](const rpc::GrpcEnd& end) { on_probe_end(end.status); };
  probe_ =
      open->start({.path = "/grpc.health.v1.Health/Check", .metadata = {{"hasleader", "true"}}},
                  std::move(events));
}

// Any other error counts as ready: the endpoint may be a proxy without the health service.
void Member::on_probe_end(const rpc::GrpcStatus& status) {
  probe_.reset();
  is_ready_ = is_serving_ && !is_from_unready_member(status) && !is_connection_failure(status);
  on_change_();
}

// The delivery of later output proves nothing, because the host of a frozen member accepts it too.
std::chrono::nanoseconds Member::silence() {
  if (!probe_) return {};
  if (const rpc::GrpcConnection* const open = connection()) {
    const rpc::GrpcConnection::Traffic traffic = open->traffic();
    heard_at_ = std::max(heard_at_, Time(traffic.heard_ns));
    const std::int64_t delivered = std::min(traffic.delivered_bytes, bytes_before_probe_);
    if (delivered > delivered_bytes_) {
      delivered_bytes_ = delivered;
      heard_at_ = now(loop_);
    }
  }
  return now(loop_) - heard_at_;
}

void Member::disconnect() {
  probe_.reset();
  is_ready_ = false;
  ++disconnects_;
  make_connections();
}

}  // namespace etcd::proxy
