// HealthService: gRPC's own health service (grpc.health.v1.Health). The whole server is one service, "".
//
// Check and List answer with the present state; Watch sends it, and again whenever it changes.
#pragma once

#include <mutex>
#include <string>

#include "api/admission/open_streams.h"
#include "api/calls/methods.h"
#include "api/context.h"

namespace etcd::api {

enum class Health : std::uint8_t { kServing = 1, kNotServing = 2, kServiceUnknown = 3 };

class HealthService {
 public:
  // All must outlive it. Serving from the start: whoever can ask is served.
  HealthService(Context& context, Gate& gate);

  void register_methods(Methods& methods);

  // Any thread. Says so in the log, and to those who watch.
  void set_serving();
  void set_not_serving(const std::string& reason);
  // The service is not serving during an outage that lasts, either.
  void set_outage(node::Outage outage);
  // Sends nothing any more: ends the watches.
  void stop();

 private:
  rpc::Task<Reply> check(Call& call);
  rpc::Task<Reply> list(Call& call);
  void watch(rpc::StreamCall call, const base::SharedBytes& request);
  void change(Health health, std::string_view reason);

  Context& context_;
  Gate& gate_;
  OpenStreams watches_;
  OpenStreams vain_watches_;  // of services that are unknown here: they are told so once, and wait for ever

  std::mutex mutex_;  // guards what follows, and has all who watch hear of changes in one order
  Health health_ = Health::kServing;
  bool is_paused_ = false;  // by set_not_serving()
  node::Outage outage_ = node::Outage::kNone;
  bool stopped_ = false;
};

}  // namespace etcd::api
