// WakeFilter: lets the thread that publishes a view skip the changes that a hub does not watch.
//
// Waking a loop costs a hundred times as much as looking a key up. Without the filter, each write
// would wake each loop that has any watcher.
//
// Owner: one hub. Only skip() runs on another thread, and it never waits.
// Invariant: the hub's synced watchers miss no event below next().
#pragma once

#include <atomic>
#include <mutex>

#include "base/ids.h"
#include "mvcc/key_range.h"
#include "mvcc/read_view.h"
#include "watch/watched_ranges.h"

namespace etcd::watch {

class WakeFilter {
 public:
  // `ranges` must outlive it.
  explicit WakeFilter(WatchedRanges& ranges) : ranges_(ranges) {}

  // The hub changes its ranges only through these two. After get(), a new watcher that starts below
  // next() is behind.
  WatchedRange& get(const mvcc::KeyRange& range);
  void release(WatchedRange& range);
  // The synced watchers have all events below `revision`.
  void advance(Revision revision);
  Revision next() const { return next_.load(); }

  // Moves next() past the view, if no change on the way is watched. Otherwise, and in doubt, it
  // returns false.
  bool skip(const mvcc::ReadView& view);

 private:
  WatchedRanges& ranges_;
  std::mutex mutex_;  // It keeps the set of ranges unchanged during skip().
  std::atomic<Revision> next_{Revision(1)};
};

}  // namespace etcd::watch
