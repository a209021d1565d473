#include "rpc/h2_calls.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "base/check.h"
#include "rpc/grpc_text.h"
#include "rpc/http_text.h"
#include "rpc/message_batch.h"

namespace etcd::rpc {

namespace {

constexpr std::size_t kSliceBytes = 4096;
constexpr std::size_t kExchangeBytes = H2Budget::kExchangeBytes;
constexpr std::int64_t kDrainNotice = 5 * kSecond;  // for the client to hear of the drain
constexpr std::int64_t kLook = kSecond;             // between two looks at the streams
constexpr std::int64_t kMinConnectionAge = kSecond;  // See GrpcStatus::asks_to_reconnect.

constexpr H2Field kStatus200{":status", "200", true};
constexpr H2Field kGrpcType{"content-type", "application/grpc", true};
constexpr std::array<H2Field, 2> kGrpcHead = {kStatus200, kGrpcType};
// Like grpc-go, with an empty message. HPACK makes one byte of it.
constexpr std::array<H2Field, 2> kOkTrailers = {H2Field{"grpc-status", "0", true}, H2Field{"grpc-message", "", true}};

constexpr std::array<std::string_view, kGrpcCodes> kCodeTexts = {"0", "1",  "2",  "3",  "4",  "5",  "6",  "7", "8",
                                                                 "9", "10", "11", "12", "13", "14", "15", "16"};

std::string_view text_of(GrpcCode code) {
  return kCodeTexts[static_cast<std::size_t>(code)];
}

std::string content_type(std::string_view subtype) {
  return "application/grpc+" + std::string(subtype);
}

UnaryExchange& unary(Exchange& exchange) {
  return static_cast<UnaryExchange&>(exchange);
}
StreamExchange& stream_of(Exchange& exchange) {
  return static_cast<StreamExchange&>(exchange);
}

bool is_bidi(const Exchange& exchange) {
  return std::holds_alternative<BidiHandler>(exchange.info.method->handler);
}

std::int64_t deadline_of(std::int64_t now_ns, const GrpcHead& head) {
  return head.timeout_ns ? later(now_ns, *head.timeout_ns) : kNoDeadline;
}

PingRule ping_rule_of(const Peer& peer, bool with_http) {
  return peer.is_secure && with_http ? PingRule::kNone : PingRule::kStrikes;
}

std::size_t unreserved(const UnaryExchange& exchange, std::size_t bytes) {
  return bytes - std::min(bytes, exchange.reserved.bytes());
}

// What an answer is charged for its bytes. A rationed answer limits its own memory.
std::size_t weight_of(const base::Rope& answer) {
  const base::RopeSource* const source = answer.source();
  return source != nullptr && source->is_rationed() ? 0 : answer.size();
}

}  // namespace

H2Calls::H2Calls(Shard& shard, std::shared_ptr<const Peer> peer, bool with_http,
                 base::UniqueFunction<void()> on_output)
    : Protocol(shard, *peer),
      shard_(shard),
      peer_(std::move(peer)),
      with_http_(with_http),
      on_output_(std::move(on_output)),
      session_(shard.options(), shard.h2_streams(), ping_rule_of(*peer_, with_http)),
      budget_(shard),
      opened_ns_(shard.now_ns()),
      read_ns_(opened_ns_) {}

H2Calls::~H2Calls() {
  session_.for_each_stream([this](H2Stream& stream) {
    if (stream.user != nullptr) give_up(*static_cast<Exchange*>(stream.user), GrpcCode::kCanceled);
  });
}

// In slices: a few bytes may bring a long list of fields (HPACK), which is kept only until its
// request is served.
void H2Calls::receive(std::string_view bytes) {
  read_ns_ = shard_.now_ns();
  ping_sent_ns_ = 0;  // any bytes show that the client is there
  do {
    session_.receive(bytes.substr(0, kSliceBytes), shard_.now_ns());
    serve_events();
    bytes.remove_prefix(std::min(bytes.size(), kSliceBytes));
  } while (!bytes.empty());
  if (drain_until_ns_ != 0 && pongs_ > pongs_before_drain_) refuse_new_streams();
}

void H2Calls::produce(OutputBatch& batch) {
  session_.produce(batch, shard_.now_ns());
  serve_events();
}

// The list does not change meanwhile: only receive() and produce() add events, and handlers call
// neither.
void H2Calls::serve_events() {
  auto& events = session_.events();
  for (std::size_t i = 0; i < events.size(); ++i) std::visit([this](const auto& event) { on(event); }, events[i]);
  events.clear();
}

void H2Calls::on(const H2Pong&) {
  ++pongs_;
}

// ---- Time

void H2Calls::ping() {
  session_.ping(++pings_);
}

// GOAWAY comes in two steps (RFC 9113, section 6.8). The answer to the ping shows that the client
// has read the first one.
bool H2Calls::drain() {
  if (std::exchange(is_draining_, true)) return true;
  drain_until_ns_ = shard_.now_ns() + kDrainNotice;
  pongs_before_drain_ = pongs_;
  session_.notice_shutdown();
  ping();
  return true;
}

void H2Calls::refuse_new_streams() {
  drain_until_ns_ = 0;
  session_.refuse_new_streams();
}

std::int64_t H2Calls::next_check_ns(SocketState socket) const {
  const KeepalivePings& keepalive = shard_.options().keepalive_pings;
  const std::int64_t ping_ns = ping_sent_ns_ != 0 ? later(ping_sent_ns_, keepalive.timeout_ns)
                                                  : later(read_ns_, keepalive.after_ns);
  std::int64_t at_ns = ping_ns;
  if (drain_until_ns_ != 0) at_ns = std::min(at_ns, drain_until_ns_);
  // While the socket is blocked, no answer could leave.
  if (look_ns_ != 0 && socket == SocketState::kFree) at_ns = std::min(at_ns, look_ns_);
  return at_ns;
}

bool H2Calls::check_time() {
  if (drain_until_ns_ != 0 && shard_.now_ns() >= drain_until_ns_) refuse_new_streams();
  if (look_ns_ != 0 && shard_.now_ns() >= look_ns_) look_at_streams();
  return check_keepalive();
}

// A proxy may send the requests of several clients over one connection. A client that reads slowly,
// or not at all, must not hold up the others. An answer is slow if it is still here at the second
// look.
void H2Calls::look_at_streams() {
  bool has_reservations = false;
  session_.for_each_stream([&](H2Stream& stream) {
    auto* const exchange = static_cast<Exchange*>(stream.user);
    if (exchange != nullptr && exchange->kind == ExchangeKind::kUnary)
      has_reservations |= keep_reservation(unary(*exchange));
    if (stream.charged_bytes == 0) return;
    if (std::exchange(stream.is_slow, true)) budget_.pass_over(stream);
  });
  dispatch_waiting(AnswerSize::kAny);
  look_ns_ = 0;
  if (budget_.has_waiting() || has_reservations) look_later();
}

// Go's client resumes its watches after INTERNAL_ERROR. The stream's H2Closed cancels the call.
std::size_t H2Calls::reset_stalled_streams(std::chrono::nanoseconds time) {
  std::size_t count = 0;
  session_.for_each_stream([&](H2Stream& stream) {
    if (stream.queued_bytes() <= kShortQueueBytes) return;
    if (!stream.stalled_since_ns) stream.stalled_since_ns = shard_.now_ns();
    if (shard_.now_ns() - *stream.stalled_since_ns < time.count()) return;
    stream.stalled_since_ns.reset();
    session_.reset(stream, H2Error::kInternalError);
    ++count;
  });
  return count;
}

void H2Calls::look_later() {
  if (look_ns_ == 0) look_ns_ = later(shard_.now_ns(), kLook);
}

// False if the client has sent nothing since the last ping, and time is up.
bool H2Calls::check_keepalive() {
  const KeepalivePings& keepalive = shard_.options().keepalive_pings;
  const std::int64_t now_ns = shard_.now_ns();
  if (ping_sent_ns_ != 0) return now_ns < later(ping_sent_ns_, keepalive.timeout_ns);
  if (now_ns >= later(read_ns_, keepalive.after_ns)) {
    ping_sent_ns_ = now_ns;
    ping();
  }
  return true;
}

// ---- Requests

void H2Calls::on(const H2Request& event) {
  H2Stream& stream = *event.stream;
  if (stream.is_closed()) return;
  if (with_http_ && !looks_like_grpc(stream.head())) return open_http(stream);
  open_grpc(stream);
}

void H2Calls::on(const H2Data& event) {
  if (event.stream->user == nullptr || event.stream->is_closed()) return;
  Exchange& exchange = *static_cast<Exchange*>(event.stream->user);
  if (exchange.kind == ExchangeKind::kUnary) return unary_data(unary(exchange), event.bytes);
  StreamExchange& stream = stream_of(exchange);
  if (exchange.kind == ExchangeKind::kHttp) return http_data(stream, event.bytes);
  if (!is_bidi(exchange)) return server_stream_data(stream, event.bytes);
  stream.unread.append(event.bytes);
  pump(stream);
}

void H2Calls::on(const H2End& event) {
  if (event.stream->user == nullptr || event.stream->is_closed()) return;
  Exchange& exchange = *static_cast<Exchange*>(event.stream->user);
  if (exchange.kind == ExchangeKind::kUnary) return unary_end(unary(exchange));
  StreamExchange& stream = stream_of(exchange);
  stream.client_ended = true;
  if (exchange.kind == ExchangeKind::kHttp) return http_end(stream);
  is_bidi(exchange) ? pump(stream) : server_stream_end(stream);
}

void H2Calls::on(const H2Closed& event) {
  if (event.stream->user != nullptr) give_up(*static_cast<Exchange*>(event.stream->user), GrpcCode::kCanceled);
  const AnswerSize line = budget_.discharge_all(*event.stream);
  session_.release(event.stream);
  dispatch_waiting(line);
}

void H2Calls::on(const H2Drained& event) {
  const AnswerSize line = budget_.discharge(*event.stream, event.bytes);
  auto* const exchange = static_cast<Exchange*>(event.stream->user);
  if (exchange != nullptr) stream_of(*exchange).drained(event.bytes);
  dispatch_waiting(line);
}

void H2Calls::open_grpc(H2Stream& stream) {
  const GrpcHead head = read_grpc_head(stream.head());
  if (head.refusal) return refuse(stream, *head.refusal, head.content_subtype);
  const Method* const method = shard_.services().find(head.path);
  if (method == nullptr)
    return refuse(stream, {200, shard_.services().explain_missing(head.path)}, head.content_subtype);
  if (const auto status = head.refuse_encoding()) return refuse(stream, {200, *status}, head.content_subtype);
  std::holds_alternative<UnaryHandler>(method->handler) ? open_unary(stream, *method, head)
                                                        : open_stream(stream, *method, head);
}

void H2Calls::fill(Exchange& exchange, H2Stream& stream, const Method* method, const GrpcHead& head) {
  exchange.stream = &stream;
  stream.user = &exchange;
  if (head.timeout_ns) stream.timeout_ns = *head.timeout_ns;
  exchange.content_subtype = head.content_subtype;
  exchange.reader.reset(shard_.options().max_receive_message_bytes, head.message_encoding());
  exchange.info.method = method;
  exchange.info.peer = peer_;
  exchange.info.origin = origin();
  exchange.info.started_ns = shard_.now_ns();
  exchange.info.serial = shard_.next_serial();
  exchange.info.deadline_ns = deadline_of(shard_.now_ns(), head);
  if (exchange.info.deadline_ns != kNoDeadline)
    shard_.loop().timers().start(exchange.deadline, exchange.info.deadline_ns);
  std::swap(exchange.info.metadata, stream.head());  // last: `head` points into it
}

void H2Calls::open_unary(H2Stream& stream, const Method& method, const GrpcHead& head) {
  UnaryExchange& exchange = *shard_.take_unary();
  exchange.calls = this;
  fill(exchange, stream, &method, head);
  hold(exchange, 0);
}

std::shared_ptr<StreamExchange> H2Calls::link_stream(ExchangeKind kind, H2Stream& stream) {
  auto exchange = std::make_shared<StreamExchange>(kind, shard_.shared_from_this());
  exchange->self = exchange;
  exchange->link = this;
  exchange->deadline.set_callback([this, raw = exchange.get()] { expire(*raw); });
  stream.reports_drained = true;
  return exchange;
}

void H2Calls::open_stream(H2Stream& stream, const Method& method, const GrpcHead& head) {
  const auto exchange = link_stream(ExchangeKind::kStream, stream);
  fill(*exchange, stream, &method, head);
  if (!hold(*exchange, 0) || !is_bidi(*exchange)) return;
  exchange->handed_out = true;
  shard_.count_started(method);
  std::get<BidiHandler>(method.handler)(StreamHandle::call_of(exchange));
}

void H2Calls::open_http(H2Stream& stream) {
  const auto exchange = link_stream(ExchangeKind::kHttp, stream);
  fill(*exchange, stream, nullptr, {});
  if (!hold(*exchange, 0)) return;
  exchange->answers_head = exchange->info.metadata.find(":method") == "HEAD";
}

void H2Calls::unary_data(UnaryExchange& exchange, std::string_view bytes) {
  if (exchange.handed_out || exchange.place_in_line) return;  // its one message is complete
  const std::size_t size = bytes.size();
  auto message = exchange.reader.take(bytes);
  if (exchange.reader.error()) return fail(exchange, GrpcStatus(*exchange.reader.error()));
  if (!message) {
    if (!hold(exchange, unreserved(exchange, exchange.reader.held_bytes()))) return;
    const bool is_large = exchange.reader.announced_bytes() > shard_.options().stream_window_bytes;
    if (is_large && !exchange.is_admitted) return reserve(exchange);
    return session_.consume(*exchange.stream, size);
  }
  stop_waiting_for_memory(exchange);
  exchange.request = std::move(*message);
  take_turn(exchange, unreserved(exchange, exchange.request.size()));
}

// Until the memory is reserved, flow control stops this stream alone.
void H2Calls::reserve(UnaryExchange& exchange) {
  if (exchange.ticket) return;
  const std::shared_ptr<Account>& account = exchange.info.origin.account;
  if (!shard_.large_requests().must_wait(*account)) return admit_large(exchange);
  exchange.ticket = shard_.large_requests().wait(account, [this, &exchange] {
    exchange.ticket.reset();
    admit_large(exchange);
    on_output_();
  });
}

void H2Calls::admit_large(UnaryExchange& exchange) {
  exchange.is_admitted = true;
  exchange.admitted_ns = shard_.now_ns();
  exchange.reserved.set(exchange.info.origin.account, exchange.reader.announced_bytes());
  budget_.hold(exchange, 0);
  session_.widen_window(*exchange.stream, exchange.reader.announced_bytes());
  session_.consume(*exchange.stream, exchange.reader.held_bytes());
  look_later();
}

void H2Calls::stop_waiting_for_memory(UnaryExchange& exchange) {
  if (const auto ticket = std::exchange(exchange.ticket, std::nullopt))
    shard_.large_requests().cancel(*ticket);
}

// A client that is slow or dead must not hold up the others, so its request only counts as far as
// it has arrived. Returns true if the request is unfinished and keeps its reservation.
bool H2Calls::keep_reservation(UnaryExchange& exchange) {
  if (exchange.reserved.bytes() == 0 || exchange.reader.is_empty()) return false;
  if (shard_.now_ns() - exchange.admitted_ns < kReservationTime.count()) return true;
  exchange.reserved.clear();
  budget_.hold(exchange, exchange.reader.held_bytes());
  return false;
}

void H2Calls::unary_end(UnaryExchange& exchange) {
  if (exchange.handed_out || exchange.place_in_line) return;
  fail(exchange, {GrpcCode::kUnknown, exchange.reader.is_empty() ? "EOF" : "unexpected EOF"});
}

// A complete request goes to its handler, or waits for its client's turn and until earlier answers
// have left.
void H2Calls::take_turn(Exchange& exchange, std::size_t request_bytes) {
  if (!hold(exchange, request_bytes)) return;
  if (turns().must_wait()) {
    budget_.enqueue(exchange);
    wait_for_turn();
  } else if (budget_.admit(exchange)) {
    return dispatch(exchange);
  }
  look_later();
}

void H2Calls::dispatch_waiting(AnswerSize size) {
  while (!has_backlog_ && budget_.has_next(size, H2Budget::Limit::kHalf)) {
    if (turns().must_wait()) return wait_for_turn();
    dispatch(*budget_.next(size));
  }
}

void H2Calls::wait_for_turn() {
  if (!std::exchange(has_backlog_, true)) turns().defer([this] { serve_backlog(); });
}

// The sources of the backlog take turns: the budget's queue for each AnswerSize, then the streams.
void H2Calls::serve_backlog() {
  constexpr std::size_t kSources = kAnswerSizes + 1;
  has_backlog_ = false;
  on_output_();
  for (std::size_t empty = 0; empty < kSources; next_source_ = (next_source_ + 1) % kSources) {
    if (!has_backlog_in(next_source_)) {
      ++empty;
      continue;
    }
    if (turns().must_wait()) return wait_for_turn();
    serve_first_of(next_source_);
    empty = 0;
  }
}

bool H2Calls::has_backlog_in(std::size_t source) const {
  if (source == kAnswerSizes) return !paused_.empty();
  return budget_.has_next(static_cast<AnswerSize>(source), H2Budget::Limit::kWhole);
}

void H2Calls::serve_first_of(std::size_t source) {
  if (source != kAnswerSizes) {
    return dispatch(*budget_.next(static_cast<AnswerSize>(source), H2Budget::Limit::kWhole));
  }
  const std::shared_ptr<StreamExchange> stream = std::move(paused_.front());
  paused_.pop_front();
  stream->waits_for_turn = false;
  pump_now(*stream);
}

void H2Calls::dispatch(Exchange& exchange) {
  shard_.loop().calls_handler();
  switch (exchange.kind) {
    case ExchangeKind::kUnary: return dispatch_unary(unary(exchange));
    case ExchangeKind::kStream: return dispatch_stream(stream_of(exchange));
    case ExchangeKind::kHttp: return dispatch_http(stream_of(exchange));
  }
}

void H2Calls::dispatch_unary(UnaryExchange& exchange) {
  if (exchange.info.deadline_ns <= shard_.now_ns()) return expire(exchange);
  exchange.handed_out = true;
  const Method& method = *exchange.info.method;
  shard_.count_started(method);
  shard_.count_received(exchange, exchange.request.size());
  std::get<UnaryHandler>(method.handler)(UnaryCall(&exchange));
}

bool H2Calls::wants_input(SocketState socket) const {
  // After GOAWAY the client may go on sending. Its bytes then wait in the socket, not in our
  // memory.
  if (session_.is_over()) return false;
  if (socket == SocketState::kFree) return true;
  return budget_.has_room_for_requests(session_.untold_streams());
}

void H2Calls::server_stream_data(StreamExchange& exchange, std::string_view bytes) {
  while (!bytes.empty()) {
    const std::size_t before = bytes.size();
    auto message = exchange.reader.take(bytes);
    if (exchange.reader.error()) return fail(exchange, GrpcStatus(*exchange.reader.error()));
    if (message && ++exchange.received > 1) {
      return fail(exchange, {GrpcCode::kInternal,
                             "cardinality violation: received multiple request messages for non-client-streaming RPC"});
    }
    if (message) exchange.request = std::move(*message);
    if (!hold(exchange, exchange.reader.held_bytes() + exchange.request.size())) return;
    session_.consume(*exchange.stream, before - bytes.size());
  }
}

// As in grpc-go, a server stream's handler is called once the client has ended its side.
void H2Calls::server_stream_end(StreamExchange& exchange) {
  if (!exchange.reader.is_empty()) return fail(exchange, {GrpcCode::kInternal, "unexpected EOF"});
  if (exchange.received == 0) {
    return fail(exchange, {GrpcCode::kInternal,
                           "cardinality violation: received no request message from non-client-streaming RPC"});
  }
  // Server streams of other methods may never end. So they never wait, and no request waits for
  // them.
  const bool takes_turn = exchange.info.method->answers == AnswerSize::kStream;
  takes_turn ? take_turn(exchange, exchange.request.size()) : dispatch(exchange);
}

void H2Calls::dispatch_stream(StreamExchange& exchange) {
  const Method& method = *exchange.info.method;
  if (method.answers == AnswerSize::kStream) {
    // Charges the most that the stream may queue, before it queues anything: one read may open
    // thousands of streams.
    budget_.charge(*exchange.stream, method.answers, shard_.options().stream_high_water_bytes);
  }
  exchange.handed_out = true;
  shard_.count_started(method);
  shard_.count_received(exchange, exchange.request.size());
  std::get<ServerStreamHandler>(method.handler)(StreamHandle::call_of(exchange.shared_from_this()),
                                                std::move(exchange.request));
}

// Gives the handler the messages that have come, as many as it has asked for. If the handler asks
// for more from within on_message, the loop here delivers them.
void H2Calls::pump(StreamExchange& exchange) {
  if (exchange.pumping) return;
  const auto keep = exchange.shared_from_this();
  if (!may_pump(exchange)) return;
  std::optional<TurnMeter> meter;
  if (!exchange.unread.view().empty()) meter.emplace(turns(), Work::kRequests);
  pump_now(exchange);
}

// False if the stream is over, or if its next message has to wait for the client's turn.
bool H2Calls::may_pump(StreamExchange& exchange) {
  if (exchange.stream == nullptr) return false;
  if (exchange.credit == 0 || exchange.unread.view().empty()) return true;
  if (!exchange.waits_for_turn && !turns().must_wait()) return true;
  if (!hold(exchange, exchange.unread.size() + exchange.reader.held_bytes())) return false;
  if (!std::exchange(exchange.waits_for_turn, true)) paused_.push_back(exchange.shared_from_this());
  wait_for_turn();
  return false;
}

void H2Calls::pump_now(StreamExchange& exchange) {
  if (exchange.stream == nullptr) return;
  exchange.pumping = true;
  while (pump_one(exchange) && may_pump(exchange)) {
  }
  exchange.pumping = false;
}

bool H2Calls::pump_one(StreamExchange& exchange) {
  std::string_view rest = exchange.unread.view();
  if (rest.empty()) {
    if (exchange.client_ended) tell_half_close(exchange);
    return false;
  }
  if (exchange.credit == 0) {
    hold(exchange, rest.size());
    return false;
  }
  const std::size_t before = rest.size();
  auto message = exchange.reader.take(rest);
  if (exchange.reader.error()) {
    fail(exchange, GrpcStatus(*exchange.reader.error()));
    return false;
  }
  const std::size_t taken = before - rest.size();
  exchange.unread.take(taken);
  if (!hold(exchange, exchange.unread.size() + exchange.reader.held_bytes())) return false;
  session_.consume(*exchange.stream, taken);
  if (!message) return true;
  --exchange.credit;
  shard_.count_received(exchange, message->size());
  if (exchange.events->on_message) exchange.events->on_message(std::move(*message));
  return true;
}

void H2Calls::tell_half_close(StreamExchange& exchange) {
  if (!exchange.reader.is_empty()) return fail(exchange, {GrpcCode::kInternal, "unexpected EOF"});
  exchange.tell_half_close();
}

void H2Calls::http_data(StreamExchange& exchange, std::string_view bytes) {
  if (exchange.handed_out) return;
  if (exchange.unread.size() + bytes.size() > shard_.options().max_http_body_bytes) {
    exchange.handed_out = true;
    StreamOrders orders;
    orders.head = HttpHead{.status = 413, .fields = {}, .length = 0};
    orders.end = GrpcStatus{};
    return carry_out_http(exchange, std::move(orders));
  }
  exchange.unread.append(bytes);
  if (hold(exchange, exchange.unread.size())) session_.consume(*exchange.stream, bytes.size());
}

void H2Calls::http_end(StreamExchange& exchange) {
  if (!exchange.handed_out) take_turn(exchange, exchange.unread.size());
}

void H2Calls::dispatch_http(StreamExchange& exchange) {
  exchange.handed_out = true;
  HttpResponder responder(std::make_shared<StreamHandle>(exchange.shared_from_this()));
  auto request =
      http_request_of(std::move(exchange.info.metadata), base::SharedBytes(exchange.unread.take_all()), peer_);
  if (!request) return std::move(responder).respond(plain_error(400, "400 Bad Request"));
  shard_.http()(std::move(*request), std::move(responder));
}

// Counts the bytes of the request that wait here. If they are too many, ends the exchange and
// returns false.
bool H2Calls::hold(Exchange& exchange, std::size_t bytes) {
  if (budget_.hold(exchange, bytes)) return true;
  fail(exchange, {GrpcCode::kResourceExhausted, shard_.options().overload_message});
  return false;
}

// ---- Answers

void H2Calls::refuse(H2Stream& stream, const Refusal& refusal, std::string_view subtype) {
  const std::string http_status = std::to_string(refusal.http_status);
  const std::string type = subtype.empty() ? std::string(kGrpcType.value) : content_type(subtype);
  const std::string message = encode_message(refusal.status.message);
  const std::array<H2Field, 4> fields = {H2Field{":status", http_status}, H2Field{"content-type", type},
                                         H2Field{"grpc-status", text_of(refusal.status.code)},
                                         H2Field{"grpc-message", message}};
  session_.answer(stream, fields);
  budget_.charge(stream, AnswerSize::kSmall, kExchangeBytes + message.size());
  stream.head().clear();  // last: `subtype` may point into it
}

void H2Calls::begin_grpc(H2Stream& stream, std::string_view subtype) {
  if (subtype.empty()) return session_.begin(stream, kGrpcHead);
  const std::string type = content_type(subtype);
  const std::array<H2Field, 2> fields = {kStatus200, H2Field{"content-type", type}};
  session_.begin(stream, fields);
}

void H2Calls::write_message(H2Stream& stream, base::Rope message) {
  const auto prefix = message_prefix(message.size());
  session_.write(stream, {prefix.data(), prefix.size()}, std::move(message));
}

void H2Calls::end_grpc(Exchange& exchange, bool begun, const GrpcStatus& status) {
  H2Stream& stream = *exchange.stream;
  if (status.asks_to_reconnect && shard_.now_ns() - opened_ns_ >= kMinConnectionAge) drain();
  if (!begun && status.refuses_stream) {
    session_.reset(stream, H2Error::kRefusedStream);
    return budget_.charge(stream, AnswerSize::kSmall, kExchangeBytes);
  }
  if (!begun) return refuse(stream, {200, status}, exchange.content_subtype);
  if (status.ok() && status.message.empty()) return session_.finish_with(stream, kOkTrailers);
  session_.finish_with(stream, HttpFields{{"grpc-status", std::string(text_of(status.code))},
                                          {"grpc-message", encode_message(status.message)}});
}

void H2Calls::answer(UnaryExchange& exchange) {
  H2Stream& stream = *exchange.stream;
  const std::size_t size = exchange.response.size();
  if (exchange.status.ok() && size > kMaxSendBytes) exchange.status = answer_too_large(size);
  const bool ok = exchange.status.ok();
  if (ok) {
    const std::size_t cost = kExchangeBytes + weight_of(exchange.response);
    budget_.charge(stream, exchange.info.method->answers, cost);
    begin_grpc(stream, exchange.content_subtype);
    write_message(stream, std::move(exchange.response));
    shard_.count_sent(exchange.info, size);
  }
  end_grpc(exchange, /*begun=*/ok, exchange.status);
  shard_.count_handled(exchange.info, exchange.status);
  detach(exchange);
  on_output_();
}

void H2Calls::carry_out(StreamExchange& exchange, StreamOrders orders) {
  if (exchange.stream == nullptr) return;
  const auto keep = exchange.shared_from_this();
  exchange.kind == ExchangeKind::kHttp ? carry_out_http(exchange, std::move(orders))
                                       : carry_out_grpc(exchange, std::move(orders));
  on_output_();
}

void H2Calls::write(StreamExchange& exchange, MessageBatch messages) {
  if (exchange.stream == nullptr || messages.empty()) return;
  if (!std::exchange(exchange.begun, true)) begin_grpc(*exchange.stream, exchange.content_subtype);
  shard_.count_sent(exchange.info, messages.payload_size(), messages.count());
  session_.write(*exchange.stream, {}, messages.take_framed());
  on_output_();
}

void H2Calls::carry_out_grpc(StreamExchange& exchange, StreamOrders orders) {
  H2Stream& stream = *exchange.stream;
  for (base::Rope& message : orders.messages) {
    if (message.size() > kMaxSendBytes) return fail(exchange, answer_too_large(message.size()));
    if (!std::exchange(exchange.begun, true)) begin_grpc(stream, exchange.content_subtype);
    shard_.count_sent(exchange.info, message.size());
    write_message(stream, std::move(message));
  }
  if (orders.end) {
    end_grpc(exchange, exchange.begun, *orders.end);
    shard_.count_handled(exchange.info, *orders.end);
    detach(exchange);
    return exchange.over();
  }
  exchange.credit += orders.credit;
  if (orders.credit > 0) pump(exchange);
}

void H2Calls::carry_out_http(StreamExchange& exchange, StreamOrders orders) {
  H2Stream& stream = *exchange.stream;
  const bool alone = exchange.answers_head || (orders.end && orders.end->ok() && orders.messages.empty());
  // A body that is sent in pieces has its own limit (HttpResponder), as gRPC's streams have. It is
  // not charged: a client that watches must still be able to write on the same connection.
  const bool is_whole = orders.head && orders.end;
  if (orders.head) begin_http(exchange, *orders.head, alone);
  if (!(orders.head && alone)) {
    for (base::Rope& piece : orders.messages) {
      if (is_whole) budget_.charge(stream, AnswerSize::kAny, weight_of(piece));
      session_.write(stream, {}, std::move(piece));
    }
    if (orders.end && orders.end->ok()) session_.finish(stream);
  }
  if (!orders.end && !(orders.head && alone)) return;
  if (orders.end && !orders.end->ok()) session_.reset(stream, H2Error::kInternalError);
  detach(exchange);
  exchange.over();
}

void H2Calls::begin_http(StreamExchange& exchange, const HttpHead& head, bool alone) {
  HttpFields owned = head.fields;
  for (auto& [name, value] : owned) name = lower_case(name);
  owned.emplace_back("date", shard_.http_date());
  if (head.length && may_have_body(head.status)) owned.emplace_back("content-length", std::to_string(*head.length));
  const std::string status = std::to_string(head.status);
  std::vector<H2Field> fields = {{":status", status}};
  for (const auto& [name, value] : owned) fields.push_back({name, value});
  budget_.charge(*exchange.stream, AnswerSize::kAny, kExchangeBytes);
  alone ? session_.answer(*exchange.stream, fields) : session_.begin(*exchange.stream, fields);
}

// Sends `status` to the client and ends the call, even if a handler still has it.
void H2Calls::fail(Exchange& exchange, const GrpcStatus& status) {
  if (exchange.kind == ExchangeKind::kHttp) {
    session_.reset(*exchange.stream, H2Error::kEnhanceYourCalm);
    budget_.charge(*exchange.stream, AnswerSize::kSmall, kExchangeBytes);
  } else {
    end_grpc(exchange, exchange.kind == ExchangeKind::kStream && stream_of(exchange).begun, status);
  }
  give_up(exchange, status.code);
  on_output_();
}

void H2Calls::expire(Exchange& exchange) {
  fail(exchange, deadline_exceeded());
}

// The client no longer expects an answer. Notifies the handler; recycles a unary exchange that no
// handler has.
void H2Calls::give_up(Exchange& exchange, GrpcCode code) {
  const std::size_t held_bytes = exchange.held_bytes;
  detach(exchange);
  exchange.cancelled.store(true, std::memory_order_relaxed);
  if (exchange.kind != ExchangeKind::kUnary) {
    StreamExchange& stream = stream_of(exchange);
    if (stream.handed_out && exchange.kind == ExchangeKind::kStream)
      shard_.count_handled(exchange.info, {code});
    return stream.cancel();
  }
  UnaryExchange& call = unary(exchange);
  stop_waiting_for_memory(call);
  if (!call.handed_out) return shard_.recycle(&call);
  call.abandoned.set(call.info.origin.account, held_bytes);
  shard_.count_handled(call.info, {code});
  auto notify = std::move(call.on_cancel);  // moved: it may answer, and so destroy the exchange
  if (!notify) return;
  shard_.loop().calls_handler();
  notify();
}

void H2Calls::detach(Exchange& exchange) {
  budget_.release(exchange);
  exchange.deadline.cancel();
  exchange.stream->user = nullptr;
  exchange.stream = nullptr;
}

}  // namespace etcd::rpc
