#include "rpc/h2_session.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "rpc/nghttp2_bytes.h"
#include "rpc/nghttp2_limits.h"

namespace etcd::rpc {

namespace {

constexpr std::size_t kFieldOverhead = 32;  // RFC 9113 section 6.5.2
constexpr std::size_t kFrameHeaderBytes = 9;
constexpr std::size_t kFrameBytes = 16 * 1024;
constexpr std::size_t kContinuations = 8;
constexpr std::size_t kUsualFields = 16;
// A header list that exceeds its limit by this factor ends the connection: one byte of it can stand
// for thousands (HPACK), and all of them have to be decoded.
constexpr std::size_t kBombFactor = 4;
// grpc-go sends a PING with this payload after data, unless its last one is unanswered. It widens
// its windows if two thirds of a window, which has at least 64 KiB, arrive before the answer.
constexpr std::uint8_t kBandwidthProbe[8] = {2, 4, 16, 16, 9, 14, 7, 7};
constexpr std::size_t kMaxDataBeforeProbeAnswer = 32 * 1024;

int submit_ping(nghttp2_session* session, std::uint8_t flags, std::uint64_t payload) {
  std::uint8_t opaque[8];
  std::memcpy(opaque, &payload, sizeof opaque);
  return nghttp2_submit_ping(session, flags, opaque);
}

std::string_view view_of(nghttp2_rcbuf* buffer) {
  const nghttp2_vec bytes = nghttp2_rcbuf_get_buf(buffer);
  return as_text(bytes.base, bytes.len);
}

nghttp2_nv to_nv(const H2Field& field) {
  constexpr std::uint8_t kNoCopy = NGHTTP2_NV_FLAG_NO_COPY_NAME | NGHTTP2_NV_FLAG_NO_COPY_VALUE;
  const std::uint8_t flags = field.lasting ? kNoCopy : std::uint8_t{NGHTTP2_NV_FLAG_NONE};
  return {bytes_of(field.name), bytes_of(field.value), field.name.size(), field.value.size(), flags};
}

// Calls `submit` with the fields as nghttp2 wants them, on the stack in the usual case.
template <typename Submit>
void with_nv(std::span<const H2Field> fields, Submit&& submit) {
  std::array<nghttp2_nv, kUsualFields> usual;
  std::vector<nghttp2_nv> many;
  std::span<nghttp2_nv> nv(usual);
  if (fields.size() > usual.size()) {
    many.resize(fields.size());
    nv = many;
  }
  for (std::size_t i = 0; i < fields.size(); ++i) nv[i] = to_nv(fields[i]);
  submit(nv.data(), fields.size());
}

std::uint64_t payload_of(const std::uint8_t (&opaque)[8]) {
  std::uint64_t payload;
  std::memcpy(&payload, opaque, sizeof payload);
  return payload;
}

// Resets that a well-behaved client never causes.
bool blames_the_client(std::uint32_t error) {
  return error != NGHTTP2_NO_ERROR && error != NGHTTP2_CANCEL && error != NGHTTP2_REFUSED_STREAM &&
         error != NGHTTP2_INTERNAL_ERROR;
}

}  // namespace

void H2Stream::recycle() {
  id_ = 0;
  stalled_since_ns.reset();
  told_ = refused_ = closed_ = ended_ = answered_ = finished_ = deferred_ = false;
  head_bytes_ = 0;
  head_.clear();
  output_.clear();
  lasting_trailers_ = {};
  trailers_.clear();
  next_ = previous_ = nullptr;
  user = nullptr;
  timeout_ns = kNoTimeout;
  charged_bytes = charged_to = 0;
  is_slow = false;
  reports_drained = false;
  rules_ = {};
}

std::unique_ptr<H2Stream> H2StreamPool::take() {
  if (free_.empty()) return std::make_unique<H2Stream>();
  auto stream = std::move(free_.back());
  free_.pop_back();
  return stream;
}

void H2StreamPool::give_back(std::unique_ptr<H2Stream> stream) {
  if (free_.size() >= kKept) return;
  stream->recycle();
  free_.push_back(std::move(stream));
}

// nghttp2's callbacks, each turned into a call or an event of the session.
struct H2Callbacks {
  static H2Session& session_of(void* user_data) { return *static_cast<H2Session*>(user_data); }
  static H2Stream* stream_of(nghttp2_session* session, std::int32_t id) {
    return static_cast<H2Stream*>(nghttp2_session_get_stream_user_data(session, id));
  }
  static bool is_request(const nghttp2_frame* frame) {
    return frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST;
  }

