#include "proxy/watch_stream.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/watch_memory.h"
#include "client/encoding.h"
#include "proxy/upstream.h"
#include "rpc/client_memory.h"

namespace etcd::proxy {

namespace {

// A watch takes several copies of its request. Go's proxy has this limit for all requests.
constexpr std::size_t kMaxWatchRequestBytes = std::size_t{4} * 1024 * 1024;
constexpr std::size_t kWatchBytes = 300;
constexpr std::size_t kSourceBytes = 2000;
// This is one flow-control window of a source, which is what a detached source wastes at most.
constexpr std::size_t kPauseAtBytes = std::size_t{4} * 1024 * 1024;
// Each held source may add another window, and a stream may have thousands of them.
constexpr std::size_t kDetachAtBytes = 8 * kPauseAtBytes;
constexpr std::chrono::milliseconds kProgressRetryInterval{100};
// If a source is slow to reach the target, the stream sends the deferred events and starts over.
constexpr std::chrono::seconds kMaxDeferral{1};
constexpr std::size_t kMaxDeferredBytes = std::size_t{4} * 1024 * 1024;

}  // namespace

// Each callback keeps the stream alive, because it may end the call that owns the stream.
struct WatchStream::Watch final : SharedWatches::Watcher {
  explicit Watch(WatchStream& owner) : stream(owner) {}

  void on_created(const client::WatchResponse& response) override {
    stream.shared_from_this()->on_created(response);
  }
  void on_events(const EventBatch& batch, std::int64_t first_revision) override {
    stream.shared_from_this()->on_events(*this, batch, first_revision);
  }
  void on_notification(const client::ResponseHeader& header) override {
    stream.shared_from_this()->on_notification(*this, header);
  }
  void on_progress(const client::ResponseHeader& header) override {
    stream.note_header(header);
    stream.check_progress_soon();
  }
  void on_canceled(const client::WatchResponse& response) override {
    stream.shared_from_this()->on_canceled(*this, response);
  }
  void on_failure(const rpc::GrpcStatus& status) override {
    is_canceled = true;
    stream.shared_from_this()->call_.finish(status);
  }

