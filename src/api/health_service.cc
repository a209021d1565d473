#include "api/health_service.h"

#include <utility>

#include "api/errors.h"
#include "api/fence.h"

namespace etcd::api {

namespace {

constexpr const char* kHealthService = "grpc.health.v1.Health";

}  // namespace

HealthService::HealthService(Context& context, Gate& gate, const Replies& replies) : context_(context), gate_(gate), replies_(replies) {
  context_.logger.info("grpc service status changed", {{"service", ""}, {"status", "SERVING"}});
}

void HealthService::register_methods(Methods& methods) {
  methods.add(kHealthService, "Check", Rule::kAnybody,
              [this](rpc::UnaryCall call) { check(std::move(call)); });
  methods.add(kHealthService, "List", Rule::kAnybody,
              [this](rpc::UnaryCall call) { list(std::move(call)); });
  methods.add(kHealthService, "Watch", Rule::kAnybody,
              [this](rpc::StreamCall call, base::SharedBytes request) {
                watch(std::move(call), std::move(request));
              });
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

void HealthService::check(rpc::UnaryCall call) {
  const auto service = decode_health_check(call.request().view());
  if (!service) return replies_.refuse(std::move(call), malformed_request(service.error()));
  if (const Status admitted = gate_.admit_unary(call.info(), ForLearner::kRefused); !admitted) {
    return replies_.refuse(std::move(call), admitted.error());
  }
  if (!service->empty()) return replies_.refuse(std::move(call), {rpc::GrpcCode::kNotFound, "unknown service"});
  std::unique_lock lock(mutex_);
  const Health health = health_;
  lock.unlock();
  replies_.answer(std::move(call), RequestType::kOther, encode_health(health));
}

void HealthService::list(rpc::UnaryCall call) {
  if (const Status admitted = gate_.admit_unary(call.info(), ForLearner::kRefused); !admitted) {
    return replies_.refuse(std::move(call), admitted.error());
  }
  std::unique_lock lock(mutex_);
  const Health health = health_;
  lock.unlock();
  replies_.answer(std::move(call), RequestType::kOther, encode_health_list(health));
}

void HealthService::watch(rpc::StreamCall call, base::SharedBytes request) {
  auto admitted = gate_.admit_stream(call, ForLearner::kRefused);
  if (!admitted) return;
  const auto service = decode_health_check(request.view());
  if (!service) return call.finish(malformed_request(service.error()));
  const std::lock_guard lock(mutex_);
  auto place = (service->empty() ? watches_ : vain_watches_).add(call, std::move(*admitted));
  if (!place) return;
  call.set_events({.on_cancel = [place = std::move(*place)] {}});
  (void)call.send(encode_health(service->empty() ? health_ : Health::kServiceUnknown));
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
  watches_.send(encode_health(health).flatten());
}

}  // namespace etcd::api
