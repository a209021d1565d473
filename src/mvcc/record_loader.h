// Brings records of the db into memory before they are read. See bolt/page_loader.h.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "base/unique_function.h"

namespace etcd::mvcc {

class ReadView;
struct KeyState;

// The records that a reader waits for. It holds no view. Owner: one thread at a time.
class RecordLoader {
 public:
  RecordLoader() = default;
  // With a clock, which must outlive it, it can test_sample().
  explicit RecordLoader(base::Clock& clock) : clock_(&clock) {}

  // Reads one of the many records of a reader. Only if that is slow does it ask the system about
  // others, and note a miss in the view's CacheMisses.
  void test_sample(const ReadView& view, std::span<const KeyState> states) const;
  // Keeps the revisions from the first one that is not in memory. Returns false if there is none.
  bool add_missing(const ReadView& view, std::span<const RevisionPair> revisions);
  // Forgets the records that have arrived, and has the disk read up to `max_reads` of the others.
  // It never waits.
  void step(const ReadView& view, std::size_t max_reads);
  // Removes up to `count` records, those that step() has requested first, for load_records().
  std::vector<RevisionPair> take(std::size_t count);
  std::size_t missing() const { return missing_.size(); }

 private:
  base::Clock* clock_ = nullptr;
  std::vector<RevisionPair> missing_;
};

// Work that waits for pages of the db, and so belongs on another thread than its reader.
using PageLoad = base::UniqueFunction<void(const ReadView&)>;

// Waits until the records are in memory, with many reads in flight.
void load_records(const ReadView& view, std::span<const RevisionPair> revisions);

// Requests the leaves that changes() needs from `from` on, without waiting. Returns the last
// revision that can be read at once, which may be below `from`, and is at most `to`.
Revision request_changes(const ReadView& view, Revision from, Revision to);
// Waits until the leaves that changes() needs for the revision are in memory.
void load_changes(const ReadView& view, Revision revision);

}  // namespace etcd::mvcc
