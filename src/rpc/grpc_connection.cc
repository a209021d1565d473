#include "rpc/grpc_connection.h"

#include <linux/sockios.h>
#include <nghttp2/nghttp2.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <optional>
#include <span>

#include "base/check.h"
#include "base/go_text.h"
#include "rpc/grpc_text.h"
#include "rpc/message_reader.h"
#include "rpc/nghttp2_bytes.h"
#include "rpc/nghttp2_limits.h"

namespace etcd::rpc {

namespace {

constexpr std::size_t kGrpcReadBytes = 262'144;
constexpr std::size_t kMaxFieldBytes = 1'048'576;  // of one answer's header and trailers
constexpr std::uint32_t kGrpcReadEvents = EPOLLIN | EPOLLRDHUP;
constexpr std::int32_t kStreamWindow = 4 * 1024 * 1024;
constexpr std::int32_t kConnectionWindow = 16 * 1024 * 1024;

// grpc-go's status for a stream that was reset.
GrpcCode code_of_reset(std::uint32_t error) {
  switch (error) {
    case NGHTTP2_REFUSED_STREAM: return GrpcCode::kUnavailable;
    case NGHTTP2_CANCEL: return GrpcCode::kCanceled;
    case NGHTTP2_ENHANCE_YOUR_CALM: return GrpcCode::kResourceExhausted;
    case NGHTTP2_INADEQUATE_SECURITY: return GrpcCode::kPermissionDenied;
    default: return GrpcCode::kInternal;
  }
}

// grpc-go's status for an answer that has none of its own.
GrpcStatus status_of_http(const std::string& status) {
  GrpcCode code = GrpcCode::kUnknown;
  if (status == "400") code = GrpcCode::kInternal;
  if (status == "401") code = GrpcCode::kUnauthenticated;
  if (status == "403") code = GrpcCode::kPermissionDenied;
  if (status == "404") code = GrpcCode::kUnimplemented;
  if (status == "429" || status == "502" || status == "503" || status == "504")
    code = GrpcCode::kUnavailable;
  return {code, "unexpected HTTP status code received from server: " + status};
}

}  // namespace

struct GrpcCall::State {
  std::weak_ptr<GrpcConnection::Http2> connection;
  std::int32_t stream = 0;
  GrpcCallEvents events;
  bool is_cancelled = false;
  bool is_over = false;
  bool is_sent = false;  // its header may have left this process

  std::string input;  // messages with their prefixes
  std::size_t sent = 0;
  bool input_ended = false;
  bool is_deferred = false;  // nghttp2 waits for input
  bool is_held_up = false;
  std::size_t owed = 0;  // bytes of answers, to the stream's window

  // Of all header and trailer fields, only these three are kept.
  std::string http_status;
  std::string grpc_status;
  std::string grpc_message;
  std::size_t field_bytes = 0;
  MessageReader reader;
  std::optional<GrpcStatus> refusal;  // of an answer that is not acceptable

  void note_field(std::string_view name, std::string_view value) {
    if (name == ":status") http_status = value;
    if (name == "grpc-status") grpc_status = value;
    if (name == "grpc-message") grpc_message = value;
  }

  void add_message(std::string_view message) {
    const auto prefix = message_prefix(message.size());
    input.append(prefix.data(), prefix.size()).append(message);
  }

  // `error` is that of the stream's end.
  GrpcEnd end(std::uint32_t error) const {
    if (refusal) return {*refusal};
    const std::string_view status = grpc_status;
    unsigned code = 0;
    const auto parsed = std::from_chars(status.data(), status.data() + status.size(), code);
    if (parsed.ec == std::errc()) {
      return {{code < kGrpcCodes ? static_cast<GrpcCode>(code) : GrpcCode::kUnknown,
               decode_message(grpc_message)}};
    }
    if (error != NGHTTP2_NO_ERROR) {
      const std::string name = nghttp2_http2_strerror(error);
      return {{code_of_reset(error), "stream terminated by RST_STREAM with error code: " + name},
              error != NGHTTP2_REFUSED_STREAM};
    }
    if (http_status != "200") return {status_of_http(http_status)};
    return {{GrpcCode::kInternal, "server closed the stream without sending trailers"}};
  }
};

using CallState = std::shared_ptr<GrpcCall::State>;

// A handler may start and cancel calls, and destroy the connection. So nghttp2's callbacks only
// note events; deliver() calls the handlers when nghttp2 has returned.
class GrpcConnection::Http2 : public std::enable_shared_from_this<Http2> {
 public:
  Http2(Loop& loop, std::string scheme, std::string authority, const Limits& limits, Events events)
      : loop_(loop),
        scheme_(std::move(scheme)),
        authority_(std::move(authority)),
        limits_(limits),
        events_(std::move(events)),
        timer_([this] { check_time(); }) {
    make_session();
  }

