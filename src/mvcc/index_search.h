// IndexSearch: finds the changes of a key range between two revisions, without reading the db.
//
// It skips each branch of the index that has no change since the first revision. So it visits at
// most one leaf for each change in the range, and the two leaves at the ends of the range.
//
// Owner: one thread. It holds no view, and each step may get a newer index. That index is complete
// only above its view's compact revision, and so is the result.
// Invariant: it holds at most 2 * max_changes changes. It lowers to() to stay within that bound.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "mvcc/index.h"
#include "mvcc/key_range.h"
#include "mvcc/read_view.h"

namespace etcd::mvcc {

struct IndexedChange {
  RevisionPair revision;
  std::uint32_t sum = 0;  // The record_sum() of a put.
  bool tombstone = false;
};

// Returns the change's record, as changes() would. Errors: kCorrupt.
Result<std::string_view> read_change(const ReadView& view, const IndexedChange& change);

class IndexSearch {
 public:
  struct Options {
    Revision from;
    Revision to;
    std::size_t max_changes = 0;
  };
  explicit IndexSearch(const Options& options) : options_(options) {}

  // Visits about `max_work` keys and changes, and returns their number. `range` must be the same in
  // all steps.
  std::size_t step(const IndexView& index, const KeyRange& range, std::size_t max_work);
  std::uint64_t work() const { return work_; }
  bool is_finished() const { return is_finished_; }
  // Returns the number of changes since `from` in the keys visited so far, also those above to().
  std::int64_t counted() const { return counted_; }

  // Returns the last revision of the result. It is below `from` if that revision alone has too many
  // changes.
  Revision to() const { return options_.to; }
  // Returns the range's changes from `revision` up to to(), in order. The search must be finished.
  std::span<const IndexedChange> changes_from(Revision revision) const;

 private:
  struct Step;
  bool visit(const IndexNode& node, Step& step);
  bool visit_leaf(const PackedLeaf& leaf, Step& step);
  std::size_t add(const HistoryView& history);
  void drop_newest();

  Options options_;
  std::string next_key_;  // It is empty before the first step.
  std::vector<IndexedChange> found_;
  std::int64_t counted_ = 0;
  std::uint64_t work_ = 0;
  bool is_finished_ = false;
};

}  // namespace etcd::mvcc
