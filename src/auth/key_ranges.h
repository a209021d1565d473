// KeyRanges: a set of keys, made of ranges.
//
// Immutable once built: any thread. Invariants: ranges are sorted, none is empty, and between two of them lies at least
// one key that is in neither - so a range of keys is covered by the set only if it is covered by a single one of them.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/permission_tree.h"

namespace etcd::auth {

class KeyRanges {
 public:
  // [key, range_end) as requests and permissions write it: `range_end` empty is the key alone, one
  // zero byte is without end. Empty keys and ranges that end before they begin add nothing. To be
  // called in the order of the user's roles and of their permissions; see permission_tree.h.
  void add(std::string_view key, std::string_view range_end);
  // Sorts and merges what was added; call once, before the first question.
  void merge();

  // True if every key of [key, range_end) is in the set. O(log n), allocates nothing. An empty key
  // is never covered. Of a range that ends before it begins, permission_tree.h decides.
  bool covers(std::string_view key, std::string_view range_end) const;

  // Returns the first key after `key` that is not in the set. Returns nothing if `key` itself is
  // not in the set, or if all later keys are.
  std::optional<std::string_view> end_of_range_at(std::string_view key) const;

  std::size_t size() const { return ranges_.size(); }
  bool empty() const { return ranges_.empty(); }

 private:
  struct Range {
    std::string begin;
    std::string end;  // first key after it; empty: without end
  };

  // Returns null if no range has the key.
  const Range* range_at(std::string_view key) const;

  std::vector<Range> ranges_;
  PermissionTree unmerged_;
};

}  // namespace etcd::auth
