#include "api/long_reads.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "api/large_range.h"
#include "apply/accesses.h"
#include "apply/response.h"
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
  std::size_t piece_ = 0;  // of an answer that lies in memory
  std::size_t begun_ = 0;  // of that piece
  rpc::Loop& loop_;
  Events events_;
  std::size_t slow_ = 0;
  rpc::Timer patience_;
};

}  // namespace

struct LongReads::RangeJob {
  apply::RangeRequest request;
  Result<mvcc::RangeResult> result = fail(Errc::kUnknownOutcome);
  std::size_t bytes = 0;  // of its key-values
};

struct LongReads::TxnJob {
  apply::TxnRequest request;
  apply::OperationCounts counts = {};
  Result<apply::ReadTxnResult> result = fail(Errc::kUnknownOutcome);
};

struct LongReads::Read {
  rpc::UnaryCall call;
  Job job;
  Peer peer;
  rpc::Loop& loop;
  apply::ResponseHeader header = {};
  mvcc::ReadViewRef view = {};
  rpc::ClientCharge charge{rpc::MemoryKind::kAnswers};  // for the result, until it is an answer
  bool is_postponed = false;

  const std::shared_ptr<rpc::Account>& account() const { return call.info().origin.account; }
};

LongReads::LongReads(Context& context, Callers& callers, const Replies& replies)
    : context_(context), callers_(callers), replies_(replies) {}
LongReads::~LongReads() = default;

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

void LongReads::run(rpc::UnaryCall call, const apply::RangeRequest& request) { enqueue(std::move(call), RangeJob{request}); }

void LongReads::run(rpc::UnaryCall call, apply::TxnRequest request) { enqueue(std::move(call), TxnJob{std::move(request)}); }

void LongReads::enqueue(rpc::UnaryCall call, Job job) {
  call.progress().queued_ns = context_.clock.monotonic_ns();
  Peer peer = call.info().peer;
  auto read = std::unique_ptr<Read>(new Read{std::move(call), std::move(job), peer, context_.lanes.here().loop()});
  Read& added = *read;
  std::unique_lock lock(mutex_);
  Line& line = lines_[std::move(peer)];
  const bool may_start = line.reads.size() < max_reads_of_line();
  line.reads.push_back(std::move(read));
  lock.unlock();
  if (may_start) start(added);
}

// Each read that is submitted holds a view, so each lane limits the reads of a client.
void LongReads::start(Read& read) {
  context_.lanes.here().long_reads.take(read.account()->client.id, [this, &read] { submit(read); });
}

void LongReads::wait_for_memory(Read& read) {
  read.view = {};
  Lane& lane = context_.lanes.here();
  const auto wait = [this, &lane, &read] {
    lane.answer_memory.wait(read.account(), [this, &read] { submit(read); });
  };
  if (std::exchange(read.is_postponed, true)) return wait();
  lane.postponed_reads.take(read.account()->client.id, wait);
  lane.long_reads.give_back(read.account()->client.id);
}

void LongReads::submit(Read& read) {
  read.view = context_.node.view();
  read.header = context_.lanes.here().header(*read.view);
  if (const Status may = check_caller(read); !may) {
    std::visit([&](auto& job) { job.result = fail(may.error()); }, read.job);
    return read.loop.post([this, &read] { finish(read); });
  }
  context_.lanes.read_turns().run(read.call.info().origin.account, [this, &read] {
    // Nobody waits for what was cancelled, but its turn has to end.
    read.call.progress().work_ns = context_.clock.monotonic_ns();
    const bool is_done = read.call.is_cancelled() || try_to_carry_out(read);
    read.call.progress().work_end_ns = context_.clock.monotonic_ns();
    read.loop.post([this, &read, is_done] { is_done ? finish(read) : wait_for_memory(read); });
  });
}

// Of the view that was just taken.
Status LongReads::check_caller(const Read& read) {
  if (!callers_.is_auth_enabled()) return {};
  if (const auto* range = std::get_if<RangeJob>(&read.job)) {
    return callers_.check_read(read.call.info(), range->request.key, range->request.range_end);
  }
  apply::Accesses accesses;
  apply::append_accesses(std::get<TxnJob>(read.job).request, nullptr, accesses);
  return callers_.check(read.call.info(), accesses);
}

// On the thread for it. Only the result shows whether the answer is small enough to pass anyway.
bool LongReads::try_to_carry_out(Read& read) {
  const bool has_memory = has_free_memory(*read.account(), rpc::MemoryKind::kAnswers);
  if (!has_memory && read.is_postponed) return false;
  carry_out(read);
  const auto* const range = std::get_if<RangeJob>(&read.job);
  const std::size_t bytes = range != nullptr ? range->bytes : read.charge.bytes();
  if (has_memory || bytes <= rpc::kMaxLightBytes) return true;
  std::visit([](auto& job) { job = {std::move(job.request)}; }, read.job);
  read.charge.clear();
  return false;
}