  static int begin_frame(nghttp2_session*, const nghttp2_frame_hd* head, void* user_data) {
    if (head->type == NGHTTP2_HEADERS) session_of(user_data).begin_request(head->stream_id);
    if (head->type == NGHTTP2_PRIORITY) session_of(user_data).received_priority(head->stream_id);
    return 0;
  }

  static int begin_headers(nghttp2_session* session, const nghttp2_frame* frame, void* user_data) {
    if (!is_request(frame)) return 0;
    H2Stream& stream = session_of(user_data).open_stream(frame->hd.stream_id);
    // The streams take turns. To follow the client's priorities would cost the more, the deeper
    // their tree is.
    const nghttp2_extpri in_turn{.urgency = NGHTTP2_EXTPRI_DEFAULT_URGENCY, .inc = 1};
    nghttp2_session_change_extpri_stream_priority(session, frame->hd.stream_id, &in_turn, /*ignore_client_signal=*/1);
    return nghttp2_session_set_stream_user_data(session, frame->hd.stream_id, &stream);
  }

  static int header(nghttp2_session* session, const nghttp2_frame* frame, nghttp2_rcbuf* name, nghttp2_rcbuf* value,
                    std::uint8_t, void* user_data) {
    H2Stream* const stream = stream_of(session, frame->hd.stream_id);
    if (stream == nullptr) return 0;
    const Options& options = session_of(user_data).options_;
    const std::string_view name_text = view_of(name);
    const std::string_view value_text = view_of(value);
    if (options.on_header_field) options.on_header_field(name_text, value_text);
    stream->head_bytes_ += name_text.size() + value_text.size() + kFieldOverhead;
    if (stream->head_bytes_ > kBombFactor * options.max_header_list_bytes) {
      session_of(user_data).terminate(H2Error::kEnhanceYourCalm, "header_list_too_large");
      return NGHTTP2_ERR_PAUSE;  // nothing more is read
    }
    if (stream->head_bytes_ > options.max_header_list_bytes) return 0;  // what is left is only counted
    if (!is_request(frame)) return stream->rules_.take_trailer(name_text, value_text), 0;  // has no meaning in requests
    stream->rules_.take_field(name_text, value_text);
    stream->head_.add(name_text, value_text);
    return 0;
  }

  // Frees the fields of a request that is refused before its H2Request event. A few bytes may have
  // brought them (HPACK), so they must not stay until the reset is sent.
  static void forget_fields(H2Stream& stream) {
    if (!stream.told_) stream.head_.clear();
  }

  // Resets the stream once. Later frames on it are ignored.
  static int refuse_large_list(nghttp2_session* session, const nghttp2_frame* frame, H2Stream& stream) {
    forget_fields(stream);
    if (frame->hd.type != NGHTTP2_HEADERS) return 0;
    return nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_FRAME_SIZE_ERROR);
  }

  // Whether the request is well-formed so far. If not, its stream is reset, and H2Closed is its only
  // further event.
  static bool obeys_rules(nghttp2_session* session, const nghttp2_frame* frame, H2Stream& stream) {
    const bool ends = (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    if (is_request(frame)) stream.rules_.end_fields();
    if (ends) stream.rules_.end();
    const bool trailers_go_on = frame->hd.type == NGHTTP2_HEADERS && !is_request(frame) && !ends;
    if (!stream.rules_.is_broken() && !trailers_go_on) return true;
    if (!std::exchange(stream.refused_, true)) nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, stream.id_, NGHTTP2_PROTOCOL_ERROR);
    forget_fields(stream);
    return false;
  }