  ~Http2() {
    shut();
    nghttp2_session_del(session_);
  }

  void dial(Dial::Target target) {
    begun_ns_ = loop_.clock().monotonic_ns();
    dial_.emplace(loop_, std::move(target), limits_.connect_ns,
                  [this](Result<std::unique_ptr<Channel>> channel) {
                    const auto self = shared_from_this();
                    if (!channel) return close(channel.error());
                    channel_ = std::move(*channel);
                    dial_.reset();
                    loop_.timers().start(timer_, begun_ns_ + limits_.connect_ns);
                    interest_ = kGrpcReadEvents;
                    loop_.watch(channel_->fd(), interest_,
                                [this](std::uint32_t ready) { on_ready(ready); });
                    flush();
                  });
  }

  // The owner is gone: no more events.
  void abandon() {
    is_abandoned_ = true;
    events_ = {};
    const auto calls = std::move(calls_);
    calls_.clear();
    for (const auto& [stream, call] : calls) call->is_cancelled = call->is_over = true;
    shut();
  }

  bool takes_calls() const {
    return is_ready_ && channel_ != nullptr && !is_draining_ &&
           nghttp2_session_check_request_allowed(session_) != 0;
  }

  Traffic traffic() const {
    int in_socket = 0;
    if (::ioctl(channel_->fd(), SIOCOUTQ, &in_socket) != 0) in_socket = 0;
    return {.heard_ns = heard_ns_,
            .queued_bytes = total_written_ + static_cast<std::int64_t>(output_.size() - written_),
            .delivered_bytes = total_written_ - in_socket};
  }

  CallState start(const Request& request, GrpcCallEvents events) {
    auto call = std::make_shared<GrpcCall::State>();
    call->connection = weak_from_this();
    call->events = std::move(events);
    call->reader.reset(limits_.max_answer_bytes, Encoding::kIdentity);
    if (!request.is_stream || !request.message.empty()) call->add_message(request.message);
    call->input_ended = !request.is_stream;
    call->stream = submit(request);
    CHECK(call->stream > 0, call->stream);
    if (calls_.empty()) note_heard(loop_.clock().monotonic_ns());
    calls_.emplace(call->stream, call);
    watch_silence();
    flush_soon();
    return call;
  }

  void cancel(GrpcCall::State& call) {
    nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, call.stream, NGHTTP2_CANCEL);
    flush_soon();
  }

  void resume(GrpcCall::State& call) {
    if (!std::exchange(call.is_deferred, false)) return;
    nghttp2_session_resume_data(session_, call.stream);
    flush_soon();
  }

  void release_answers(GrpcCall::State& call) {
    const std::size_t owed = std::exchange(call.owed, 0);
    if (owed == 0 || call.is_over) return;
    nghttp2_session_consume_stream(session_, call.stream, owed);
    flush_soon();
  }

 private:
  static Http2& self(void* user_data) { return *static_cast<Http2*>(user_data); }

  CallState find(std::int32_t stream) const {
    const auto found = calls_.find(stream);
    return found == calls_.end() ? nullptr : found->second;
  }

  static int on_field(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                      std::size_t name_length, const std::uint8_t* value, std::size_t value_length,
                      std::uint8_t, void* user_data) {
    const CallState call = self(user_data).find(frame->hd.stream_id);
    if (call == nullptr) return 0;
    call->field_bytes += name_length + value_length;
    if (call->field_bytes > kMaxFieldBytes) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    call->note_field(as_text(name, name_length), as_text(value, value_length));
    return 0;
  }

