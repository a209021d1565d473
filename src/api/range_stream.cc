#include "api/range_stream.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include "api/client_kind.h"
#include "api/errors.h"
#include "api/large_range.h"
#include "api/long_reads.h"
#include "api/requests/call_spans.h"
#include "api/sorted_range.h"
#include "apply/check.h"
#include "apply/read_only.h"
#include "apply/request.h"
#include "apply/response.h"
#include "base/failpoint.h"
#include "base/wire.h"
#include "mvcc/key_value.h"
#include "mvcc/range.h"
#include "rpc/turns.h"

namespace etcd::api {

namespace {

constexpr std::int64_t kFirstChunkKeys = 10;

base::Rope wrap(base::Rope range_response) {
  std::string head;
  base::WireWriter(head).bytes_header(1, range_response.size());
  base::Rope out;
  out.append(head);
  out.append(std::move(range_response));
  return out;
}

// A RangeResponse with nothing but key-values.
base::Rope encode_chunk(const mvcc::RangeResult& result) {
  base::Rope out;
  for (const std::string_view kv : result.kvs) {
    std::string head;
    base::WireWriter(head).bytes_header(2, kv.size());
    out.append(head);
    out.append(kv);
  }
  return out;
}

// One call. Owner: its events on the loop, and what is posted to it.
class Streamer : public std::enable_shared_from_this<Streamer> {
 public:
  Streamer(Context& context, Callers& callers, Recorder& recorder, rpc::StreamCall call,
           LeaderWatch watch, base::SharedBytes bytes, const apply::RangeRequest& request)
      : context_(context),
        callers_(callers),
        recorder_(recorder),
        call_(std::move(call)),
        watch_(std::move(watch)),
        bytes_(std::move(bytes)),
        request_(request),
        left_(request.limit > 0 ? request.limit : std::numeric_limits<std::int64_t>::max()) {}

  void start() {
    span_ = StreamSpan::of_range(context_, call_.info(), request_);
    call_.set_events({.on_writable = [self = shared_from_this()] { self->continue_in_turn(); }});
    if (request_.serializable || context_.node.view_is_linearizable()) return next_chunk();
    context_.lanes.here().note_active(call_.info());
    progress_.raft_ns = context_.clock.monotonic_ns();
    context_.lanes.here().read_barrier(
        node::Requester::kWaitingClient, [self = shared_from_this()](const Status& barrier) {
          barrier ? self->continue_in_turn() : self->end(barrier.error());
        });
  }

 private:
  void continue_in_turn() {
    call_.info().origin.turns->run([self = shared_from_this()] { self->next_chunk(); });
  }

  // One in each pass of the loop, until the range is at its end or the client does not read.
  void next_chunk() {
    if (call_.is_cancelled()) return finish({rpc::GrpcCode::kCanceled, "context canceled"});
    if (progress_.work_ns == 0) progress_.work_ns = context_.clock.monotonic_ns();
    FAILPOINT(beforeRangeStreamChunk);
    view_ = context_.node.view();
    // To be asked of each view anew: what the caller may read may have changed.
    if (const Status may = callers_.check_read(call_.info(), request_.key, request_.range_end); !may) return end(may.error());
    if (revision_.value == 0) {
      revision_ = view_->revision();
      term_ = view_->term();
    }
    const mvcc::RangeOptions chunk = next_options();
    const bool may_wait_for_disk =
        context_.options.read_elsewhere && view_->cache_misses().are_recent();
    if (!may_wait_for_disk && !is_long(context_, *view_, chunk)) return send(read(chunk));
    // Weak, since a job that never runs must not hold the view.
    context_.lanes.read_turns().run(
        call_.info().origin.account,
        [weak = weak_from_this(), chunk, &loop = context_.lanes.here().loop()] {
          const auto self = weak.lock();
          if (self == nullptr) return;
          loop.post(
              [self, result = self->read(chunk)]() mutable { self->send(std::move(result)); });
        });
  }

  bool is_sorted() const { return request_.sort_target != apply::SortTarget::kKey; }

  mvcc::RangeOptions next_options() const {
    mvcc::RangeOptions options = apply::range_options(request_);
    if (options.revision.value <= 0) options.revision = revision_;
    if (is_sorted()) return options;
    // A single key has no chunk after the first, so the end is never missing here.
    if (!next_key_.empty()) options.key = next_key_;
    options.limit = std::min(chunk_limit_, left_);
    options.with_count = options.limit == left_;  // the last, if a limit cuts: only then is anything left to be counted
    return options;
  }

