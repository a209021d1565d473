// DropList: what a compaction dropped, gathered in order of key, taken in order of revision, never sorted all at once.
//
// Owner: Compaction. Gathers sorted runs of a bounded length and merges them as they are taken.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "mvcc/revision_key.h"

namespace etcd::mvcc {

class DropList {
 public:
  struct Portion {
    std::size_t changes = 0;
    // Consecutive changes are one place: as a rule, they are neighbours in the db. A deletion
    // rewrites the pages at both ends of a place, and only frees those between them.
    std::size_t places = 0;
  };

  // Gathers `changes`, each of which is in the list at most once. Not after the first take().
  void add(std::vector<ChangeId> changes);
  // Returns the lowest remaining changes in ascending order, as many as `most` allows. The time for
  // each grows with the logarithm of the number of runs.
  std::vector<ChangeId> take(const Portion& most);

  // Changes ever added.
  std::size_t size() const { return size_; }
  bool empty() const { return taken_ == size_; }

 private:
  static constexpr std::size_t kRunLength = 4096;
  struct Run {
    std::vector<ChangeId> changes;
    std::size_t next = 0;  // first one that is not taken
    const ChangeId& head() const { return changes[next]; }
  };
  // Makes a heap's top of the lowest head.
  static bool later(const Run& a, const Run& b) { return a.head() > b.head(); }
  void seal();

  std::vector<ChangeId> gathering_;  // not sorted yet
  std::vector<Run> runs_;            // a heap; none is used up
  std::size_t size_ = 0;
  std::size_t taken_ = 0;
};

}  // namespace etcd::mvcc
