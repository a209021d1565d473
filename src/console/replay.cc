#include "console/replay.h"

#include <utility>

#include "client/encoding.h"
#include "client/messages.h"

namespace etcd::console {

namespace {

// A server answers a progress request only once its watches have caught up, and drops it before.
constexpr std::int64_t kProgressPauseNs = 50'000'000;

class Replay {
 public:
  Replay(Host& host, const rpc::HttpRequest& request, const rpc::LocalClient& local,
         Host::OnResponse done)
      : loop_(host.loop()), done_(std::move(done)) {
    stream_ = host.watch(request, local,
                         {.on_message = [this](std::string_view bytes) { take(bytes); },
                          .on_end = [this](const rpc::GrpcStatus& status) { on_end(status); }});
  }

 private:
  void take(std::string_view bytes) {
    client::WatchResponse response;
    if (!client::decode(bytes, response))
      return finish({rpc::GrpcCode::kInternal, "the response of the watch is malformed"});
    if (!response.events.empty() || response.compact_revision != 0) last_ = bytes;
    if (response.canceled && response.compact_revision == 0)
      return finish({rpc::GrpcCode::kUnknown, response.cancel_reason});
    if (response.canceled || (!response.created && response.events.empty())) return finish({});
    if (response.created) ask_soon();
  }

  void ask_soon() { loop_.timers().start(timer_, loop_.now_ns() + kProgressPauseNs); }

  void ask_for_progress() {
    ask_soon();
    stream_->send(
        client::encode(client::WatchRequest{.progress_request = client::WatchProgressRequest{}}));
  }

  void on_end(const rpc::GrpcStatus& status) {
    finish(status.ok() ? rpc::GrpcStatus{rpc::GrpcCode::kUnavailable, "the watch has ended early"}
                       : status);
  }

  void finish(const rpc::GrpcStatus& status) {
    timer_.cancel();
    if (!std::exchange(is_finished_, true)) done_(status, base::Rope(std::move(last_)));
  }

  rpc::Loop& loop_;
  Host::OnResponse done_;
  bool is_finished_ = false;
  std::string last_;
  rpc::Timer timer_{[this] { ask_for_progress(); }};
  std::unique_ptr<Host::Stream> stream_;
};

}  // namespace

Host::Work replay(Host& host, const rpc::HttpRequest& request, const rpc::LocalClient& local,
                  Host::OnResponse done) {
  return std::make_shared<Replay>(host, request, local, std::move(done));
}

}  // namespace etcd::console