  static int frame_received(nghttp2_session* session, const nghttp2_frame* frame, void* user_data) {
    H2Session& self = session_of(user_data);
    switch (frame->hd.type) {
      case NGHTTP2_HEADERS:
      case NGHTTP2_DATA: {
        H2Stream* const stream = stream_of(session, frame->hd.stream_id);
        if (stream == nullptr) return 0;
        if (stream->head_bytes_ > self.options_.max_header_list_bytes) return refuse_large_list(session, frame, *stream);
        if (!obeys_rules(session, frame, *stream)) return 0;
        const bool ends = (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
        if (is_request(frame) && !self.tell_request(*stream)) return 0;
        if (frame->hd.type == NGHTTP2_DATA && frame->hd.length == 0 && !ends) self.count_nuisance();
        if (ends) self.end_stream(*stream);
        break;
      }
      case NGHTTP2_PING:
        self.received_ping(payload_of(frame->ping.opaque_data), (frame->hd.flags & NGHTTP2_FLAG_ACK) != 0);
        break;
      case NGHTTP2_SETTINGS:
        if ((frame->hd.flags & NGHTTP2_FLAG_ACK) == 0) self.count_nuisance();
        break;
      case NGHTTP2_RST_STREAM:
        self.received_reset(stream_of(session, frame->hd.stream_id));
        break;
      default:
        break;
    }
    return 0;
  }

  static int data_received(nghttp2_session* session, std::uint8_t, std::int32_t id, const std::uint8_t* data,
                           std::size_t length, void* user_data) {
    nghttp2_session_consume_connection(session, length);
    H2Stream* const stream = stream_of(session, id);
    if (stream == nullptr) return 0;
    stream->rules_.take_body(length);
    if (!stream->rules_.is_broken()) {
      session_of(user_data).events_.push_back(H2Data{stream, as_text(data, length)});
    }
    return 0;
  }

  static int stream_closed(nghttp2_session* session, std::int32_t id, std::uint32_t error, void* user_data) {
    if (H2Stream* const stream = stream_of(session, id)) session_of(user_data).close_stream(*stream, error);
    return 0;
  }

  static int frame_sent(nghttp2_session* session, const nghttp2_frame* frame, void* user_data) {
    H2Session& self = session_of(user_data);
    if (frame->hd.type == NGHTTP2_RST_STREAM && blames_the_client(frame->rst_stream.error_code)) self.count_nuisance();
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA) return 0;
    self.ping_policy_.sent_headers_or_data();
    if ((frame->hd.flags & NGHTTP2_FLAG_END_STREAM) == 0) return 0;
    // The answer is complete, but the client is still sending: this asks it to stop.
    const H2Stream* const stream = stream_of(session, frame->hd.stream_id);
    if (stream != nullptr && !stream->ended_) {
      nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_NO_ERROR);
    }
    return 0;
  }

  // nghttp2 drops an answer's fields that are more than 64 KiB, and leaves the stream open: the client would wait for ever.
  static int frame_not_sent(nghttp2_session* session, const nghttp2_frame* frame, int error, void*) {
    if (frame->hd.type != NGHTTP2_HEADERS || error != NGHTTP2_ERR_FRAME_SIZE_ERROR) return 0;
    return nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_INTERNAL_ERROR);
  }

  static ssize_t read_output(nghttp2_session*, std::int32_t, std::uint8_t*, std::size_t length, std::uint32_t* flags,
                             nghttp2_data_source* source, void* user_data) {
    auto& stream = *static_cast<H2Stream*>(source->ptr);
    const std::size_t count = session_of(user_data).read_output(stream, length, *flags);
    return stream.deferred_ ? ssize_t{NGHTTP2_ERR_DEFERRED} : static_cast<ssize_t>(count);
  }

  static int send_data(nghttp2_session*, nghttp2_frame*, const std::uint8_t* frame_header, std::size_t length,
                       nghttp2_data_source* source, void* user_data) {
    H2Session& self = session_of(user_data);
    auto& stream = *static_cast<H2Stream*>(source->ptr);
    if (self.batch_->is_full()) return NGHTTP2_ERR_WOULDBLOCK;
    self.batch_->copy(as_text(frame_header, kFrameHeaderBytes));
    self.change_output(stream, [&](OutputQueue& output) { output.take(length, *self.batch_); });
    self.data_since_probe_ += length;
    if (stream.reports_drained && length > 0) self.events_.push_back(H2Drained{&stream, length});
    return 0;
  }

  static nghttp2_session* new_session(H2Session& self) {
    nghttp2_session_callbacks* callbacks = nullptr;
    CHECK(nghttp2_session_callbacks_new(&callbacks) == 0);
    nghttp2_session_callbacks_set_on_begin_frame_callback(callbacks, begin_frame);
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, begin_headers);
    nghttp2_session_callbacks_set_on_header_callback2(callbacks, header);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, frame_received);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, data_received);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, stream_closed);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, frame_sent);
    nghttp2_session_callbacks_set_on_frame_not_send_callback(callbacks, frame_not_sent);
    nghttp2_session_callbacks_set_send_data_callback(callbacks, send_data);
    nghttp2_option* option = nullptr;
    CHECK(nghttp2_option_new(&option) == 0);
    nghttp2_option_set_no_auto_window_update(option, 1);
    nghttp2_option_set_no_auto_ping_ack(option, 1);
    nghttp2_option_set_no_closed_streams(option, 1);
    nghttp2_option_set_no_http_messaging(option, 1);  // see RequestRules
    nghttp2_option_set_max_continuations(option, kContinuations + self.options_.max_header_list_bytes / kFrameBytes);
    // Resets are counted here, together with other nuisances and with a setting.
    nghttp2_option_set_stream_reset_rate_limit(option, UINT32_MAX, UINT32_MAX);
    lift_nghttp2_limits(option);
    nghttp2_session* session = nullptr;
    CHECK(nghttp2_session_server_new2(&session, callbacks, &self, option) == 0);
    nghttp2_option_del(option);
    nghttp2_session_callbacks_del(callbacks);
    return session;
  }
};

