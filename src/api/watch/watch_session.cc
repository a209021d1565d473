#include "api/watch/watch_session.h"

#include <algorithm>
#include <utility>

#include "api/errors.h"
#include "apply/response.h"
#include "base/failpoint.h"
#include "base/watch_memory.h"
#include "rpc/message_reader.h"
#include "rpc/turns.h"

namespace etcd::api {

namespace {

constexpr std::uint32_t kRequestsAtOnce = 16;
// As a key it is the lowest one, and as a range's end it means that there is none.
constexpr std::string_view kZeroByteKey("\0", 1);
// What etcd allows a response beside what a request may have.
constexpr std::size_t kResponseOverheadBytes = 512 * 1024;
constexpr std::chrono::nanoseconds kTimeToNotify = std::chrono::milliseconds(20);
// Kubernetes' API server asks for progress again after 100 ms at the earliest.
constexpr std::int64_t kRepeatNs = 120'000'000;

// "rpc error: code = PermissionDenied desc = etcdserver: permission denied": an error as Go prints it, and as clients compare it.
std::string whole_text(const Error& error) {
  const rpc::GrpcStatus status = to_status(error);
  const char* const code = status.code == rpc::GrpcCode::kUnauthenticated   ? "Unauthenticated"
                           : status.code == rpc::GrpcCode::kInvalidArgument ? "InvalidArgument"
                                                                            : "PermissionDenied";
  return std::string("rpc error: code = ") + code + " desc = " + status.message;
}

std::size_t bytes_of_watches(WatchLane& lane) {
  constexpr std::size_t kWatchBytes = 200;
  return lane.context().watch_metrics.hub.totals->watchers.load() * kWatchBytes;
}

}  // namespace

WatchLane::WatchLane(Context& context, Callers& callers, Lane& lane, std::int64_t progress_interval_ns)
    : context_(context),
      callers_(callers),
      lane_(lane),
      progress_interval_ns_(progress_interval_ns),
      rng_(static_cast<std::uint64_t>(context.clock.wall_ns())) {
  lane.loop().at_end_of_pass([this] { flush(); });
}

void WatchLane::flush() {
  flushing_.swap(to_flush_);
  for (const auto& session : flushing_) session->flush();
  flushing_.clear();
}

std::string_view WatchLane::header(Revision revision) {
  const Term term = lane_.watched_term();
  if (revision != header_revision_ || term != header_term_) {
    header_revision_ = revision;
    header_term_ = term;
    header_ = apply::encode_header(lane_.header(revision, term));
  }
  return header_;
}

std::int64_t WatchLane::progress_interval_ns() {
  return progress_interval_ns_ + static_cast<std::int64_t>(rng_.below(static_cast<std::uint64_t>(progress_interval_ns_ / 10)));
}

void WatchLane::measure_delivery(rpc::TurnQueue& turns) {
  if (++unmeasured_deliveries_ < kDeliveriesPerReading) return;
  unmeasured_deliveries_ = 0;
  const std::chrono::nanoseconds began = std::max(measured_until_, lane_.hub_step_began());
  measured_until_ = std::chrono::nanoseconds(context_.clock.monotonic_ns());
  turns.charge(rpc::Work::kEvents, measured_until_ - began);
}

WatchSession::WatchSession(WatchLane& lane, ReadPermits& permits, rpc::StreamCall call)
    : lane_(lane),
      call_(std::move(call)),
      turns_(*call_.info().origin.turns),
      number_(lane.next_session_number()),
      stream_(lane.lane().hub(), *this),
      permit_(permits, {.call = call_.info(),
                        .reads = [this] { return watched_keys(); },
                        .on_lost = [this] { leave(to_status(Error{Errc::kStopped})); }}),
      progress_timer_([this] { tick(); }),
      repeat_timer_([this] { repeat_progress(); }) {
  lane_.sessions().emplace(number_, this);
}

WatchSession::~WatchSession() {
  if (memory_ticket_) lane_.lane().answer_memory.cancel(*memory_ticket_);
  lane_.sessions().erase(number_);
}

bool WatchSession::has_stopped_reading() const {
  const std::chrono::nanoseconds now(lane_.lane().loop().now_ns());
  return full_since_ && now - *full_since_ > std::chrono::seconds(1);
}

void WatchSession::start(OpenStreams::Place place) {
  // Nothing is to be done when the client will ask no more: it still listens.
  call_.set_events({.on_message = [self = shared_from_this()](base::SharedBytes bytes) { self->receive(bytes); },
                    .on_writable = [this] { resume(); },
                    .on_cancel = [place = std::move(place)] {}});
  call_.read(kRequestsAtOnce);
}

// ---- Requests

void WatchSession::receive(const base::SharedBytes& bytes) {
  if (is_finished_) return;
  base::Clock& clock = lane_.context().clock;
  const std::int64_t began_ns = clock.monotonic_ns();
  const auto call = decode_watch_request(bytes.view());
  if (!call) {
    lane_.context().metrics.stream_failure("receive", "watch");
    return finish(malformed_request(call.error()));
  }
  std::visit([this](const auto& request) { handle(request); }, *call);
  lane_.context().watch_metrics.control_seconds.observe(static_cast<double>(clock.monotonic_ns() - began_ns) * 1e-9);
  if (is_finished_) return;
  unsent_bytes() <= kMaxUnsentBytes ? call_.read(1) : void(++owed_reads_);
}

void WatchSession::handle(const std::monostate&) {
  lane_.context().logger.info("invalid watch request type <nil> received in gRPC stream");
}

void WatchSession::handle(const WatchCreate& create) {
  // A refusal would be final, but the client may succeed on its next stream, after a login.
  if (!permit_.holds()) return finish(to_status(Error{Errc::kStopped}));
  if (create.request.start.value < 0) return refuse(text_of(Error{Errc::kCompacted}));
  if (const Status may = check_caller(create.request); !may) return refuse(whole_text(may.error()));
  if (!admits_watch(info().origin.account->budget(),
                    {.key_bytes = create.request.key.size() + create.request.range_end.size(),
                     .watches_of_stream = stream_.watches(),
                     .bytes_of_all_watches = bytes_of_watches(lane_)}))
    return refuse(text_of(Error{Errc::kTooManyRequests}));
  const auto started = stream_.watch(create.id, create.request);
  if (!started) return refuse(text_of(started.error()));
  if (auto span = StreamSpan::of_watch(lane_.context(), call_.info(), create.request))
    spans_[started->id] = std::move(span);
  write(started->revision, {.id = started->id, .created = true});
  if (!create.request.progress_notify) return;
  listen(started->id, create.request.key);
  if (progress_interval_ns_ != 0) return;
  progress_interval_ns_ = lane_.progress_interval_ns();
  rpc::Loop& loop = lane_.lane().loop();
  loop.timers().start(progress_timer_, loop.now_ns() + progress_interval_ns_);
}

// The range as the client gave it is what the hub will watch: nothing is rewritten in between.
Status WatchSession::check_caller(const watch::WatchRequest& request) {
  const std::string_view key = request.key.empty() ? kZeroByteKey : request.key;
  TRY(lane_.callers().check_read(call_.info(), key, request.range_end));
  permit_.note_user();
  return {};
}

std::vector<auth::Access> WatchSession::watched_keys() const {
  std::vector<auth::Access> reads;
  for (const mvcc::KeyRange& range : stream_.ranges()) {
    const bool is_open = range.kind == mvcc::KeyRange::Kind::kFrom;
    reads.push_back({.key = range.begin, .range_end = is_open ? kZeroByteKey : range.end});
  }
  return reads;
}

void WatchSession::refuse(const std::string& reason) {
  write(stream_.revision(), {.id = watch::kNoWatchId, .created = true, .canceled = true, .cancel_reason = reason});
}

void WatchSession::listen(watch::WatchId id, std::string_view begin) {
  Context& context = lane_.context();
  if (!context.options.progress_on_read) return;
  listening_.try_emplace(id, context.progress_on_read, begin, lane_.lane().loop(),
                         [this, id] { stream_.ask_progress(id); });
}

void WatchSession::handle(const WatchCancel& cancel) {
  listening_.erase(cancel.id);
  spans_.erase(cancel.id);
  if (stream_.cancel(cancel.id)) write(stream_.revision(), {.id = cancel.id, .canceled = true});
}

// A client that asks for progress waits for a revision that it has read, perhaps from another
// member. This member does not see such reads, so it tells the client of all newer revisions for a
// while.
void WatchSession::handle(const WatchProgress&) {
  stream_.ask_progress();
  if (listening_.empty() || lane_.context().node.cluster()->members.size() < 2) return;
  rpc::Loop& loop = lane_.lane().loop();
  repeated_ = stream_.revision();
  repeat_until_ns_ = loop.now_ns() + kRepeatNs;
  loop.timers().start(repeat_timer_, loop.now_ns() + ProgressOnRead::kPauseNs);
}

// A client resumes a watch after its last event, which may have been compacted long ago. A progress
// notification moves that point forward. A watch that has just had an event gets none: older
// clients resume at the revision of a notification, and would get that event again.
void WatchSession::leave(rpc::GrpcStatus status) {
  stream_.ask_progress_where_wanted();
  leave_timer_.set_callback([this, status = std::move(status)] { finish(status); });
  rpc::Loop& loop = lane_.lane().loop();
  loop.timers().start(leave_timer_, loop.now_ns() + kTimeToNotify.count());
}

void WatchSession::repeat_progress() {
  rpc::Loop& loop = lane_.lane().loop();
  if (loop.now_ns() >= repeat_until_ns_) return;
  loop.timers().start(repeat_timer_, loop.now_ns() + ProgressOnRead::kPauseNs);
  const Revision newest = stream_.revision();
  if (newest == repeated_) return;
  repeated_ = newest;
  stream_.ask_progress();
}

void WatchSession::tick() {
  rpc::Loop& loop = lane_.lane().loop();
  loop.timers().start(progress_timer_, loop.now_ns() + progress_interval_ns_);
  const std::int64_t began_ns = loop.clock().monotonic_ns();
  stream_.tick();
  lane_.context().watch_metrics.progress_seconds.observe(static_cast<double>(loop.clock().monotonic_ns() - began_ns) * 1e-9);
}

// ---- What the hub tells

bool WatchSession::on_events(const watch::Delivery& delivery) {
  if (!permit_.holds()) {
    finish_after_step(Error{Errc::kStopped});
    return false;
  }
  const WatchAnswer answer{.id = delivery.id};
  delivery.fragment ? write_fragments(delivery.revision, answer, delivery.events) : write(delivery.revision, answer, &delivery.events);
  lane_.measure_delivery(turns_);
  return takes_more();
}

// With no revision in the header, as etcd sends it.
bool WatchSession::on_compacted(watch::WatchId id, Revision compact_revision) {
  write(Revision(0), {.id = id, .canceled = true, .compact_revision = compact_revision});
  return takes_more();
}

// The whole stream ends, so that the client resumes its watches on another member.
void WatchSession::on_damaged(watch::WatchId, const Error& error) {
  finish_after_step(error);
}

// Nothing more is written: a progress notice would make the client skip the events that a watch has
// missed. The call cannot end here, where the hub is at work.
void WatchSession::finish_after_step(const Error& error) {
  if (std::exchange(is_finished_, true)) return;
  lane_.lane().loop().post([self = shared_from_this(), error] {
    self->flush();
    self->call_.finish(to_status(error));
  });
}

bool WatchSession::on_progress(watch::WatchId id, Revision revision) {
  write(revision, {.id = id});
  return takes_more();
}

// If only the turn is over, flush() resumes the stream at the end of the pass.
bool WatchSession::takes_more() {
  is_stalled_ |=
      !call_.may_queue(unsent_bytes()) || is_finished_ || turns_.is_turn_over(rpc::Work::kEvents);
  return !is_stalled_;
}

// ---- Responses

void WatchSession::write(Revision revision, const WatchAnswer& answer, const watch::Payload* events) {
  std::string& head = lane_.scratch();
  head.clear();
  append_watch_answer(head, lane_.header(revision), answer);
  if (!begin_message(head.size() + (events == nullptr ? 0 : events->bytes().size()))) return;
  batch_.append(head);
  if (events == nullptr) return;
  constexpr std::size_t kShareBytes = 1024;  // below, a copy costs less than a reference
  if (events->bytes().size() < kShareBytes) return batch_.append(events->bytes());
  batch_.append(events->shared());
}

// etcd's way to cut: a part has at least one event, and as many more as keep it below the limit.
void WatchSession::write_fragments(Revision revision, WatchAnswer answer, const watch::Payload& events) {
  std::string& head = lane_.scratch();
  head.clear();
  append_watch_answer(head, lane_.header(revision), answer);
  const std::size_t limit = lane_.context().options.max_request_bytes + kResponseOverheadBytes;
  if (head.size() + events.bytes().size() < limit || events.count() < 2) return write(revision, answer, &events);
  constexpr std::size_t kFragmentFieldBytes = 2;
  const std::size_t head_bytes = head.size() + kFragmentFieldBytes;
  for (std::size_t from = 0; from < events.count();) {
    std::size_t to = from + 1;
    std::size_t bytes = head_bytes + events.event(from).size();
    while (to < events.count() && bytes + events.event(to).size() < limit) bytes += events.event(to++).size();
    answer.fragment = to < events.count();
    write_part(revision, answer, events, from, to);
    from = to;
  }
}

void WatchSession::write_part(Revision revision, const WatchAnswer& answer, const watch::Payload& events, std::size_t from, std::size_t to) {
  std::string& head = lane_.scratch();
  head.clear();
  append_watch_answer(head, lane_.header(revision), answer);
  const char* const begin = events.event(from).data();
  const std::string_view last = events.event(to - 1);
  const auto offset = static_cast<std::size_t>(begin - events.bytes().data());
  const auto size = static_cast<std::size_t>(last.data() + last.size() - begin);
  if (!begin_message(head.size() + size)) return;
  batch_.append(head);
  batch_.append(events.shared().slice(offset, size));
}

// False if there is no sending it: the stream ends then.
bool WatchSession::begin_message(std::size_t bytes) {
  if (is_finished_) return false;
  if (!std::exchange(is_to_be_flushed_, true)) lane_.flush_later(shared_from_this());
  if (bytes <= rpc::kMaxSendBytes) return batch_.begin(bytes), true;
  lane_.context().metrics.stream_failure("send", "watch");
  // Not from here, where the hub may be at work.
  is_finished_ = true;
  lane_.lane().loop().post([call = call_, bytes]() mutable { call.finish(rpc::answer_too_large(bytes)); });
  return false;
}

void WatchSession::flush() {
  is_to_be_flushed_ = false;
  if (batch_.empty()) return;
  FAILPOINT(beforeSendWatchResponse);
  if (call_.send(std::exchange(batch_, {}))) return resume();
  if (!full_since_) full_since_ = std::chrono::nanoseconds(lane_.lane().loop().now_ns());
}

// Output has left, or did not fill the stream after all.
void WatchSession::resume() {
  const bool was_full = std::exchange(full_since_, std::nullopt).has_value() || memory_ticket_;
  if (is_finished_) return;
  if (is_stalled_ && !(was_full && waits_for_memory())) continue_events();
  if (owed_reads_ > 0) call_.read(std::exchange(owed_reads_, 0));
}

// A stream that has fallen behind reads history of its own, which it may not share with others. So
// its next events are held back while memory is short.
bool WatchSession::waits_for_memory() {
  if (memory_ticket_) return true;
  const std::shared_ptr<rpc::Account>& account = call_.info().origin.account;
  if (!account->budget().is_nearly_spent() || has_free_memory(*account, rpc::MemoryKind::kAnswers))
    return false;
  memory_ticket_ = lane_.lane().answer_memory.wait(account, [this, account] {
    memory_ticket_.reset();
    if (is_finished_) return;
    continue_events();
    // This stands for the events until the hub has made them, so that not all streams go at once.
    auto expected = std::make_unique<rpc::ClientCharge>(rpc::MemoryKind::kAnswers);
    expected->promise(account, watch::SliceLimits().bytes);
    lane_.lane().loop().post([expected = std::move(expected)] {});
  });
  return true;
}

void WatchSession::continue_events() {
  is_stalled_ = false;
  stream_.sink_is_ready();
}

void WatchSession::finish(rpc::GrpcStatus status) {
  if (std::exchange(is_finished_, true)) return;
  const auto keep = shared_from_this();
  if (!batch_.empty()) (void)call_.send(std::exchange(batch_, {}));
  call_.finish(std::move(status));
}

}  // namespace etcd::api
