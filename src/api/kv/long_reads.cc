#include "api/kv/long_reads.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "api/kv/large_range.h"
#include "apply/accesses.h"
#include "apply/read_only.h"
#include "apply/response.h"
#include "apply/txn_response.h"
#include "base/check.h"
#include "mvcc/key_range.h"

namespace etcd::api {

namespace {

// How many keys at most the range looks at, whatever there are.
std::int64_t most_keys(const mvcc::RangeOptions& options) {
  const bool cut_by_key = options.sort_target == mvcc::SortTarget::kKey &&
                          options.sort_order != mvcc::SortOrder::kDescend;
  const bool bounded = options.min_mod_revision != Revision(0) || options.max_mod_revision != Revision(0) ||
                       options.min_create_revision != Revision(0) || options.max_create_revision != Revision(0);
  return options.limit > 0 && cut_by_key && !bounded && !options.count_only ? options.limit : std::numeric_limits<std::int64_t>::max();
}

// An answer that says when it has left or was given up, and when that takes long.
class WatchedAnswer final : public base::RopeSource {
 public:
  struct Events {
    // `left` is still here after LongReads::kSlowNs. False: ask again later.
    base::UniqueFunction<bool(std::size_t left)> on_slow;
    // `slow`: the bytes that on_slow() was told of when it returned true; 0 if it never did.
    base::UniqueFunction<void(std::size_t slow)> on_gone;
  };

  WatchedAnswer(base::Rope answer, rpc::Loop& loop, const std::shared_ptr<rpc::Account>& account,
                Events events)
      : answer_(std::move(answer)),
        left_(answer_.size()),
        loop_(loop),
        events_(std::move(events)),
        patience_([this] { tell_slow(); }) {
    if (answer_.source() == nullptr) charge_.set(account, left_);
    wait();
  }
  ~WatchedAnswer() override { events_.on_gone(slow_); }

  std::size_t size() const override { return left_; }
  bool is_rationed() const override { return true; }
  void append_next(std::size_t count, std::string& out) override {
    CHECK(count <= left_, count, left_);
    left_ -= count;
    if (answer_.source() != nullptr) return answer_.source()->append_next(count, out);
    while (count > 0) {
      const std::string_view part = answer_.pieces()[piece_].view().substr(begun_);
      const std::size_t some = std::min(count, part.size());
      out.append(part.substr(0, some));
      count -= some;
      begun_ += some;
      if (some == part.size()) begun_ = 0, ++piece_;
    }
  }

 private:
  void wait() { loop_.timers().start(patience_, loop_.now_ns() + LongReads::kSlowNs); }
  void tell_slow() {
    if (left_ == 0) return;  // it goes at any moment
    if (events_.on_slow(left_)) {
      slow_ = left_;
    } else {
      wait();
    }
  }

  base::Rope answer_;
  rpc::ClientCharge charge_{rpc::MemoryKind::kAnswers};
  std::size_t left_;
  std::size_t piece_ = 0;  // The next piece of a response that has no source.
  std::size_t begun_ = 0;  // So many bytes of that piece are sent.
  rpc::Loop& loop_;
  Events events_;
  std::size_t slow_ = 0;
  rpc::Timer patience_;
};

// A job's read() runs on a read thread, and returns how many bytes the answer will have.
struct RangeJob {
  std::size_t read(Call& call, mvcc::ReadViewRef newest, rpc::ClientCharge& charge) {
    base::Clock& clock = call.context.clock;
    const std::int64_t begun_ns = clock.monotonic_ns();
    view = std::move(newest);
    result = mvcc::range(*view, apply::range_options(*request));
    call.context.metrics.observe_range(result.has_value(), clock.monotonic_ns() - begun_ns);
    if (!result) return 0;
    charge.set(call.info().origin.account, LargeRange::memory_of(*result));
    return bytes = LargeRange::bytes_of(*result);
  }
  Reply reply(Call& call) {
    if (!result) return fail(result.error());
    return range_response(call, apply::range_options(*request), std::move(view), std::move(*result),
                          bytes);
  }

  const apply::RangeRequest* request;
  mvcc::ReadViewRef view = {};
  Result<mvcc::RangeResult> result = fail(Errc::kCanceled);
  std::size_t bytes = 0;
};

struct TxnJob {
  std::size_t read(Call& call, mvcc::ReadViewRef newest, rpc::ClientCharge& charge) {
    view = std::move(newest);
    result = apply::run_read_txn(*view, *request, counts);
    if (!result) return 0;
    std::size_t memory = 0;
    for (const mvcc::RangeResult& range : result->ranges) memory += LargeRange::memory_of(range);
    charge.set(call.info().origin.account, memory);
    return bytes_of(*result);
  }
  Reply reply(Call& call) {
    call.context.metrics.count(counts);
    if (!result) return fail(result.error());
    base::Rope response = txn_response(call, std::move(view), std::move(*result));
    call.lane.note_keys(call.info(), {first_key_of(*request), LongReads::kKeysOnLoop, response.size()});
    return response;
  }

