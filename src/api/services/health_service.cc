#include "api/services/health_service.h"

#include <utility>

#include "api/errors.h"
#include "api/fence.h"

namespace etcd::api {

namespace {

constexpr const char* kHealthService = "grpc.health.v1.Health";

}  // namespace

struct HealthRequest {
  std::string_view service;
};
struct HealthResponse {
  Health status;
};

void each_field(base::Is<HealthRequest> auto& m, auto&& visit) { visit(1, "service", m.service); }
void each_field(base::Is<HealthResponse> auto& m, auto&& visit) { visit(1, "status", m.status); }

HealthService::HealthService(Context& context, Gate& gate) : context_(context), gate_(gate) {
  context_.logger.info("grpc service status changed", {{"service", ""}, {"status", "SERVING"}});
}

void HealthService::register_methods(Methods& methods) {
  methods.add(kHealthService, "Check", Rule::kAnybody, std::bind_front(&HealthService::check, this));
  methods.add(kHealthService, "List", Rule::kAnybody, std::bind_front(&HealthService::list, this));
  methods.add_stream(kHealthService, "Watch", Rule::kAnybody,
                     std::bind_front(&HealthService::watch, this));
}

void HealthService::set_serving() {
  const std::lock_guard lock(mutex_);
  is_paused_ = false;
  if (outage_ == node::Outage::kNone) change(Health::kServing, {});
}

void HealthService::set_not_serving(const std::string& reason) {
  const std::lock_guard lock(mutex_);
  is_paused_ = true;
  change(Health::kNotServing, reason);
}

// Scripts know the reason of a fenced member in this wording.
void HealthService::set_outage(node::Outage outage) {
  const std::lock_guard lock(mutex_);
  outage_ = outage;
  if (outage == node::Outage::kFenced && !is_rolled_back(context_.node.integrity())) {
    change(Health::kNotServing, "the member's state differs from the majority");
  } else if (outage != node::Outage::kNone) {
    change(Health::kNotServing, describe_outage(outage, context_.node.integrity()));
  } else if (!is_paused_) {
    change(Health::kServing, {});
  }
}

void HealthService::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
    health_ = Health::kNotServing;
  }
  watches_.stop();
  vain_watches_.stop();
}

rpc::Task<Reply> HealthService::check(Call& call) {
  CO_TRY_ASSIGN(const auto request, call.decode<HealthRequest>());
  CO_TRY(call.admit());
  if (!request.service.empty()) co_return rpc::GrpcStatus{rpc::GrpcCode::kNotFound, "unknown service"};
  const std::lock_guard lock(mutex_);
  co_return Reply::with(HealthResponse{health_});
}

// The response is a map, whose only entry has the empty key.
rpc::Task<Reply> HealthService::list(Call& call) {
  CO_TRY(call.admit());
  const std::lock_guard lock(mutex_);
  std::string entry;
  base::WireWriter(entry).bytes(2, base::to_proto(HealthResponse{health_}));
  std::string response;
  base::WireWriter(response).bytes(1, entry);
  co_return base::Rope(std::move(response));
}

void HealthService::watch(rpc::StreamCall call, const base::SharedBytes& request) {
  auto admitted = gate_.admit_stream(call, ForLearner::kRefused);
  if (!admitted) return;
  const auto decoded = base::from_proto<HealthRequest>(request.view());
  if (!decoded) return call.finish(malformed_request(decoded.error()));
  const bool is_known = decoded->service.empty();
  const std::lock_guard lock(mutex_);
  auto place = (is_known ? watches_ : vain_watches_).add(call, std::move(*admitted));
  if (!place) return;
  call.set_events({.on_cancel = [place = std::move(*place)] {}});
  const HealthResponse response{is_known ? health_ : Health::kServiceUnknown};
  (void)call.send(base::Rope(base::to_proto(response)));
}

// The caller holds the mutex.
void HealthService::change(Health health, std::string_view reason) {
  if (health == Health::kServing) {
    context_.logger.info("grpc service status changed", {{"service", ""}, {"status", "SERVING"}});
  } else {
    context_.logger.warn("grpc service status changed",
                         {{"service", ""}, {"status", "NOT_SERVING"}, {"reason", reason}});
  }
  if (stopped_ || std::exchange(health_, health) == health) return;
  watches_.send(base::to_proto(HealthResponse{health}));
}

}  // namespace etcd::api
