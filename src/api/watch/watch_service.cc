#include "api/watch/watch_service.h"

#include <memory>
#include <utility>
#include <vector>

#include "api/watch/watches_page.h"

namespace etcd::api {

namespace {

constexpr std::int64_t kMinProgressIntervalNs = 100'000'000;

std::int64_t progress_interval(const Context& context) {
  const std::int64_t wanted = context.options.watch_progress_interval_ns;
  if (wanted >= kMinProgressIntervalNs) return wanted;
  context.logger.warn("adjusting watch progress notify interval to minimum period", {{"min-watch-progress-notify-interval", "100ms"}});
  return kMinProgressIntervalNs;
}

}  // namespace

WatchService::WatchService(Context& context, Gate& gate, Callers& callers, ReadPermits& permits)
    : context_(context), gate_(gate), permits_(permits) {
  const std::int64_t interval_ns = progress_interval(context);
  for (const auto& lane : context.lanes.all()) lanes_.try_emplace(lane.get(), context, callers, *lane, interval_ns);
}

void WatchService::register_methods(Methods& methods) {
  methods.add_bidi("etcdserverpb.Watch", "Watch", Rule::kByKeys,
                   std::bind_front(&WatchService::watch, this));
}

void WatchService::report(base::UniqueFunction<void(std::string)> done) {
  std::vector<WatchLane*> lanes;
  for (auto& [lane, watch_lane] : lanes_) lanes.push_back(&watch_lane);
  collect_watches(std::move(lanes), std::move(done));
}

void WatchService::watch(rpc::StreamCall call) {
  auto admitted = gate_.admit_stream(call, ForLearner::kRefused, Needs::kLog);
  if (!admitted) return;
  Lane& lane = context_.lanes.here();
  const auto session = std::make_shared<WatchSession>(lanes_.at(&lane), permits_, call);
  admitted->on_leave([&loop = lane.loop(), weak = std::weak_ptr(session)](rpc::GrpcStatus status) {
    loop.post([weak, status = std::move(status)] {
      if (const auto open = weak.lock()) open->leave(status);
    });
  });
  if (auto place = streams_.add(call, std::move(*admitted))) session->start(std::move(*place));
}

}  // namespace etcd::api