H2Session::H2Session(const Options& options, H2StreamPool& pool, PingRule ping_rule)
    : options_(options),
      pool_(pool),
      ping_rule_(ping_rule),
      ping_policy_(options.keepalive_enforcement),
      nuisances_(options.reset_limit.burst, options.reset_limit.per_second) {
  session_ = H2Callbacks::new_session(*this);
  std::vector<nghttp2_settings_entry> settings = {
      {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE,
       static_cast<std::uint32_t>(std::min<std::size_t>(options.max_header_list_bytes, UINT32_MAX))},
      {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, options.stream_window_bytes},
      {NGHTTP2_SETTINGS_NO_RFC7540_PRIORITIES, 1}};
  if (options.max_concurrent_streams != kUnlimitedStreams) {
    settings.push_back({NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, options.max_concurrent_streams});
  }
  CHECK(nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings.data(), settings.size()) == 0);
  const auto window = static_cast<std::int32_t>(options.connection_window_bytes);
  CHECK(nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, window) == 0, window);
}

H2Session::~H2Session() {
  nghttp2_session_del(session_);
  while (streams_ != nullptr) release(streams_);
}

void H2Session::receive(std::string_view bytes, std::int64_t now_ns) {
  if (broken_ || terminated_) return;
  now_ns_ = now_ns;
  if (nghttp2_session_mem_recv(session_, bytes_of(bytes), bytes.size()) < 0) broken_ = true;
}

void H2Session::produce(OutputBatch& batch, std::int64_t now_ns) {
  now_ns_ = now_ns;
  batch_ = &batch;
  while (!batch.is_full() && !broken_) {
    const std::uint8_t* bytes = nullptr;
    const ssize_t count = nghttp2_session_mem_send(session_, &bytes);
    if (count < 0) broken_ = true;
    if (count == 0 && answer_bandwidth_probe()) continue;
    if (count <= 0) break;
    batch.copy(as_text(bytes, static_cast<std::size_t>(count)));
  }
  batch_ = nullptr;
}

bool H2Session::wants_output() const {
  return !broken_ && nghttp2_session_want_write(session_) != 0;
}

bool H2Session::is_over() const {
  return broken_ || terminated_ ||
         (nghttp2_session_want_read(session_) == 0 && nghttp2_session_want_write(session_) == 0);
}

H2Stream& H2Session::open_stream(std::int32_t id) {
  H2Stream* const stream = pool_.take().release();
  stream->id_ = id;
  stream->opened_ns_ = now_ns_;
  stream->next_ = streams_;
  if (streams_ != nullptr) streams_->previous_ = stream;
  streams_ = stream;
  ++active_;
  ++untold_;
  return *stream;
}

