#include "watch/wake_filter.h"

#include "mvcc/changes.h"
#include "mvcc/key_value.h"

namespace etcd::watch {

namespace {

// For more changes, a wake-up costs the publishing thread less than the lookups.
constexpr int kMaxChanges = 128;

}  // namespace

WatchedRange& WakeFilter::get(const mvcc::KeyRange& range) {
  const std::lock_guard lock(mutex_);
  return ranges_.get(range);
}

void WakeFilter::release(WatchedRange& range) {
  const std::lock_guard lock(mutex_);
  ranges_.release(range);
}

void WakeFilter::advance(Revision revision) {
  for (Revision known = next(); known < revision;) {
    if (next_.compare_exchange_weak(known, revision)) return;
  }
}

// Only the tail is read. The db may need the disk, and after a snapshot it may lack changes.
bool WakeFilter::skip(const mvcc::ReadView& view) {
  const std::unique_lock lock(mutex_, std::try_to_lock);
  const Revision from = next();
  if (!lock || ranges_.size() == 0) return false;  // An idle hub steps, and then needs no signal.
  if (from <= view.flushed() || view.revision().value - from.value >= kMaxChanges) return false;
  auto cursor = mvcc::changes(view, from, view.revision());
  for (int changes = 0; const auto change = cursor.next(); ++changes) {
    const auto kv = mvcc::decode_key_value(change->kv);
    if (!kv || changes == kMaxChanges) return false;
    bool is_watched = false;
    ranges_.match(kv->key, [&](WatchedRange&) { is_watched = true; });
    if (is_watched) return false;
  }
  advance(view.revision().next());
  return true;
}

}  // namespace etcd::watch
