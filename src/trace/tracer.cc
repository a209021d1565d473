#include "trace/tracer.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/rng.h"
#include "trace/trace_parent.h"

namespace etcd::trace {

namespace {

constexpr std::size_t kMaxTraceStateBytes = 512;
constexpr std::uint64_t kMillion = 1'000'000;

// The id 0 is not valid.
std::uint64_t next_id(base::Rng& rng) {
  return std::max<std::uint64_t>(rng.next(), 1);
}

bool can_pass_on(std::string_view trace_state) {
  return trace_state.size() <= kMaxTraceStateBytes &&
         std::ranges::all_of(trace_state, [](char c) { return c >= ' ' && c <= '~'; });
}

}  // namespace

std::optional<SpanContext> Tracer::sample(const Call& call) const {
  base::Rng rng(base::Rng(call.number).next() ^ options_.seed);
  if (const auto parent = parse_trace_parent(call.trace_parent)) {
    if (!parent->is_sampled) return std::nullopt;
    return SpanContext{parent->trace, next_id(rng), parent->span,
                       std::string(can_pass_on(call.trace_state) ? call.trace_state : "")};
  }
  if (static_cast<std::int64_t>(rng.below(kMillion)) >= options_.samples_per_million)
    return std::nullopt;
  return SpanContext{{next_id(rng), next_id(rng)}, next_id(rng)};
}

SpanContext Tracer::child_of(const SpanContext& parent) {
  base::Rng rng(parent.id + children_.fetch_add(1, std::memory_order_relaxed));
  return {parent.trace, next_id(rng), parent.id, parent.state};
}

void Tracer::add(Span span) {
  std::unique_lock lock(mutex_);
  if (waiting_.size() == kMaxWaitingSpans) return options_.dropped.add();
  waiting_.push_back(std::move(span));
  const bool is_full_batch = waiting_.size() == kSpansInBatch;
  lock.unlock();
  if (is_full_batch) options_.on_full_batch();
}

std::vector<Span> Tracer::take_batch() {
  const std::lock_guard lock(mutex_);
  const auto end = waiting_.begin() + std::min<std::ptrdiff_t>(std::ssize(waiting_), kSpansInBatch);
  std::vector<Span> batch(std::make_move_iterator(waiting_.begin()), std::make_move_iterator(end));
  waiting_.erase(waiting_.begin(), end);
  return batch;
}

}  // namespace etcd::trace
