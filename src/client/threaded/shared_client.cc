#include "client/shared_client.h"

#include <utility>

#include "client/threaded/lister.h"
#include "client/threaded/loop_request.h"
#include "client/threaded/promise.h"
#include "client/threaded/runtime.h"
#include "client/threaded/watch_reader.h"

namespace etcd::client {

namespace {

class UnaryCall final : public detail::Activity {
 public:
  using Deliver = bool (*)(detail::CallState&, std::string_view);

  UnaryCall(detail::Runtime& runtime, detail::LoopRequest::Encoded encoded,
            std::shared_ptr<detail::CallState> state, Deliver deliver)
      : Activity(runtime),
        encoded_(std::move(encoded)),
        state_(std::move(state)),
        deliver_(deliver) {}
  ~UnaryCall() override {
    runtime_.end_request();
    if (!state_->is_finished()) state_->fail(errors::client_closed());
  }

  void begin() override {
    if (state_->is_finished()) return retire();
    request_.send_encoded(std::move(encoded_), [this](Result<std::string_view> response) {
      if (!response) {
        state_->fail(std::move(response.error()));
      } else if (!deliver_(*state_, *response)) {
        state_->fail(errors::malformed());
      }
      retire();
    });
  }

 private:
  detail::LoopRequest::Encoded encoded_;
  const std::shared_ptr<detail::CallState> state_;
  const Deliver deliver_;
  detail::LoopRequest request_{runtime_};
};

class ListCall final : public detail::Activity {
 public:
  ListCall(detail::Runtime& runtime, detail::Promise<Page> promise, Page::Cursor first)
      : Activity(runtime), promise_(std::move(promise)), first_(std::move(first)) {}

  void begin() override {
    lister_.start(first_, detail::Retry::kIfSafe, [this](Result<Page> all) {
      promise_.finish(std::move(all));
      retire();
    });
  }

 private:
  detail::Promise<Page> promise_;
  const Page::Cursor first_;
  detail::Lister lister_{runtime_};
};

}  // namespace

Result<SharedClient> SharedClient::open(const Options& options) {
  auto handle = detail::Runtime::start(options);
  if (!handle) return tl::unexpected(std::move(handle.error()));
  return SharedClient(std::move(*handle));
}

SharedClient::SharedClient(std::shared_ptr<detail::ClientHandle> handle)
    : handle_(std::move(handle)) {}

void SharedClient::close() const {
  // The callbacks that this triggers may destroy the client.
  handle_->runtime().shared_from_this()->close();
}

const std::shared_ptr<detail::JobThread>& SharedClient::callbacks() const {
  return handle_->runtime().callbacks();
}

void SharedClient::start(const Method& method, std::string message, const CallOptions& options,
                         std::shared_ptr<detail::CallState> state, Deliver deliver) const {
  detail::Runtime& runtime = handle_->runtime();
  detail::LoopRequest::Encoded encoded{method, std::move(message),
                                       options.timeout.value_or(runtime.request_timeout())};
  detail::CallState& call = *state;
  runtime.launch_request(
      std::make_shared<UnaryCall>(runtime, std::move(encoded), std::move(state), deliver), call);
}

Call<std::optional<KeyValue>> SharedClient::get(std::string key) const {
  const RangeRequest request{.key = std::move(key), .range_end = {}};
  return detail::convert<std::optional<KeyValue>>(call(request), detail::first_of);
}

Call<PutResponse> SharedClient::put(std::string key, std::string value, std::int64_t lease) const {
  return call(op::put(std::move(key), std::move(value), lease));
}

Call<std::int64_t> SharedClient::del(const Keys& keys) const {
  return detail::convert<std::int64_t>(
      call(op::del(keys)), [](const DeleteRangeResponse& response) { return response.deleted; });
}

Call<TxnResponse> SharedClient::commit(const Txn& txn) const {
  return call(txn.request());
}

Call<Page> SharedClient::list(Keys keys, ListOptions options) const {
  return detail::launch<Page, ListCall>(handle_->runtime(), Page::Cursor{std::move(keys), options});
}

Call<Page> SharedClient::first_page(Keys keys, ListOptions options) const {
  return next_page({std::move(keys), options});
}

Call<Page> SharedClient::next_page(Page::Cursor cursor) const {
  const RangeRequest request = detail::request_for(cursor);
  return detail::convert<Page>(call(request), [at = std::move(cursor)](RangeResponse&& response) {
    return detail::page_of(at, std::move(response));
  });
}

Call<Stream<WatchResponse>> SharedClient::watch(const Keys& keys, WatchOptions options) const {
  return detail::start_watch(handle_->runtime(), keys, options);
}

}  // namespace etcd::client
