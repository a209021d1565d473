// OutageWatch: reports each change of the member's node::Outage within a fifth of a second.
//
// Owner: Api. The callback runs on the first loop.
#pragma once

#include <chrono>
#include <functional>
#include <utility>

#include "api/context.h"
#include "node/progress/outage.h"
#include "rpc/timer_wheel.h"

namespace etcd::api {

class OutageWatch {
 public:
  // `context` must outlive it.
  OutageWatch(Context& context, std::function<void(node::Outage)> on_change)
      : context_(context), on_change_(std::move(on_change)) {
    start_timer();
  }

 private:
  static constexpr std::chrono::nanoseconds kInterval = std::chrono::milliseconds(200);

  void start_timer() {
    rpc::Loop& loop = context_.lanes.first().loop();
    loop.timers().start(timer_, loop.now_ns() + kInterval.count());
  }
  void check() {
    const node::Outage outage = context_.node.status().outage;
    if (std::exchange(last_, outage) != outage) on_change_(outage);
    start_timer();
  }

  Context& context_;
  std::function<void(node::Outage)> on_change_;
  node::Outage last_ = node::Outage::kNone;
  rpc::Timer timer_{[this] { check(); }};
};

}  // namespace etcd::api
