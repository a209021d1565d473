// What a log holds, read without changing or locking it. A server opens the log instead (wal.h).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "raft/types.h"
#include "wal/record.h"

namespace etcd::wal {

// Invariant: begin.index <= snapshot.index <= last_index().
struct LogContents {
  Metadata metadata = {};
  raft::HardState hard_state = {};
  Snapshot snapshot = {};                      // A start would begin with this one, the newest.
  Snapshot begin = {};                         // The entries follow this one.
  std::vector<raft::Entry> entries = {};       // They are consecutive.
  std::vector<LogIndex> later_snapshots = {};  // The indexes of those after `begin`.
  bool is_of_go = false;                       // See Opened.

  LogIndex last_index() const { return entries.empty() ? begin.index : entries.back().index; }
  Term last_term() const { return entries.empty() ? begin.term : entries.back().term; }
  // Returns nullptr unless `entries` has the entry.
  const raft::Entry* entry_at(LogIndex index) const {
    if (index <= begin.index || index > last_index()) return nullptr;
    return &entries[index.value - begin.index.value - 1];
  }
  std::optional<Term> term_at(LogIndex index) const {
    if (const raft::Entry* const entry = entry_at(index)) return entry->term;
    return index == begin.index ? std::optional(begin.term) : std::nullopt;
  }
};

// Reads the entries after the newest snapshot, and at least `earlier_entries` before it, as far as
// the log has those without a gap. Errors: kNotExist without a log; kCorrupt for damage in the part
// that a start needs, but not for a torn tail.
Result<LogContents> read_contents(base::FileSystem& files, const std::string& folder,
                                  std::uint64_t earlier_entries = 0);

}  // namespace etcd::wal
