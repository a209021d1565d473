// OutageWatch: logs each change of the member's node::Outage within a fifth of a second, and
// reports the outages that last.
//
// A short outage is not reported: probes of the health service may restart a member, and etcd's own
// tests expect it to serve as soon as a partition has ended.
//
// Owner: Api. The callback runs on the first loop.
#pragma once

#include <chrono>
#include <functional>

#include "api/context.h"
#include "node/outage.h"
#include "rpc/timer_wheel.h"

namespace etcd::api {

class OutageWatch {
 public:
  // `context` must outlive it. `report` gets kNone when a reported outage has ended.
  OutageWatch(Context& context, std::function<void(node::Outage)> report);

 private:
  void start_timer();
  void check();

  Context& context_;
  std::function<void(node::Outage)> report_;
  node::Outage logged_ = node::Outage::kNone;
  node::Outage reported_ = node::Outage::kNone;
  std::chrono::nanoseconds began_{};
  rpc::Timer timer_{[this] { check(); }};
};

}  // namespace etcd::api
