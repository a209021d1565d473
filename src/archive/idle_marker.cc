#include "archive/idle_marker.h"

#include <algorithm>
#include <utility>

namespace etcd::archive {

namespace {

using std::chrono::nanoseconds;

// Marks pile up in a storage that removes nothing.
constexpr nanoseconds kIntervalWithoutRemoval = std::chrono::minutes(10);

}  // namespace

IdleMarker::IdleMarker(Store& store, std::int64_t log_interval_ns, Dependencies dependencies,
                       base::Clock& clock)
    : store_(store),
      clock_(clock),
      applied_(std::move(dependencies.applied)),
      barrier_(std::move(dependencies.read_barrier), std::move(dependencies.wake)),
      min_interval_ns_(std::max(log_interval_ns, nanoseconds(kIdleInterval).count())) {}

void IdleMarker::step(const Chain& chain, LogIndex stored) {
  const std::int64_t now_ns = clock_.monotonic_ns();
  if (std::exchange(next_.index, stored) != stored) {
    barrier_.forget();
    due_ns_ = now_ns + min_interval_ns_;
  }
  if (now_ns >= due_ns_) {
    due_ns_ = now_ns + interval_ns_;
    next_.time_ms = clock_.wall_ns() / 1'000'000;
    barrier_.ask();
  }
  const std::optional<Status> passed = barrier_.take();
  if (passed && *passed && applied_() == stored) store_mark(chain, next_);
}

// The next log file reports a failure of the storage.
void IdleMarker::store_mark(const Chain& chain, const IdleMark& mark) {
  // A chain without objects is in no catalog.
  const bool is_empty = chain.origin.kind == Origin::Kind::kLog && chain.origin.index == mark.index;
  std::string name = idle_mark_name(chain.cluster, is_empty ? chain.origin.chain : chain.id, mark);
  if (name == last_name_ || !store_.put(name, "")) return;
  const std::string before = std::exchange(last_name_, std::move(name));
  if (before.empty()) return;
  interval_ns_ =
      store_.remove(before)
          ? min_interval_ns_
          : std::max(min_interval_ns_, std::min(2 * interval_ns_, kIntervalWithoutRemoval.count()));
}

}  // namespace etcd::archive