// After GOAWAY the client assumes that this request was not processed, and repeats it elsewhere.
bool H2Session::tell_request(H2Stream& stream) {
  if (refuses_new_) {
    stream.head_.clear();
    reset(stream, H2Error::kRefusedStream);
    return false;
  }
  stream.told_ = true;
  --untold_;
  events_.push_back(H2Request{&stream});
  return true;
}

void H2Session::close_stream(H2Stream& stream, std::uint32_t error) {
  stream.closed_ = true;
  change_output(stream, [](OutputQueue& output) { output.clear(); });
  --active_;
  if (!stream.told_) --untold_;
  ++may_be_reset_late_;
  events_.push_back(H2Closed{&stream, error});
}

void H2Session::release(H2Stream* stream) {
  if (stream->previous_ != nullptr) stream->previous_->next_ = stream->next_;
  if (stream->next_ != nullptr) stream->next_->previous_ = stream->previous_;
  if (streams_ == stream) streams_ = stream->next_;
  pool_.give_back(std::unique_ptr<H2Stream>(stream));
}

void H2Session::end_stream(H2Stream& stream) {
  stream.ended_ = true;
  events_.push_back(H2End{&stream});
}

void H2Session::received_ping(std::uint64_t payload, bool is_answer) {
  if (is_answer) {
    events_.push_back(H2Pong{payload});
  } else if (ping_rule_ == PingRule::kStrikes && !ping_policy_.allow(now_ns_, active_)) {
    terminate(H2Error::kEnhanceYourCalm, "too_many_pings");
  } else if (payload == payload_of(kBandwidthProbe) && !owes_probe_answer_ &&
             data_since_probe_ < kMaxDataBeforeProbeAnswer) {
    owes_probe_answer_ = true;
  } else {
    answer_ping(payload);
  }
}

// nghttp2 refuses if too many answers are unsent.
void H2Session::answer_ping(std::uint64_t payload) {
  if (payload == payload_of(kBandwidthProbe)) data_since_probe_ = 0;
  if (submit_ping(session_, NGHTTP2_FLAG_ACK, payload) != 0) broken_ = true;
}

// A probe after little data has nothing to measure, so its answer is sent in the same packet as the
// next output. The client then reads that output without sending another probe.
bool H2Session::answer_bandwidth_probe() {
  if (!std::exchange(owes_probe_answer_, false)) return false;
  answer_ping(payload_of(kBandwidthProbe));
  return true;
}

// nghttp2 ignores HEADERS on streams below the last one, since they may be trailers that crossed a
// reset. But a stream that was never opened cannot have trailers.
void H2Session::begin_request(std::int32_t id) {
  if (skipped_.note(id) == SkippedStreams::Verdict::kNeverOpened) {
    terminate(H2Error::kProtocolError, "HEADERS on a stream below the last one");
  }
}

// nghttp2 ignores these frames, since the server's settings disable priorities.
void H2Session::received_priority(std::int32_t id) {
  id == 0 ? terminate(H2Error::kProtocolError, "PRIORITY on stream 0") : count_nuisance();
}

void H2Session::count_nuisance() {
  if (!nuisances_.take(now_ns_)) terminate(H2Error::kEnhanceYourCalm, "too_many_resets");
}

// Only resets that follow soon after the request, and come before its answer, count as a nuisance.
// Normal clients cause many others:
// - after the server stood still, all callers may give up together;
// - calls end by their own timeouts, however short, and the server ends them then as well;
// - some clients reset each stream once they have its answer, as for each renewal of a lease.
// A reset may also cross the end of the answer: then its stream is closed here already.
void H2Session::received_reset(const H2Stream* stream) {
  if (stream == nullptr) {
    may_be_reset_late_ > 0 ? void(--may_be_reset_late_) : count_nuisance();
  } else if (!stream->answered_ && now_ns_ - stream->opened_ns_ < std::min(options_.reset_limit.rapid_ns, stream->timeout_ns / 2)) {
    count_nuisance();
  }
}

void H2Session::answer(H2Stream& stream, std::span<const H2Field> fields) {
  submit(stream, fields, /*with_body=*/false);
}
void H2Session::begin(H2Stream& stream, std::span<const H2Field> fields) {
  submit(stream, fields, /*with_body=*/true);
}