  WatchStream& stream;
  WatchKey key;
  std::int64_t id = 0;
  std::int64_t start_revision = 0;
  // As on a member, the id of a compacted watch stays taken until the client cancels the watch.
  bool is_canceled = false;
};

WatchStream::WatchStream(rpc::Loop& loop, SharedWatches& shared, rpc::StreamCall call)
    : loop_(loop), shared_(shared), call_(std::move(call)), caller_(caller_of(call_.info())) {}

WatchStream::~WatchStream() {
  detach_watches();
  if (creating_) shared_.remove(*creating_);
}

// A half-close changes nothing: the client sends no more requests, but still gets events.
void WatchStream::start() {
  const auto self = shared_from_this();
  call_.set_events(
      {.on_message = [self](const base::SharedBytes& bytes) { self->on_request(bytes); },
       .on_writable = [self] { self->on_writable(); }});
  read_next();
}

// A client that sends requests without reading the responses has to wait.
void WatchStream::read_next() {
  is_read_due_ = is_full_;
  if (!is_full_) call_.read(1);
}

void WatchStream::on_request(const base::SharedBytes& bytes) {
  if (bytes.size() > kMaxWatchRequestBytes) {
    return call_.finish({rpc::GrpcCode::kResourceExhausted,
                         "grpc: received message larger than max (" + std::to_string(bytes.size()) +
                             " vs. " + std::to_string(kMaxWatchRequestBytes) + ")"});
  }
  client::WatchRequest request;
  if (!client::decode(bytes.view(), request)) return call_.finish(malformed_request());
  if (request.create_request) {
    if (has_memory_for(*request.create_request)) return create(std::move(*request.create_request));
    refuse_for_lack_of_memory();
  }
  if (request.cancel_request) cancel(request.cancel_request->watch_id);
  if (request.progress_request) request_progress();
  read_next();
}

bool WatchStream::has_memory_for(const client::WatchCreateRequest& request) const {
  return admits_watch(call_.info().origin.account->budget(),
                      {.key_bytes = request.key.size() + request.range_end.size(),
                       .watches_of_stream = watches_.size(),
                       .bytes_of_all_watches =
                           shared_.watchers() * kWatchBytes + shared_.sources() * kSourceBytes});
}

// The response is the one that a member gives.
void WatchStream::refuse_for_lack_of_memory() {
  client::WatchResponse response;
  response.header = newest_;
  response.watch_id = kNoWatchId;
  response.created = response.canceled = true;
  response.cancel_reason = "etcdserver: too many requests";
  drop_target();
  // Go's clients before 3.7 crash without a header, and an empty one is not encoded.
  constexpr std::string_view kEmptyHeader("\n\0", 2);
  send(base::Rope(std::string(kEmptyHeader) + client::encode(response)));
}

void WatchStream::create(client::WatchCreateRequest request) {
  creating_ = std::make_unique<Watch>(*this);
  creating_->id = std::exchange(request.watch_id, 0);
  creating_->start_revision = creating_->next_revision = std::exchange(request.start_revision, 0);
  creating_->key = {client::encode(client::WatchRequest{std::move(request)}), caller_};
  shared_.add(creating_->key, *creating_);
}

void WatchStream::on_created(client::WatchResponse response) {
  std::unique_ptr<Watch> watch = std::move(creating_);
  if (!response.canceled && watch->id == 0) {
    while (watches_.contains(next_id_)) ++next_id_;
    watch->id = next_id_++;
  }
  if (!response.canceled && watches_.contains(watch->id)) {
    response.canceled = true;
    response.cancel_reason = "mvcc: duplicate watch ID provided on the WatchStream";
  }
  if (response.canceled || is_detached_) shared_.remove(*watch);
  if (is_paused_) shared_.pause(*watch);
  response.watch_id = response.canceled ? kNoWatchId : watch->id;
  if (!response.canceled) watches_.emplace(response.watch_id, std::move(watch));
  send_in_order(response);
  read_next();
}

void WatchStream::cancel(std::int64_t id) {
  const auto found = watches_.find(id);
  if (found == watches_.end()) return;
  shared_.remove(*found->second);
  watches_.erase(found);
  client::WatchResponse response;
  response.header = newest_;
  response.watch_id = id;
  response.canceled = true;
  send_in_order(response);
}

void WatchStream::on_canceled(Watch& watch, client::WatchResponse response) {
  watch.is_canceled = true;
  response.watch_id = watch.id;
  send_in_order(response);
}

void WatchStream::on_events(const Watch& watch, const EventBatch& batch,
                            std::int64_t first_revision) {
  // The header of a Go member may be ahead of the events while a watch catches up.
  client::ResponseHeader header = batch.back().head.header;
  header.revision = batch.back().events.back().revision;
  note_header(header);
  RevisionRange due{.first = first_revision};
  if (target_) due.last = target_->header.revision;
  for (base::Rope& response : encode_events(batch, watch.id, due)) send(std::move(response));
  if (!target_) return;
  const RevisionRange later{.first = std::max(first_revision, due.last + 1)};
  for (base::Rope& response : encode_events(batch, watch.id, later)) defer(std::move(response));
}

void WatchStream::on_notification(const Watch& watch, const client::ResponseHeader& header) {
  note_header(header);
  client::WatchResponse response;
  response.header = header;
  response.watch_id = watch.id;
  base::Rope encoded(client::encode(response));
  if (target_ && header.revision > target_->header.revision) return defer(std::move(encoded));
  send(std::move(encoded));
}

void WatchStream::note_header(const client::ResponseHeader& header) {
  if (header.revision >= newest_.revision) newest_ = header;
}

std::vector<WatchStream::Watch*> WatchStream::active_watches() const {
  std::vector<Watch*> active;
  for (const auto& [id, watch] : watches_) {
    if (!watch->is_canceled) active.push_back(watch.get());
  }
  return active;
}

// Requests that arrive while one is being answered share the next answer.
void WatchStream::request_progress() {
  if (std::exchange(is_progress_requested_, true)) {
    is_progress_requested_again_ = true;
    return;
  }
  for (Watch* const watch : active_watches()) shared_.request_progress(*watch);
  start_timer(loop_, progress_timer_, kProgressRetryInterval);
  check_progress_soon();
}

// One check serves all answers of a pass of the loop.
void WatchStream::check_progress_soon() {
  if (!is_progress_requested_ || std::exchange(is_check_posted_, true)) return;
  loop_.post([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->check_progress();
  });
}

void WatchStream::check_progress() {
  is_check_posted_ = false;
  if (!is_progress_requested_) return;
  const std::vector<Watch*> watches = active_watches();
  const bool is_new_target = !target_;
  if (is_new_target) {
    if (std::ranges::any_of(watches, &Watch::awaits_progress)) return;
    target_ = {newest_, now(loop_)};
  }
  bool is_reached = true;
  for (Watch* const watch : watches) {
    if (watch->next_revision > target_->header.revision) continue;
    is_reached = false;
    if (is_new_target) shared_.request_progress(*watch);
  }
  if (is_reached) finish_progress();
}

void WatchStream::retry_progress() {
  start_timer(loop_, progress_timer_, kProgressRetryInterval);
  for (Watch* const watch : active_watches()) {
    if (watch->awaits_progress()) {
      shared_.retry_progress(*watch);
    } else if (target_ && watch->next_revision <= target_->header.revision) {
      shared_.request_progress(*watch);
    }
  }
  if (target_ && now(loop_) - target_->set_at > kMaxDeferral) drop_target();
  check_progress_soon();
}

// Like a member, the stream does not answer if it has no watch, or one that starts in the future.
void WatchStream::finish_progress() {
  client::WatchResponse response;
  response.header = target_->header;
  response.watch_id = kNoWatchId;
  const std::vector<Watch*> watches = active_watches();
  const auto has_started = [&](const Watch* watch) {
    return watch->start_revision <= response.header.revision + 1;
  };
  if (!watches.empty() && std::ranges::all_of(watches, has_started))
    send(base::Rope(client::encode(response)));
  is_progress_requested_ = false;
  progress_timer_.cancel();
  drop_target();
  if (std::exchange(is_progress_requested_again_, false)) request_progress();
}

// Sends the deferred responses. If progress is still requested, the next check sets a new target.
void WatchStream::drop_target() {
  if (std::optional<ProgressTarget> dropped = std::exchange(target_, std::nullopt)) {
    for (base::Rope& response : dropped->deferred) send(std::move(response));
  }
  check_progress_soon();
}

void WatchStream::defer(base::Rope response) {
  if (!target_) return send(std::move(response));
  target_->deferred_bytes += response.size();
  target_->deferred.push_back(std::move(response));
  if (target_->deferred_bytes > kMaxDeferredBytes) drop_target();
}

// The creation or cancellation of a watch must not overtake deferred events.
void WatchStream::send_in_order(const client::WatchResponse& response) {
  drop_target();
  note_header(response.header);
  send(base::Rope(client::encode(response)));
}

void WatchStream::send(base::Rope response) {
  if (call_.send(std::move(response))) return;
  is_full_ = true;
  const std::size_t queued = call_.queued_bytes();
  if (queued > kPauseAtBytes && !std::exchange(is_paused_, true)) {
    for (const auto& [id, watch] : watches_) shared_.pause(*watch);
  }
  const bool lacks_memory =
      !has_free_memory(*call_.info().origin.account, rpc::MemoryKind::kAnswers);
  if (is_detached_ || (queued <= kDetachAtBytes && !lacks_memory)) return;
  is_paused_ = true;
  detach_watches();
}

void WatchStream::detach_watches() {
  is_detached_ = true;
  for (const auto& [id, watch] : watches_) shared_.remove(*watch);
}

void WatchStream::on_writable() {
  is_full_ = is_detached_ = false;
  if (std::exchange(is_paused_, false)) {
    for (Watch* const watch : active_watches()) shared_.resume(watch->key, *watch);
  }
  if (is_read_due_) read_next();
}

}  // namespace etcd::proxy
