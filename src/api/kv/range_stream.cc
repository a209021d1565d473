#include "api/kv/range_stream.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "api/client_kind.h"
#include "api/errors.h"
#include "api/kv/large_range.h"
#include "api/kv/long_reads.h"
#include "api/kv/sorted_range.h"
#include "api/requests/call_spans.h"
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

// The state of one call.
class Streamer {
 public:
  Streamer(Context& context, Callers& callers, rpc::StreamCall& call,
           const apply::RangeRequest& request)
      : context_(context),
        callers_(callers),
        call_(call),
        request_(request),
        left_(request.limit > 0 ? request.limit : std::numeric_limits<std::int64_t>::max()) {}

  rpc::Task<Status> run() {
    if (!request_.serializable && !context_.node.view_is_linearizable()) {
      lane_.note_active(call_.info());
      progress.raft_ns = context_.clock.monotonic_ns();
      CO_TRY(co_await lane_.read_barrier(node::Requester::kWaitingClient));
      CO_TRY(co_await next_turn());
    }
    progress.work_ns = context_.clock.monotonic_ns();
    for (;;) {
      if (call_.is_cancelled()) co_return fail(Errc::kCanceled);
      FAILPOINT(beforeRangeStreamChunk);
      CO_TRY_ASSIGN(base::Rope message, co_await next_message());
      rpc::Wait<> has_read = rpc::writable(lane_.loop(), call_);
      const bool takes_more = call_.send(wrap(std::move(message)));
      if (left_ == 0) co_return Status();
      if (!takes_more) CO_TRY(co_await has_read);
      CO_TRY(co_await next_turn());
    }
  }

  base::RequestProgress progress;

 private:
  // The loop serves other calls first.
  rpc::Wait<> next_turn() {
    return lane_.wait_for([&](rpc::Resume<void> resume) {
      lane_.loop().post([turns = call_.info().origin.turns, resume = std::move(resume)]() mutable {
        turns->run(std::move(resume));
      });
    });
  }

  // The permission is checked for each view, since it may have changed.
  rpc::Task<Result<base::Rope>> next_message() {
    const mvcc::ReadViewRef view = context_.node.view();
    CO_TRY(callers_.check_read(call_.info(), request_.key, request_.range_end));
    if (!header_) header_ = lane_.header(*view);
    const mvcc::RangeOptions options = next_options();
    const auto submit = [&](auto job) {
      const bool is_cold = context_.options.read_elsewhere && view->cache_misses().are_recent();
      if (!is_cold && !is_long(context_, *view, options)) return job();
      context_.lanes.read_turns().run(call_.info().origin.account, std::move(job));
    };
    const auto job = [&] { return read(*view, options); };
    CO_TRY_ASSIGN(mvcc::RangeResult chunk,
                  co_await rpc::run_elsewhere<mvcc::RangeResult>(lane_.loop(), submit, job));
    co_return encode(chunk);
  }

  bool is_sorted() const { return request_.sort_target != apply::SortTarget::kKey; }

  mvcc::RangeOptions next_options() const {
    mvcc::RangeOptions options = apply::range_options(request_);
    if (options.revision.value <= 0) options.revision = header_->revision;
    if (is_sorted()) return options;
    // A single key has no chunk after the first, so the end is never missing here.
    if (!next_key_.empty()) options.key = next_key_;
    options.limit = std::min(chunk_limit_, left_);
    options.with_count = options.limit == left_;  // the last, if a limit cuts: only then is anything left to be counted
    return options;
  }

  // Any thread. As etcd does, each chunk counts as a Range.
  Result<mvcc::RangeResult> read(const mvcc::ReadView& view, const mvcc::RangeOptions& chunk) {
    const std::int64_t begun_ns = context_.clock.monotonic_ns();
    auto result = is_sorted() ? sorted_.read_part(view, chunk, chunk_limit_) : mvcc::range(view, chunk);
    context_.metrics.observe_range(result.has_value(), context_.clock.monotonic_ns() - begun_ns);
    return result;
  }

  Result<base::Rope> encode(mvcc::RangeResult& chunk) {
    const std::int64_t keys = std::ssize(chunk.kvs);
    lane_.note_keys(call_.info(), {request_.key, keys, LargeRange::bytes_of(chunk)});
    left_ = chunk.more ? left_ - keys : 0;
    chunk.count += std::exchange(sent_, sent_ + keys);
    if (left_ == 0) return apply::encode_range_response(*header_, chunk);
    TRY_ASSIGN(const mvcc::KeyValue last, mvcc::decode_key_value(chunk.kvs.back()));
    next_key_.assign(last.key).push_back('\0');
    base::Rope message = encode_chunk(chunk);
    chunk_limit_ = std::min(next_chunk_limit(chunk_limit_, message.size(), context_.options.max_request_bytes), LongReads::kKeysOnLoop);
    return message;
  }

  Context& context_;
  Lane& lane_ = context_.lanes.here();
  Callers& callers_;
  rpc::StreamCall& call_;
  const apply::RangeRequest& request_;
  std::int64_t left_;  // Of the client's limit. It is 0 after the last chunk.
  std::int64_t sent_ = 0;
  std::int64_t chunk_limit_ = kFirstChunkKeys;
  std::optional<apply::ResponseHeader> header_;  // That of the first chunk's view.
  std::string next_key_;                         // It is empty for the first chunk.
  SortedRange sorted_;
};

}  // namespace

void RangeStreams::register_methods(Methods& methods) {
  const auto start = [this](rpc::StreamCall call, base::SharedBytes request) {
    context_.lanes.here().tasks.start(serve(std::move(call), std::move(request)));
  };
  methods.add_stream("etcdserverpb.KV", "RangeStream", Rule::kByKeys, start, rpc::AnswerSize::kStream);
}

rpc::Task<> RangeStreams::serve(rpc::StreamCall call, base::SharedBytes bytes) {
  const auto admitted = gate_.admit_stream(call, ForLearner::kRefused);
  if (!admitted) co_return;
  const auto request = apply::decode_range(bytes.view());
  if (!request) co_return call.finish(malformed_request(request.error()));
  if (const Status checked = apply::check_range_stream(*request); !checked)
    co_return call.finish(to_status(checked.error()));
  if (!request->serializable && gate_.sends_away(call, Needs::kLog, bytes.view())) co_return;
  const auto span = StreamSpan::of_range(context_, call.info(), *request);
  Streamer streamer(context_, callers_, call, *request);
  const Status sent = co_await streamer.run();
  rpc::GrpcStatus status = sent ? rpc::GrpcStatus() : to_status(sent.error());
  status.refuses_stream = !sent && sent.error().code == Errc::kCannotServe &&
                          requester_of(call.info()) == node::Requester::kOnceMovingClient;
  recorder_.note({call.info(), bytes.view(), streamer.progress, RequestType::kRange,
                  context_.clock.monotonic_ns(), nullptr, status});
  call.finish(std::move(status));
}

std::int64_t next_chunk_limit(std::int64_t limit, std::size_t bytes, std::size_t target_bytes) {
  if (bytes < target_bytes / 2) return limit * 2;
  if (bytes > target_bytes * 2) return std::max<std::int64_t>(limit / 2, 1);
  return limit;
}

}  // namespace etcd::api
