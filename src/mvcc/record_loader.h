// Brings records of the db into memory before they are read. See bolt/page_loader.h.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "base/ids.h"

namespace etcd::mvcc {

class ReadView;

// The records that a reader waits for. It holds no view, and never waits. Owner: one thread.
class RecordLoader {
 public:
  // Keeps the revisions from the first one that is not in memory. Returns false if there is none.
  bool add_missing(const ReadView& view, std::span<const RevisionPair> revisions);
  // Forgets the records that have arrived, and has the disk read up to `max_reads` of the others.
  void step(const ReadView& view, std::size_t max_reads);
  std::size_t missing() const { return missing_.size(); }

 private:
  std::vector<RevisionPair> missing_;
};

// Waits until the records are in memory, with many reads in flight.
void load_records(const ReadView& view, std::span<const RevisionPair> revisions);

// Requests the leaves that changes() needs from `from` on, without waiting. Returns the last
// revision that can be read at once, which may be below `from`, and is at most `to`.
Revision request_changes(const ReadView& view, Revision from, Revision to);

}  // namespace etcd::mvcc