  static int on_data(nghttp2_session* session, std::uint8_t, std::int32_t stream,
                     const std::uint8_t* bytes, std::size_t length, void* user_data) {
    const CallState call = self(user_data).find(stream);
    self(user_data).refill_windows(stream, call.get(), length);
    if (call == nullptr || call->refusal) return 0;
    for (std::string_view rest = as_text(bytes, length); !rest.empty() && !call->reader.error();) {
      auto message = call->reader.take(rest);
      if (message) self(user_data).note_message(call, std::move(*message));
    }
    if (!call->reader.error()) return 0;
    call->refusal = call->reader.error();
    return nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, stream, NGHTTP2_CANCEL);
  }

  // The server may send as many bytes again. But the window of a call whose answers are held up
  // stays as it is.
  void refill_windows(std::int32_t stream, GrpcCall::State* call, std::size_t size) {
    nghttp2_session_consume_connection(session_, size);
    if (call != nullptr && call->is_held_up) {
      call->owed += size;
    } else {
      nghttp2_session_consume_stream(session_, stream, size);
    }
  }

  static int on_stream_closed(nghttp2_session*, std::int32_t stream, std::uint32_t error,
                              void* user_data) {
    Http2& connection = self(user_data);
    const CallState call = connection.find(stream);
    if (call == nullptr) return 0;
    connection.calls_.erase(stream);
    connection.note_end(call, call->end(error));
    return 0;
  }

  static int on_frame(nghttp2_session*, const nghttp2_frame* frame, void* user_data) {
    Http2& connection = self(user_data);
    if (frame->hd.type == NGHTTP2_SETTINGS && !std::exchange(connection.is_ready_, true)) {
      connection.undelivered_.emplace_back([&connection] { connection.become_ready(); });
    }
    if (frame->hd.type == NGHTTP2_GOAWAY) connection.is_draining_ = true;
    return 0;
  }

  static int before_frame_is_sent(nghttp2_session*, const nghttp2_frame* frame, void* user_data) {
    if (const CallState call = self(user_data).find(frame->hd.stream_id)) call->is_sent = true;
    return 0;
  }

  static ssize_t take_input(nghttp2_session*, std::int32_t stream, std::uint8_t* out,
                            std::size_t length, std::uint32_t* flags, nghttp2_data_source*,
                            void* user_data) {
    const CallState call = self(user_data).find(stream);
    if (call == nullptr) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    const std::size_t count = std::min(length, call->input.size() - call->sent);
    if (count == 0 && !call->input_ended) {
      call->is_deferred = true;
      return NGHTTP2_ERR_DEFERRED;
    }
    std::copy_n(call->input.data() + call->sent, count, out);
    call->sent += count;
    if (call->sent == call->input.size()) {
      call->input.clear();
      call->sent = 0;
      if (call->input_ended) *flags |= NGHTTP2_DATA_FLAG_EOF;
    }
    return static_cast<ssize_t>(count);
  }

  void make_session() {
    nghttp2_session_callbacks* callbacks = nullptr;
    CHECK(nghttp2_session_callbacks_new(&callbacks) == 0);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_field);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_closed);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session_callbacks_set_before_frame_send_callback(callbacks, before_frame_is_sent);
    nghttp2_option* option = nullptr;
    CHECK(nghttp2_option_new(&option) == 0);
    nghttp2_option_set_no_auto_window_update(option, 1);
    lift_nghttp2_limits(option);
    CHECK(nghttp2_session_client_new2(&session_, callbacks, this, option) == 0);
    nghttp2_option_del(option);
    nghttp2_session_callbacks_del(callbacks);
    const std::array<nghttp2_settings_entry, 2> settings{
        {{NGHTTP2_SETTINGS_ENABLE_PUSH, 0}, {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kStreamWindow}}};
    CHECK(nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings.data(), settings.size()) ==
          0);
    CHECK(nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0,
                                                kConnectionWindow) == 0);
  }

  std::int32_t submit(const Request& request) {
    constexpr std::size_t kOwnFields = 8;
    std::vector<nghttp2_nv> nv;
    nv.reserve(kOwnFields + request.metadata.size());
    const auto add = [&nv](std::string_view name, std::string_view value) {
      nv.push_back(
          {bytes_of(name), bytes_of(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
    };
    add(":method", "POST");
    add(":scheme", scheme_);
    add(":path", request.path);
    add(":authority", authority_);
    add("content-type", "application/grpc");
    add("user-agent", "etcdpp");
    add("te", "trailers");
    const std::string timeout = request.limit_ns > 0 ? encode_timeout(request.limit_ns) : "";
    if (!timeout.empty()) add("grpc-timeout", timeout);
    for (const auto& [name, value] : request.metadata) add(name, value);
    nghttp2_data_provider input{};
    input.read_callback = take_input;
    return nghttp2_submit_request(session_, nullptr, nv.data(), nv.size(), &input, nullptr);
  }

  void on_ready(std::uint32_t ready) {
    const auto alive = shared_from_this();
    is_hung_up_ = (ready & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0;
    if ((ready & EPOLLIN) != 0 || is_hung_up_) read();
    if (channel_) flush();
  }

  void read() {
    const std::span<char> buffer(buffer_.get(), kGrpcReadBytes);
    do {
      const auto got = channel_->read(buffer);
      if (got.outcome == Channel::Outcome::kWouldBlock) return;
      if (got.outcome == Channel::Outcome::kEnded) return close(end_of_input());
      note_heard(loop_.now_ns());
      const ssize_t taken =
          nghttp2_session_mem_recv(session_, bytes_of({buffer.data(), got.bytes}), got.bytes);
      deliver();
      if (!channel_) return;
      if (taken < 0 && !is_ready_)
        return close({Errc::kInvalid, "the server does not speak HTTP/2"});
      if (taken < 0) {
        return close({Errc::kIo, std::string("HTTP/2 has failed: ") +
                                     nghttp2_strerror(static_cast<int>(taken))});
      }
      // Reads to the end before it sends new calls, which can then be retried elsewhere.
      if (is_hung_up_) continue;
      if (got.bytes < buffer.size() && !channel_->has_input()) return;
      flush();  // opens the windows again
    } while (channel_);
  }

  // A server that refuses the client's certificate does so after the handshake.
  Error end_of_input() const {
    const std::string why = channel_->error().empty() ? "EOF" : channel_->error();
    if (is_ready_) return {Errc::kIo, "error reading from server: " + why};
    Errc code = Errc::kIo;
    if (channel_->error_code() == Errc::kRefused) code = Errc::kInvalid;
    if (channel_->error_code() == Errc::kTruncated) code = Errc::kTruncated;
    return {code, "error reading server preface: " + why};
  }

  void note_message(const CallState& call, base::SharedBytes message) {
    undelivered_.emplace_back([call, bytes = std::move(message)]() mutable {
      if (!call->is_cancelled) call->events.on_message(std::move(bytes));
    });
  }
  void note_end(const CallState& call, GrpcEnd end) {
    undelivered_.emplace_back([call, how = std::move(end)]() mutable {
      call->is_over = true;
      if (!call->is_cancelled) call->events.on_end(std::move(how));
    });
  }

  void deliver() {
    auto events = std::exchange(undelivered_, {});
    for (auto& event : events) {
      if (is_abandoned_) return;
      event();
    }
    if (calls_.empty() && is_ready_ && channel_) timer_.cancel();
  }
  void deliver_soon() {
    loop_.post([weak = weak_from_this()] {
      if (const auto alive = weak.lock()) alive->deliver();
    });
  }
  void become_ready() {
    timer_.cancel();  // that of the server's first word
    watch_silence();
    if (events_.on_ready) events_.on_ready();
  }

  void flush_soon() {
    if (std::exchange(flush_is_posted_, true)) return;
    loop_.post([weak = weak_from_this()] {
      if (const auto alive = weak.lock()) alive->flush();
    });
  }

  void flush() {
    flush_is_posted_ = false;
    if (!channel_) return;
    for (;;) {
      if (output_.empty()) fill_output();
      if (output_.empty()) break;
      const iovec piece{output_.data() + written_, output_.size() - written_};
      const auto put = channel_->write({&piece, 1});
      if (put.outcome == Channel::Outcome::kWouldBlock) return watch(kGrpcReadEvents | EPOLLOUT);
      // What the server has said last is still to be read: it tells more than the broken
      // connection.
      if (put.outcome == Channel::Outcome::kEnded) break;
      written_ += put.bytes;
      total_written_ += static_cast<std::int64_t>(put.bytes);
      if (written_ < output_.size()) continue;
      output_.clear();
      written_ = 0;
    }
    watch(kGrpcReadEvents);
    if (is_ready_ && calls_.empty() && !takes_calls())
      return close({Errc::kIo, "the connection takes no more calls"});
    if (nghttp2_session_want_read(session_) == 0 && nghttp2_session_want_write(session_) == 0) {
      close(is_ready_ ? Error{Errc::kIo, "the server has closed the connection"}
                      : Error{Errc::kInvalid, "the server does not speak HTTP/2"});
    }
  }

  void fill_output() {
    const std::uint8_t* bytes = nullptr;
    while (output_.size() < kGrpcReadBytes) {
      const ssize_t made = nghttp2_session_mem_send(session_, &bytes);
      if (made <= 0) break;
      output_.append(as_text(bytes, static_cast<std::size_t>(made)));
    }
    if (!undelivered_.empty()) deliver_soon();  // a reset that is on its way has ended its call
  }

  void watch(std::uint32_t interest) {
    if (interest != std::exchange(interest_, interest)) loop_.change(channel_->fd(), interest);
  }

  void note_heard(std::int64_t now_ns) {
    heard_ns_ = now_ns;
    pinged_ns_ = 0;
  }

  void watch_silence() {
    if (!is_ready_ || calls_.empty() || limits_.ping_after_ns == 0 || timer_.started()) return;
    loop_.timers().start(timer_, heard_ns_ + limits_.ping_after_ns);
  }

  void check_time() {
    const auto alive = shared_from_this();
    const std::int64_t now_ns = loop_.now_ns();
    if (!is_ready_) return close({Errc::kTimeout, "the server does not answer"});
    if (pinged_ns_ != 0) {
      return close({Errc::kTimeout, "keepalive ping failed to receive ACK within timeout"});
    }
    if (now_ns - heard_ns_ < limits_.ping_after_ns) return watch_silence();
    pinged_ns_ = now_ns;
    nghttp2_submit_ping(session_, NGHTTP2_FLAG_NONE, nullptr);
    loop_.timers().start(timer_, now_ns + limits_.ping_timeout_ns);
    flush();
  }

  void shut() {
    timer_.cancel();
    dial_.reset();
    if (!channel_) return;
    loop_.unwatch(channel_->fd());
    channel_.reset();
  }

  void close(Error why) {
    shut();
    const auto calls = std::exchange(calls_, {});
    for (const auto& [stream, call] : calls) {
      note_end(call, {{GrpcCode::kUnavailable, why.detail}, call->is_sent});
    }
    deliver();
    auto told = std::exchange(events_.on_closed, {});
    if (told) told(std::move(why));
  }

  Loop& loop_;
  const std::string scheme_;
  const std::string authority_;
  const Limits limits_;
  Events events_;
  Timer timer_;  // for the server's first word, then for pings

  std::int64_t begun_ns_ = 0;
  std::int64_t heard_ns_ = 0;
  std::int64_t pinged_ns_ = 0;  // 0: the server has been heard since the last ping
  std::optional<Dial> dial_;
  std::unique_ptr<Channel> channel_;
  nghttp2_session* session_ = nullptr;
  bool is_ready_ = false;
  bool is_draining_ = false;
  bool is_hung_up_ = false;  // the server has closed its side; input may still be unread
  bool is_abandoned_ = false;
  std::map<std::int32_t, CallState> calls_;
  std::vector<base::UniqueFunction<void()>> undelivered_;  // events, for deliver()

  // Not initialized: a page of it costs nothing before an answer reaches that.
  const std::unique_ptr<char[]> buffer_ = std::make_unique_for_overwrite<char[]>(kGrpcReadBytes);
  std::string output_;
  std::size_t written_ = 0;
  std::int64_t total_written_ = 0;
  bool flush_is_posted_ = false;
  std::uint32_t interest_ = 0;
};

GrpcCall::~GrpcCall() {
  state_->is_cancelled = true;
  const auto connection = state_->connection.lock();
  if (connection != nullptr && !state_->is_over) connection->cancel(*state_);
}

void GrpcCall::send(std::string_view message) {
  const auto connection = state_->connection.lock();
  if (connection == nullptr || state_->is_over) return;
  state_->add_message(message);
  connection->resume(*state_);
}

void GrpcCall::end_input() {
  const auto connection = state_->connection.lock();
  if (connection == nullptr || state_->is_over) return;
  state_->input_ended = true;
  connection->resume(*state_);
}

void GrpcCall::hold_answers(bool held_up) {
  state_->is_held_up = held_up;
  const auto connection = state_->connection.lock();
  if (connection != nullptr && !held_up) connection->release_answers(*state_);
}

GrpcConnection::GrpcConnection(Loop& loop, Dial::Target target, std::string authority,
                               const Limits& limits, Events events)
    : http2_(std::make_shared<Http2>(loop, target.tls ? "https" : "http", std::move(authority),
                                     limits, std::move(events))) {
  http2_->dial(std::move(target));
}

GrpcConnection::~GrpcConnection() {
  http2_->abandon();
}

bool GrpcConnection::takes_calls() const {
  return http2_->takes_calls();
}

GrpcConnection::Traffic GrpcConnection::traffic() const {
  return http2_->traffic();
}

std::unique_ptr<GrpcCall> GrpcConnection::start(const Request& request, GrpcCallEvents events) {
  return std::make_unique<GrpcCall>(http2_->start(request, std::move(events)));
}

}  // namespace etcd::rpc