void LongReads::carry_out(Read& read) {
  if (auto* txn = std::get_if<TxnJob>(&read.job)) {
    txn->result = apply::run_read_txn(*read.view, txn->request, read.header, txn->counts);
    read.view = {};  // the response is whole
    if (txn->result) read.charge.set(read.account(), txn->result->response.size());
    return;
  }
  auto& range = std::get<RangeJob>(read.job);
  const std::int64_t begun_ns = context_.clock.monotonic_ns();
  range.result = mvcc::range(*read.view, apply::range_options(range.request));
  if (range.result) {
    range.bytes = LargeRange::bytes_of(*range.result);
    read.charge.set(read.account(), LargeRange::memory_of(*range.result));
  }
  context_.metrics.observe_range(range.result.has_value(), context_.clock.monotonic_ns() - begun_ns);
}

void LongReads::finish(Read& read) {
  const std::uint64_t client = read.account()->client.id;
  Lane& lane = context_.lanes.here();
  ClientSlots& slots = read.is_postponed ? lane.postponed_reads : lane.long_reads;
  answer_in_turn(read);
  slots.give_back(client);
}

// The place in the line stays taken, without the read.
void LongReads::answer_in_turn(Read& read) {
  std::unique_ptr<Read> owned;
  {
    const std::lock_guard lock(mutex_);
    Line& line = lines_.at(read.peer);
    if (line.is_sending) return line.unsent.push_back(&read);
    line.is_sending = true;
    owned = std::move(*std::ranges::find(line.reads, &read, &std::unique_ptr<Read>::get));
  }
  std::visit([&](auto& job) { answer(*owned, job); }, owned->job);
}

void LongReads::answer(Read& read, RangeJob& job) {
  if (!job.result) return reply(read, RequestType::kRange, fail(job.result.error()), 0);
  const std::int64_t count = job.result->count;
  const std::int64_t keys = keys_read(apply::range_options(job.request), count);
  context_.lanes.here().note_keys(read.call.info(), {job.request.key, keys, job.bytes});
  if (job.bytes < LargeRange::kLargeBytes) return reply(read, RequestType::kRange, apply::encode_range_response(read.header, *job.result), count);
  auto large =
      std::make_unique<LargeRange>(read.header, std::move(read.view), std::move(*job.result),
                                   job.bytes, read.loop, read.call.info().origin);
  reply(read, RequestType::kRange, base::Rope(std::move(large)), count);
}

void LongReads::answer(Read& read, TxnJob& job) {
  context_.metrics.count(job.counts);
  if (!job.result) return reply(read, RequestType::kReadonlyTxn, fail(job.result.error()), 0);
  context_.lanes.here().note_keys(
      read.call.info(), {first_key_of(job.request), kKeysOnLoop, job.result->response.size()});
  reply(read, RequestType::kReadonlyTxn, std::move(job.result->response), job.result->succeeded ? 1 : 0);
}

// The connection's next read begins when the answer has left; one of few bytes does so at once.
void LongReads::reply(Read& read, RequestType type, Result<base::Rope> response, std::int64_t count) {
  const bool is_large = response && response->size() >= LargeRange::kLargeBytes;
  if (is_large) response = base::Rope(watched(std::move(*response), read));
  replies_.answer(std::move(read.call), type, std::move(response), count);
  if (!is_large) next(read.peer);
}

// The answer may go in the middle of anything that its connection does.
std::unique_ptr<base::RopeSource> LongReads::watched(base::Rope answer, const Read& read) {
  WatchedAnswer::Events events;
  events.on_slow = [this, peer = read.peer](std::size_t left) { return pass_over(peer, left); };
  events.on_gone = [this, peer = read.peer, &loop = read.loop](std::size_t slow) {
    loop.post([this, peer, slow] { slow == 0 ? next(peer) : forget_slow(peer, slow); });
  };
  return std::make_unique<WatchedAnswer>(std::move(answer), read.loop, read.account(),
                                         std::move(events));
}

// Lets the next read begin although the answer is still here. False if too much is.
bool LongReads::pass_over(const Peer& peer, std::size_t bytes) {
  {
    const std::lock_guard lock(mutex_);
    Line& line = lines_.at(peer);
    const std::size_t all = line.slow_bytes + bytes;
    if (line.slow_bytes != 0 && all > kMaxSlowBytes) return false;
    line.slow_bytes = all;
  }
  next(peer);
  return true;
}

void LongReads::forget_slow(const Peer& peer, std::size_t bytes) {
  const std::lock_guard lock(mutex_);
  const auto line = lines_.find(peer);
  line->second.slow_bytes -= bytes;
  if (line->second.slow_bytes == 0 && line->second.reads.empty()) lines_.erase(line);
}

void LongReads::next(const Peer& peer) {
  Read* first = nullptr;
  {
    const std::lock_guard lock(mutex_);
    const auto line = lines_.find(peer);
    line->second.is_sending = false;
    for (Read* done : std::exchange(line->second.unsent, {}))
      done->loop.post([this, done] { answer_in_turn(*done); });
    auto& reads = line->second.reads;
    reads.erase(std::ranges::find(reads, nullptr, &std::unique_ptr<Read>::get));
    if (reads.size() < max_reads_of_line()) {
      if (reads.empty() && line->second.slow_bytes == 0) lines_.erase(line);
      return;
    }
    first = reads[max_reads_of_line() - 1].get();
  }
  start(*first);
}

}  // namespace etcd::api