  const apply::TxnRequest* request;
  mvcc::ReadViewRef view = {};
  apply::OperationCounts counts = {};
  Result<apply::ReadTxnResult> result = fail(Errc::kCanceled);
};

base::Rope large_response(Call& call, std::deque<LargeRange::Section> sections, mvcc::ReadViewRef view) {
  return base::Rope(std::make_unique<LargeRange>(std::move(sections), std::move(view), call.lane.loop(),
                                                 call.info().origin));
}

std::uint64_t connection_of(const Call& call) {
  return reinterpret_cast<std::uintptr_t>(call.info().peer.get());
}

}  // namespace

LongReads::LongReads(Context& context) : context_(context) {
  for (const auto& lane : context.lanes.all())
    queues_.try_emplace(lane.get(), context.options.read_threads - 1);
}

// To count keys at an older revision may mean to look at all of them, however few are asked for.
std::int64_t keys_read(const mvcc::ReadView& view, const mvcc::RangeOptions& options,
                       std::int64_t limit) {
  if (options.range_end.empty()) return std::min<std::int64_t>(limit, 1);
  const Revision at = options.revision <= Revision(0) ? view.revision() : options.revision;
  if (at > view.revision() || at < view.compact_revision()) return 0;
  const auto range = mvcc::KeyRange::of(options.key, options.range_end);
  const std::int64_t counted = view.index().keys_counted(range, at, limit);
  if (counted == limit || options.count_only) return counted;
  return std::max(counted, std::min({limit, most_keys(options), view.index().count(range, at)}));
}

std::int64_t keys_read(const mvcc::ReadView& view, const ReadRanges& ranges) {
  std::int64_t keys = 0;
  for (const mvcc::RangeOptions& range : ranges)
    keys += keys_read(view, range, LongReads::kKeysOnLoop + 1 - keys);
  return keys;
}

std::int64_t keys_read(const mvcc::RangeOptions& options, std::int64_t count) {
  return options.count_only ? 1 : std::min(count, most_keys(options));
}

bool is_long(const Context& context, const mvcc::ReadView& view, const mvcc::RangeOptions& options) {
  const bool is_newest = options.revision <= Revision(0) || options.revision == view.revision();
  if (!context.options.read_elsewhere || (is_newest && most_keys(options) <= LongReads::kKeysOnLoop)) return false;
  return keys_read(view, options, LongReads::kKeysOnLoop + 1) > LongReads::kKeysOnLoop;
}

bool LongReads::takes(const rpc::CallInfo& call, std::size_t answer_bytes) const {
  return (context_.options.read_elsewhere && answer_bytes > kBytesOnLoop) ||
         lacks_memory(call, answer_bytes);
}

bool LongReads::lacks_memory(const rpc::CallInfo& call, std::size_t answer_bytes) const {
  return answer_bytes > rpc::kMaxLightBytes && context_.options.read_elsewhere &&
         !has_free_memory(*call.origin.account, rpc::MemoryKind::kAnswers);
}

bool LongReads::takes(const mvcc::ReadView& view, const apply::TxnRequest& request) const {
  if (!context_.options.read_elsewhere) return false;
  std::int64_t left = kKeysOnLoop + 1;
  for (const apply::Compare& compare : request.compares) {
    left -= keys_read(view, {.key = compare.key, .range_end = compare.range_end}, left);
  }
  for (const apply::RangeRequest& range : request.ranges) left -= keys_read(view, apply::range_options(range), left);
  return left == 0;
}

rpc::Task<Reply> LongReads::range(Call& call, const apply::RangeRequest& request) {
  return run(call, RangeJob{&request});
}

rpc::Task<Reply> LongReads::txn(Call& call, const apply::TxnRequest& request) {
  return run(call, TxnJob{&request});
}

template <typename Job>
rpc::Task<Reply> LongReads::run(Call& call, Job job) {
  Queues& queues = queues_.at(&call.lane);
  call.progress().queued_ns = context_.clock.monotonic_ns();
  call.count = 0;
  CO_TRY(co_await queues.unanswered.take(call.lane.loop(), connection_of(call)));
  rpc::ClientCharge charge(rpc::MemoryKind::kAnswers);  // For the result, until it is an answer.
  const Status has_read = co_await read(call, queues, job, charge);
  CO_TRY(co_await queues.leaving.take(call.lane.loop(), connection_of(call)));
  Reply reply = has_read ? job.reply(call) : fail(has_read.error());
  release_after(call, queues, reply);
  co_return reply;
}

// Only the result shows whether the answer is small enough to pass without free memory.
template <typename Job>
rpc::Task<Status> LongReads::read(Call& call, Queues& queues, Job& job, rpc::ClientCharge& charge) {
  const std::shared_ptr<rpc::Account>& account = call.info().origin.account;
  const auto submit = std::bind_front(&ReadTurns::run, &context_.lanes.read_turns(), account);
  ClientSlots* slots = &queues.of_clients;
  CO_TRY(co_await slots->take(call.lane.loop(), account->client.id));
  Status status;
  for (bool is_postponed = false; status; is_postponed = true) {
    mvcc::ReadViewRef view = context_.node.view();
    status = check_permissions(call, *job.request);
    if (!status) break;
    const auto is_done = co_await rpc::run_elsewhere<bool>(call.lane.loop(), submit, [&] {
      call.progress().work_ns = context_.clock.monotonic_ns();
      const bool has_memory = has_free_memory(*account, rpc::MemoryKind::kAnswers);
      if (call.is_cancelled() || (is_postponed && !has_memory)) return call.is_cancelled();
      const std::size_t bytes = job.read(call, std::move(view), charge);
      call.progress().work_end_ns = context_.clock.monotonic_ns();
      if (has_memory || bytes <= rpc::kMaxLightBytes) return true;
      job = {job.request};
      charge.clear();
      return false;
    });
    if (is_done.value_or(true)) break;
    view = {};
    if (!is_postponed) {
      std::exchange(slots, &queues.postponed)->give_back(account->client.id);
      CO_TRY(co_await slots->take(call.lane.loop(), account->client.id));
    }
    status = co_await wait_for_memory(call);
  }
  slots->give_back(account->client.id);
  co_return status;
}

// The connection's next read begins when the answer has left, which a small answer does at once.
// A large answer may be destroyed in the middle of anything that its connection does.
void LongReads::release_after(Call& call, Queues& queues, Reply& reply) {
  rpc::Loop& loop = call.lane.loop();
  const std::uint64_t connection = connection_of(call);
  // It holds the peer, so that no other connection gets the same number.
  const auto release = [&queues, connection, peer = call.info().peer] {
    queues.leaving.give_back(connection);
    queues.unanswered.give_back(connection);
  };
  if (!reply.response || reply.response->size() < LargeRange::kLargeBytes) return loop.post(release);
  WatchedAnswer::Events events;
  events.on_slow = [&queues, connection, release](std::size_t left) {
    std::size_t& slow_bytes = queues.slow_bytes[connection];
    if (slow_bytes != 0 && slow_bytes + left > kMaxSlowBytes) return false;
    slow_bytes += left;
    release();
    return true;
  };
  events.on_gone = [&loop, &queues, connection, release](std::size_t slow) {
    loop.post([&queues, connection, release, slow] {
      if (slow == 0) return release();
      if ((queues.slow_bytes.at(connection) -= slow) == 0) queues.slow_bytes.erase(connection);
    });
  };
  reply = base::Rope(std::make_unique<WatchedAnswer>(
      std::move(*reply.response), loop, call.info().origin.account, std::move(events)));
}

Status check_permissions(const Call& call, const apply::RangeRequest& request) {
  return call.callers.check_read(call.info(), request.key, request.range_end);
}

Status check_permissions(const Call& call, const apply::TxnRequest& request) {
  if (!call.callers.is_auth_enabled()) return {};
  apply::Accesses accesses;
  apply::append_accesses(request, nullptr, accesses);
  return call.callers.check(call.info(), accesses);
}

rpc::Wait<> wait_for_memory(Call& call) {
  return call.lane.wait_for([&](auto resume) {
    call.lane.answer_memory.wait(call.info().origin.account, std::move(resume));
  });
}

base::Rope range_response(Call& call, const mvcc::RangeOptions& options, mvcc::ReadViewRef&& view,
                          mvcc::RangeResult&& result, std::size_t bytes) {
  const apply::ResponseHeader header = call.lane.header(*view);
  call.count = result.count;
  call.lane.note_keys(call.info(), {options.key, keys_read(options, result.count), bytes});
  if (bytes < LargeRange::kLargeBytes) return apply::encode_range_response(header, result);
  std::deque<LargeRange::Section> sections;
  sections.push_back({apply::range_response_start(header), std::move(result), bytes});
  return large_response(call, std::move(sections), std::move(view));
}

std::size_t bytes_of(const apply::ReadTxnResult& result) {
  std::size_t bytes = 0;
  for (const mvcc::RangeResult& range : result.ranges) bytes += LargeRange::bytes_of(range);
  return bytes;
}

// Within a Txn, the header of a response has only the revision.
base::Rope txn_response(Call& call, mvcc::ReadViewRef&& view, apply::ReadTxnResult&& result) {
  constexpr auto kRange = apply::TxnOp::Kind::kRange;
  const apply::ResponseHeader inner{.revision = view->revision()};
  call.count = result.succeeded ? 1 : 0;
  base::Rope response = apply::encode_txn_response(call.lane.header(*view), result.succeeded, {});
  if (bytes_of(result) < LargeRange::kLargeBytes) {
    for (const mvcc::RangeResult& range : result.ranges)
      apply::append_response_op(response, kRange, apply::encode_range_response(inner, range));
    return response;
  }
  const std::string start = apply::range_response_start(inner);
  std::deque<LargeRange::Section> sections;
  for (mvcc::RangeResult& range : result.ranges) {
    const std::size_t kv_bytes = LargeRange::bytes_of(range);
    const std::size_t bytes = start.size() + kv_bytes + apply::range_response_end(range).size();
    sections.push_back({apply::response_op_start(kRange, bytes) + start, std::move(range), kv_bytes});
  }
  sections.front().start.insert(0, response.flatten());
  return large_response(call, std::move(sections), std::move(view));
}

}  // namespace etcd::api
