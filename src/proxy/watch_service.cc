#include "proxy/watch_service.h"

#include <chrono>
#include <memory>
#include <utility>

#include "base/check.h"
#include "client/encoding.h"
#include "proxy/watch_stream.h"

namespace etcd::proxy {

namespace {

constexpr std::chrono::milliseconds kResumeBackoff{50};
constexpr std::chrono::seconds kRefreshInterval{1};
constexpr std::size_t kMaxRefreshesPerInterval = 1000;

class MemberStream final : public SharedWatches::Stream {
 public:
  MemberStream(Upstream& upstream, const SharedWatches::OpenRequest& watch,
               UpstreamCall::Events events) {
    client::WatchRequest request;
    CHECK(client::decode(watch.key.request, request) && request.create_request);
    request.create_request->start_revision = watch.start_revision;
    // The namespace rejects no watch that the proxy has encoded.
    call_ = upstream
                .open({.method = kWatchMethod,
                       .message = client::encode(request),
                       .caller = watch.key.caller,
                       .is_bidirectional = true,
                       .delay = watch.is_retry ? kResumeBackoff : Time()},
                      std::move(events))
                .value();
  }

  void request_progress() override {
    client::WatchRequest request;
    request.progress_request.emplace();
    call_->send(client::encode(request));
  }
  void hold_responses(bool is_held) override { call_->hold_responses(is_held); }

 private:
  std::unique_ptr<UpstreamCall> call_;
};

}  // namespace

WatchService::WatchService(Upstream& upstream, base::Metrics& metrics)
    : loop_(upstream.loop()),
      watches_(
          [&upstream](const SharedWatches::OpenRequest& watch, UpstreamCall::Events events) {
            return std::make_unique<MemberStream>(upstream, watch, std::move(events));
          },
          metrics) {
  refresh();
}

void WatchService::register_methods(rpc::ServiceTable& services) {
  services.add("etcdserverpb.Watch", "Watch", [this](rpc::StreamCall call) {
    std::make_shared<WatchStream>(loop_, watches_, std::move(call))->start();
  });
}

void WatchService::refresh() {
  start_timer(loop_, refresh_timer_, kRefreshInterval);
  watches_.refresh(kMaxRefreshesPerInterval);
}

}  // namespace etcd::proxy
