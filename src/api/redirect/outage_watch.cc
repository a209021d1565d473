#include "api/redirect/outage_watch.h"

#include <utility>

#include "api/fence.h"

namespace etcd::api {

namespace {

constexpr std::chrono::nanoseconds kOutagePollInterval = std::chrono::milliseconds(200);
constexpr std::chrono::seconds kMinReportedOutage(10);

}  // namespace

OutageWatch::OutageWatch(Context& context, std::function<void(node::Outage)> report)
    : context_(context), report_(std::move(report)) {
  start_timer();
}

void OutageWatch::start_timer() {
  rpc::Loop& loop = context_.lanes.first().loop();
  loop.timers().start(timer_, loop.now_ns() + kOutagePollInterval.count());
}

void OutageWatch::check() {
  start_timer();
  const node::Outage outage = context_.node.status().outage;
  const std::chrono::nanoseconds now(context_.clock.monotonic_ns());
  if (logged_ == node::Outage::kNone) began_ = now;
  if (std::exchange(logged_, outage) != outage) {
    if (outage == node::Outage::kNone) {
      context_.logger.info("member serves again");
    } else {
      context_.logger.warn("member cannot serve; sending callers to other members",
                           {{"reason", describe_outage(outage, context_.node.integrity())}});
    }
  }
  const bool is_short = !node::will_last(outage) && now - began_ < kMinReportedOutage;
  const node::Outage lasting = is_short ? node::Outage::kNone : outage;
  if (std::exchange(reported_, lasting) != lasting) report_(lasting);
}

}  // namespace etcd::api
