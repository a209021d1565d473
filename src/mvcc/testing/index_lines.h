// An index as text: to compare one that was loaded from a file with one that was built from the db.
#pragma once

#include <algorithm>
#include <sstream>
#include <string>
#include <vector>

#include "mvcc/index.h"
#include "mvcc/store.h"

namespace etcd::mvcc::testing {

// A line for each key, with all changes that a compaction at `compacted` leaves.
inline std::vector<std::string> lines_of(const IndexView& index,
                                         Revision compacted = Revision(-1)) {
  std::vector<std::string> lines;
  for (IndexCursor cursor = index.seek({}); cursor.valid(); cursor.next()) {
    const HistoryView history = cursor.history();
    const std::uint32_t dropped = history.dropped_by_compaction(compacted);
    if (dropped == history.size()) continue;
    std::ostringstream line;
    line << cursor.key() << " lease " << history.newest.lease << " value "
         << history.newest.value_bytes;
    for (std::uint32_t i = dropped; i < history.size(); ++i) {
      const ChangeId change = history[i];
      line << ", " << change.revision.main << "." << change.revision.sub;
      if (change.tombstone) continue;
      const KeyState state = history.state_of(i);
      line << " from " << state.created << " version " << state.version << " sum " << state.sum;
    }
    lines.push_back(line.str());
  }
  return lines;
}

// A change that `index` has and `other` lacks, as text; empty if there is none. A compaction would
// never remove its record from the db.
inline std::string change_only_in(const IndexView& index, const IndexView& other) {
  for (IndexCursor cursor = index.seek({}); cursor.valid(); cursor.next()) {
    const auto found = other.find(cursor.key());
    const HistoryView history = cursor.history();
    for (std::uint32_t i = 0; i < history.size(); ++i) {
      const ChangeId change = history[i];
      const auto place = found ? found->find(change.revision.main) : std::nullopt;
      if (place && (*found)[*place] == change) continue;
      std::ostringstream text;
      text << cursor.key() << " at " << change.revision.main << "." << change.revision.sub;
      return text.str();
    }
  }
  return {};
}

// Right after a start: how the store differs from one that has read all records of the db. Empty if
// it does not.
inline std::string difference_from_records(const Store& store) {
  ViewPublisher views;
  const auto scanned = Store::open(views, store.state().db(), {});
  if (!scanned) return "the records can't be read: " + scanned.error().detail;
  if (store.revision() != (*scanned)->revision()) return "another revision";
  if (store.index().digest() != (*scanned)->index().digest()) return "another digest";
  const Revision compacted = store.compact_revision();
  const auto has = lines_of(store.index().view(), compacted);
  const auto wanted = lines_of((*scanned)->index().view(), compacted);
  const auto [one, other] = std::ranges::mismatch(has, wanted);
  if (one == has.end() && other == wanted.end()) {
    const std::string lost = change_only_in((*scanned)->index().view(), store.index().view());
    return lost.empty() ? lost : "the db still has " + lost;
  }
  return (one == has.end() ? "no more keys" : *one) + " instead of " +
         (other == wanted.end() ? "no more keys" : *other);
}

}  // namespace etcd::mvcc::testing
