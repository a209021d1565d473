#include "client/watch.h"

#include <utility>

#include "client/core.h"

namespace etcd::client {

namespace {

constexpr std::int64_t kPauseNs = 100'000'000;  // before a broken stream is opened again
constexpr Method kWatch{"/etcdserverpb.Watch/Watch", true};

Error error_of(const WatchResponse& response) {
  if (response.compact_revision != 0) {
    return {Code::kOutOfRange, "etcdserver: mvcc: required revision has been compacted"};
  }
  if (response.cancel_reason.find("permission denied") != std::string::npos) {
    return {Code::kPermissionDenied, response.cancel_reason};
  }
  return {Code::kUnknown,
          response.cancel_reason.empty() ? "etcdserver: watch canceled" : response.cancel_reason};
}

}  // namespace

// The gRPC stream of a watch. After a failure it is opened again, from the revision after the last
// one that was delivered.
class Watch::Stream : public std::enable_shared_from_this<Stream> {
 public:
  Stream(Core& core, WatchCreateRequest request, Events events)
      : core_(core),
        request_(std::move(request)),
        events_(std::move(events)),
        pause_([this] { open(); }) {
    request_.watch_id = 0;
    request_.fragment = false;  // else the connection may be lost in the middle of a revision
  }

  void open() {
    WatchRequest create;
    create.create_request = request_;
    Exchange::Spec spec{
        .method = kWatch, .message = encode(create), .kind = Exchange::Kind::kTwoStreams};
    spec.needs_leader = spec.is_watch = true;
    exchange_ = core_.start(std::move(spec),
                            {[this](const base::SharedBytes& bytes) { on_message(bytes.view()); },
                             [this](const std::optional<Error>& error) { on_end(error); }});
  }

  void close() {
    events_ = {};
    pause_.cancel();
    exchange_.reset();
  }

  // Servers ignore progress requests until they have created the watch.
  void ask_for_progress() {
    if (!is_begun_) {
      is_progress_due_ = true;
      return;
    }
    WatchRequest ask;
    ask.progress_request.emplace();
    exchange_->send(encode(ask));
  }

  void hold(bool is_held) {
    if (exchange_) exchange_->hold_answers(is_held);
  }

 private:
  void on_message(std::string_view bytes) {
    const auto alive = shared_from_this();
    WatchResponse response;
    if (!decode(bytes, response)) return end({Code::kInternal, "malformed answer"}, {});
    if (response.canceled) return on_canceled(response);
    note_revision(response);
    if (response.created) on_created();
    const auto handler = response.created ? events_.on_created : events_.on_response;
    if (handler) handler(response);
  }

  void on_created() {
    is_begun_ = was_begun_ = true;
    if (std::exchange(is_progress_due_, false)) ask_for_progress();
  }

  void note_revision(const WatchResponse& response) {
    std::int64_t& next = request_.start_revision;
    if (!response.events.empty()) {
      next = response.events.back().kv.mod_revision + 1;
    } else if (!response.created || next == 0) {
      next = std::max(next, response.header.revision + 1);
    }
  }

  void on_canceled(const WatchResponse& response) {
    if (exchange_->renew_login_after(response.cancel_reason)) return begin_again();
    end(error_of(response), response);
  }

  void on_end(const std::optional<Error>& error) {
    const auto alive = shared_from_this();
    if (!error || is_temporary(*error) || exchange_->renew_login_after(error->message))
      return begin_again();
    end(*error, {});
  }

  // The stream has no time limit, so kDeadlineExceeded means that no server accepted connections
  // for Options::patience. That ends only a watch that no server has created yet.
  bool is_temporary(const Error& error) const {
    return error.code == Code::kUnavailable || error.code == Code::kInternal ||
           (error.code == Code::kDeadlineExceeded && was_begun_);
  }

  void begin_again() {
    is_begun_ = false;
    exchange_.reset();
    core_.loop().timers().start(pause_, core_.loop().clock().monotonic_ns() + kPauseNs);
  }

  void end(const Error& error, const WatchResponse& response) {
    is_begun_ = false;
    exchange_.reset();
    if (const auto on_end = std::exchange(events_.on_end, {})) on_end(error, response);
  }

  Core& core_;
  WatchCreateRequest request_;  // its start_revision is the next one to deliver
  Events events_;
  std::shared_ptr<Exchange> exchange_;
  bool is_begun_ = false;         // the server has created the watch on `exchange_`
  bool was_begun_ = false;        // the same for any exchange so far
  bool is_progress_due_ = false;  // request progress once the watch is created
  rpc::Timer pause_;
};

Watch::Watch(Client& client, WatchCreateRequest request, Events events)
    : stream_(std::make_shared<Stream>(client.core(), std::move(request), std::move(events))) {
  stream_->open();
}

Watch::~Watch() {
  stream_->close();
}

void Watch::ask_for_progress() {
  stream_->ask_for_progress();
}

void Watch::hold(bool is_held) {
  stream_->hold(is_held);
}

}  // namespace etcd::client
