// PageWait: keeps one reader of the log of events from stalling its loop on the disk.
//
// While reads of the db miss the page cache, it finds out how far the changes and the previous
// values that watchers want are in memory, and requests the next pages. If the very next revision
// is missing, the host loads it on another thread, and then wakes the hub.
//
// Owner: the hub for its synced watchers, each NarrowQueue, and each walk.
// Invariant: a revision waits for at most two loads, since its pages may leave the memory again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "base/ids.h"
#include "mvcc/read_view.h"
#include "mvcc/record_loader.h"
#include "watch/slice.h"
#include "watch/watched_ranges.h"

namespace etcd::watch {

class Host;

class PageWait {
 public:
  // What Slice::read() is about to read.
  struct Read {
    const mvcc::ReadView& view;
    Revision from;
    Revision to;
    WatchedRanges& ranges;
    Audience audience;
    std::size_t max_changes;
  };

  // Returns the last revision that can be read at once. It is below `from` while is_waiting().
  Revision last_readable(const Read& read, Host& host);
  // The same for a list of a watcher's changes. Returns the first whole revisions of the list, or
  // an empty list if it has started a load. The next call must then be for the same watcher.
  std::span<const mvcc::IndexedChange> readable(const mvcc::ReadView& view,
                                                std::span<const mvcc::IndexedChange> changes,
                                                const Watcher& watcher, Host& host);
  bool is_waiting() const { return is_loading_ != nullptr && *is_loading_; }

 private:
  enum class Loaded : std::uint8_t { kNothing, kChanges, kPreviousValues };

  bool loads(Loaded part, const mvcc::ReadView& view, std::vector<RevisionPair> records,
             Host& host);
  Revision wait_for(Loaded part, mvcc::PageLoad load, Host& host);

  Revision revision_;
  Loaded loaded_ = Loaded::kNothing;  // Of that revision.
  std::shared_ptr<bool> is_loading_;  // A load may outlive a walk.
};

}  // namespace etcd::watch
