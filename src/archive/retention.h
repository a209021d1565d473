// Which objects of an archive are not needed any more. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "archive/catalog.h"
#include "archive/history.h"

namespace etcd::archive {

// Each of these must allow a removal.
struct Keep {
  std::int64_t age_ms = 0;          // Every second of that time can be restored.
  std::size_t bases = 2;            // At least so many stay.
  bool needs_check = true;          // Nothing is removed before a newer base has been checked.
  std::int64_t now_ms = INT64_MAX;  // The member's clock gives this time.
};

// The objects of `own` that may be removed, in the order in which to remove them: a crash between
// two leaves an archive that restores all that is kept. Objects that one of `others` needs are not
// among them. Age counts from the newest object's time, by the storage's clock, or from `now_ms` if
// that is earlier: a clock may have been ahead once.
//
// `unnoted` has the last chains of the cluster's branches that still wait for their note. The files
// that a reader compares with such a branch stay. Older files expire, because a full storage has no
// space for the note.
std::vector<std::string> expired_objects(const std::vector<Chain>& catalog, const History& own,
                                         const std::vector<HistoryPtr>& others, const Keep& keep,
                                         const std::vector<ChainId>& unnoted = {});

// All objects of a history and its side branches that none of `others` needs.
std::vector<std::string> objects_only_of(const std::vector<Chain>& catalog, const History& history,
                                         const std::vector<HistoryPtr>& others);

}  // namespace etcd::archive
