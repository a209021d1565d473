#include "client/threaded/watch_reader.h"

#include <optional>
#include <utility>

#include "client/core.h"
#include "client/threaded/feed.h"
#include "client/threaded/promise.h"
#include "client/watch.h"

namespace etcd::client::detail {

namespace {

constexpr std::int32_t kFilterNoPut = 0;
constexpr std::int32_t kFilterNoDelete = 1;

class WatchReader final : public Activity {
 public:
  WatchReader(Runtime& runtime, Promise<Stream<WatchResponse>> promise, WatchCreateRequest request)
      : Activity(runtime), promise_(std::move(promise)), request_(std::move(request)) {}
  ~WatchReader() override { feed_->end(errors::client_closed()); }

  void begin() override {
    const auto self = remote(*this);
    feed_->connect({self.poster(&WatchReader::resume), self.poster(&WatchReader::cancel)});
    if (runtime_.request_timeout().count() > 0) start(timeout_, runtime_.request_timeout());
    watch_.emplace(
        runtime_.client(), std::move(request_),
        Watch::Events{.on_response = [this](const WatchResponse& response) { push(response); },
                      .on_end = [this](const Error& error, const WatchResponse&) { fail(error); },
                      .on_created = [this](const WatchResponse&) { on_created(); }});
  }

 private:
  void on_created() {
    if (std::exchange(is_created_, true)) return;
    timeout_.cancel();
    if (auto client = runtime_.handle())
      promise_.finish(Stream<WatchResponse>(feed_, std::move(client)));
  }

  void push(const WatchResponse& response) {
    std::size_t bytes = sizeof response;
    for (const Event& event : response.events)
      bytes += size_in_memory(event.kv) + (event.prev_kv ? size_in_memory(*event.prev_kv) : 0);
    if (!feed_->push(response, bytes)) watch_->hold(true);
  }

  void resume() { watch_->hold(false); }

  void fail(const Error& error) {
    promise_.fail(error);
    feed_->end(error);
    retire();
  }

  Promise<Stream<WatchResponse>> promise_;
  WatchCreateRequest request_;
  const std::shared_ptr<Feed<WatchResponse>> feed_ =
      std::make_shared<Feed<WatchResponse>>(runtime_.callbacks());
  bool is_created_ = false;
  std::optional<Watch> watch_;
  rpc::Timer timeout_{
      [this] { fail(errors::timed_out(runtime_.client().core().connections().trouble())); }};
};

}  // namespace

Call<Stream<WatchResponse>> start_watch(Runtime& runtime, const Keys& keys, WatchOptions options) {
  WatchCreateRequest request;
  request.key = keys.key();
  request.range_end = keys.range_end();
  request.start_revision = options.start_revision;
  request.prev_kv = options.prev_kv;
  request.progress_notify = options.progress_notify;
  if (options.filter == WatchFilter::kPutsOnly) request.filters = {kFilterNoDelete};
  if (options.filter == WatchFilter::kDeletesOnly) request.filters = {kFilterNoPut};
  return launch<Stream<WatchResponse>, WatchReader>(runtime, std::move(request));
}

}  // namespace etcd::client::detail
