// Tracer: decides which calls are sampled, and keeps finished spans until the exporter takes them.
//
// Any thread; no call waits for the exporter. Invariant: waiting spans <= kMaxWaitingSpans.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string_view>
#include <vector>

#include "base/metrics.h"
#include "trace/span.h"

namespace etcd::trace {

inline constexpr std::size_t kMaxWaitingSpans = 2048;
inline constexpr std::size_t kSpansInBatch = 512;

class Tracer {
 public:
  struct Options {
    std::int64_t samples_per_million = 0;
    std::uint64_t seed = 0;  // All ids follow from it, so each process needs its own.
    base::Counter dropped = {};
    std::function<void()> on_full_batch = [] {};
  };
  // The headers of a call, and a number that no other call of this process has.
  struct Call {
    std::uint64_t number = 0;
    std::string_view trace_parent = {};
    std::string_view trace_state = {};
  };

  explicit Tracer(Options options) : options_(std::move(options)) {}

  // Returns the context of the call's span, or nothing if the call is not sampled. The same call
  // always gets the same result, so no context has to travel with it.
  std::optional<SpanContext> sample(const Call& call) const;
  SpanContext child_of(const SpanContext& parent);

  // Drops and counts the span if too many wait.
  void add(Span span);
  // Removes and returns the oldest spans, at most kSpansInBatch.
  std::vector<Span> take_batch();

 private:
  const Options options_;
  std::atomic<std::uint64_t> children_ = 0;
  std::mutex mutex_;
  std::vector<Span> waiting_;
};

}  // namespace etcd::trace