  // Any thread. As etcd does, each chunk counts as a Range.
  Result<mvcc::RangeResult> read(const mvcc::RangeOptions& chunk) {
    const std::int64_t begun_ns = context_.clock.monotonic_ns();
    auto result =
        is_sorted() ? sorted_.read_part(*view_, chunk, chunk_limit_) : mvcc::range(*view_, chunk);
    context_.metrics.observe_range(result.has_value(), context_.clock.monotonic_ns() - begun_ns);
    return result;
  }

  void send(Result<mvcc::RangeResult> chunk) {
    if (!chunk) return end(chunk.error());
    const auto keys = static_cast<std::int64_t>(chunk->kvs.size());
    context_.lanes.here().note_keys(call_.info(),
                                    {request_.key, keys, LargeRange::bytes_of(*chunk)});
    left_ -= keys;
    if (!chunk->more || left_ == 0) return send_last(std::move(*chunk));
    sent_ += keys;
    const auto last = mvcc::decode_key_value(chunk->kvs.back());
    if (!last) return end(last.error());
    next_key_.assign(last->key).push_back('\0');
    base::Rope message = encode_chunk(*chunk);
    view_ = {};
    chunk_limit_ = std::min(next_chunk_limit(chunk_limit_, message.size(), context_.options.max_request_bytes), LongReads::kKeysOnLoop);
    if (call_.send(wrap(std::move(message))))
      context_.lanes.here().loop().post([self = shared_from_this()] { self->continue_in_turn(); });
  }

  void send_last(mvcc::RangeResult chunk) {
    chunk.count += sent_;
    const apply::ResponseHeader header = context_.lanes.here().header(revision_, term_);
    (void)call_.send(wrap(apply::encode_range_response(header, chunk)));
    finish({});
  }

  void end(const Error& error) {
    rpc::GrpcStatus status = to_status(error);
    status.refuses_stream = error.code == Errc::kCannotServe &&
                            requester_of(call_.info()) == node::Requester::kOnceMovingClient;
    finish(std::move(status));
  }

  // Lets go of the events, which hold this object.
  void finish(rpc::GrpcStatus status) {
    const auto keep = shared_from_this();
    view_ = {};
    watch_ = LeaderWatch();
    span_.reset();
    recorder_.note({call_.info(), bytes_.view(), progress_, RequestType::kRange,
                    context_.clock.monotonic_ns(), nullptr, status});
    call_.finish(std::move(status));
    call_.set_events({});
  }

  Context& context_;
  Callers& callers_;
  Recorder& recorder_;
  base::RequestProgress progress_;
  std::unique_ptr<StreamSpan> span_;
  rpc::StreamCall call_;
  LeaderWatch watch_;
  const base::SharedBytes bytes_;  // what request_ looks into
  const apply::RangeRequest request_;
  std::int64_t left_;  // of the client's limit
  std::int64_t sent_ = 0;
  std::int64_t chunk_limit_ = kFirstChunkKeys;
  Revision revision_;       // of the first chunk's view; 0: none yet
  Term term_;               // The term of that view.
  std::string next_key_;    // empty: from the beginning
  mvcc::ReadViewRef view_;  // while a chunk is made of it
  SortedRange sorted_;
};

}  // namespace

void RangeStreams::register_methods(Methods& methods) {
  methods.add("etcdserverpb.KV", "RangeStream", Rule::kByKeys,
              [this](rpc::StreamCall call, base::SharedBytes request) { start(std::move(call), std::move(request)); }, rpc::AnswerSize::kStream);
}

void RangeStreams::start(rpc::StreamCall call, base::SharedBytes bytes) {
  auto admitted = gate_.admit_stream(call, ForLearner::kRefused);
  if (!admitted) return;
  const auto request = apply::decode_range(bytes.view());
  if (!request) return call.finish(malformed_request(request.error()));
  if (const Status checked = apply::check_range_stream(*request); !checked) return call.finish(to_status(checked.error()));
  if (!request->serializable && gate_.sends_away(call, Needs::kLog, bytes.view())) return;
  std::make_shared<Streamer>(context_, callers_, recorder_, std::move(call), std::move(*admitted),
                             std::move(bytes), *request)
      ->start();
}

std::int64_t next_chunk_limit(std::int64_t limit, std::size_t bytes, std::size_t target_bytes) {
  if (bytes < target_bytes / 2) return limit * 2;
  if (bytes > target_bytes * 2) return std::max<std::int64_t>(limit / 2, 1);
  return limit;
}

}  // namespace etcd::api
