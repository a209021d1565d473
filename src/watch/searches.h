// Searches: asks the index what a watcher has missed, or finds that a shared scan is cheaper.
//
// Most searches finish in one step. They are repeated for each slice, and keep no memory between
// the slices. A longer search is kept for its watcher, also while that watcher is parked.
//
// Owner: one hub.
// Invariant: at most SearchLimits::kept searches are kept.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <span>

#include "base/ids.h"
#include "mvcc/index_search.h"
#include "mvcc/read_view.h"
#include "watch/watcher.h"

namespace etcd::watch {

struct SearchLimits {
  // A history of fewer changes is scanned without asking the index.
  std::int64_t min_history = 64;
  // A scan passes this many records in the time that the lookup of one record takes. With 0, the
  // index always counts as cheaper.
  std::int64_t lookup_cost = 8;
  std::size_t work = 4096;          // The keys and changes that one step of a search visits.
  std::size_t changes = 512;        // The result of a search that finishes in one step.
  std::size_t kept_changes = 4096;  // The result of a kept search, of 24 to 48 bytes each.
  std::size_t kept = 16;
};

class Searches {
 public:
  enum class Outcome : std::uint8_t {
    kFound,
    kUnfinished,
    kScanOneRevision,  // The index cannot list the watcher's next revision.
    kScanAll,
  };
  struct Answer {
    Outcome outcome = Outcome::kFound;
    // With kFound, these are all changes of the watcher's range from its next revision up to `to`.
    // They are valid until the next call.
    std::span<const mvcc::IndexedChange> changes = {};
    Revision to = {};
  };

  explicit Searches(const SearchLimits& limits) : limits_(limits) {}

  // Takes one step. view.compact_revision() <= watcher.next <= to <= view.revision().
  Answer find(const Watcher& watcher, const mvcc::ReadView& view, Revision to);
  // True if the history since `from` is long enough for a search.
  bool is_worthwhile(const mvcc::ReadView& view, Revision from) const;
  // Call it when the watcher has caught up or ends.
  void forget(const Watcher& watcher);
  // Returns the work of all steps so far, in changes that a scan would pass in that time.
  std::uint64_t cost() const { return work_ / kKeysOfOneChange; }

 private:
  static constexpr std::uint64_t kKeysOfOneChange = 8;

  struct Kept {
    const Watcher* watcher;
    mvcc::IndexSearch search;
  };

  Answer step(mvcc::IndexSearch& search, const Watcher& watcher, const mvcc::ReadView& view);
  bool make_room();

  const SearchLimits limits_;
  std::optional<mvcc::IndexSearch> last_;
  std::list<Kept> kept_;
  std::uint64_t work_ = 0;
};

}  // namespace etcd::watch