void H2Session::submit(H2Stream& stream, std::span<const H2Field> fields, bool with_body) {
  if (stream.closed_) return;
  CHECK(!stream.answered_, stream.id_);
  stream.answered_ = true;
  stream.finished_ = !with_body;
  nghttp2_data_provider provider{};
  provider.source.ptr = &stream;
  provider.read_callback = H2Callbacks::read_output;
  with_nv(fields, [&](const nghttp2_nv* nv, std::size_t count) {
    nghttp2_submit_response(session_, stream.id_, nv, count, with_body ? &provider : nullptr);
  });
}

void H2Session::write(H2Stream& stream, std::string_view head, base::Rope body) {
  if (stream.closed_) return;
  CHECK(stream.answered_ && !stream.finished_, stream.id_);
  change_output(stream, [&](OutputQueue& output) { output.push(head, std::move(body)); });
  resume(stream);
}

void H2Session::finish(H2Stream& stream) {
  if (stream.closed_) return;
  CHECK(stream.answered_ && !stream.finished_, stream.id_);
  stream.finished_ = true;
  resume(stream);
}

void H2Session::finish_with(H2Stream& stream, std::span<const H2Field> lasting_trailers) {
  stream.lasting_trailers_ = lasting_trailers;
  finish(stream);
}

void H2Session::finish_with(H2Stream& stream, std::vector<std::pair<std::string, std::string>> trailers) {
  stream.trailers_ = std::move(trailers);
  finish(stream);
}

void H2Session::resume(H2Stream& stream) {
  if (!stream.deferred_) return;
  stream.deferred_ = false;
  nghttp2_session_resume_data(session_, stream.id_);
}

// What nghttp2 may put into the next DATA frame. The bytes themselves go from the queue to the batch in send_data.
std::size_t H2Session::read_output(H2Stream& stream, std::size_t most, std::uint32_t& flags) {
  const std::size_t count = std::min(most, stream.output_.size());
  flags |= NGHTTP2_DATA_FLAG_NO_COPY;
  stream.stalled_since_ns.reset();
  if (count == stream.output_.size() && stream.finished_) {
    flags |= NGHTTP2_DATA_FLAG_EOF;
    if (!stream.lasting_trailers_.empty() || !stream.trailers_.empty()) {
      flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
      submit_trailers(stream);
    }
  } else if (count == 0) {
    stream.deferred_ = true;
  }
  return count;
}

void H2Session::submit_trailers(H2Stream& stream) {
  const auto submit = [&](const nghttp2_nv* nv, std::size_t count) {
    nghttp2_submit_trailer(session_, stream.id_, nv, count);
  };
  if (stream.trailers_.empty()) return with_nv(stream.lasting_trailers_, submit);
  std::vector<H2Field> fields;
  for (const auto& [name, value] : stream.trailers_) fields.push_back({name, value});
  with_nv(fields, submit);
}

void H2Session::reset(H2Stream& stream, H2Error error) {
  if (stream.closed_) return;
  nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, stream.id_, static_cast<std::uint32_t>(error));
}

void H2Session::consume(H2Stream& stream, std::size_t bytes) {
  if (!stream.closed_ && !stream.ended_) nghttp2_session_consume_stream(session_, stream.id_, bytes);
}

void H2Session::widen_window(H2Stream& stream, std::size_t bytes) {
  if (stream.closed_ || stream.ended_ || bytes <= options_.stream_window_bytes) return;
  // The acknowledgement of our SETTINGS may still add to the window.
  const auto window = static_cast<std::int32_t>(std::min<std::size_t>(bytes, INT32_MAX / 2));
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, stream.id_, window);
}

void H2Session::notice_shutdown() {
  nghttp2_submit_shutdown_notice(session_);
}

void H2Session::refuse_new_streams() {
  refuses_new_ = true;
  nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(session_),
                        NGHTTP2_NO_ERROR, nullptr, 0);
}

void H2Session::terminate(H2Error error, std::string_view debug_data) {
  if (terminated_) return;
  terminated_ = refuses_new_ = true;
  nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(session_),
                        static_cast<std::uint32_t>(error), bytes_of(debug_data), debug_data.size());
}

void H2Session::ping(std::uint64_t payload) {
  submit_ping(session_, NGHTTP2_FLAG_NONE, payload);
}

}  // namespace etcd::rpc
