// KeyGroups: the prefixes that keys have in common, and what the keys below each of them take.
//
// A group has all keys with its prefix, and no group lies within another. A prefix ends after the
// next part (mvcc/key_parts.h), as /registry/pods/default/ below /registry/pods/. Other keys are
// grouped by their next word, or else by the next byte that separates them from the other groups.
// If a level has more than 1,000 groups and loose keys, the search samples it by size. Parts and
// words with less than 0.5 % of the bytes then share shorter prefixes.
//
// Invariant: a longer prefix that overlaps no group is smaller than every group.
// Work: at most 4,600 steps for a level, and 16,000 for the whole key space, whatever the number
// of keys. A step takes up to three searches in the index.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "mvcc/index.h"
#include "mvcc/key_usage.h"

namespace etcd::mvcc {

// Its resources are always listed separately.
inline constexpr std::string_view kKubernetesPrefix = "/registry/";

struct KeyGroup : KeyUsage {
  std::string prefix;
};

struct KeyGroups {
  std::vector<KeyGroup> groups;  // largest first, by the bytes of all revisions
  KeyUsage others;               // keys that are in none of them
};

// Lists one level below `prefix`. For the empty prefix, it replaces a group by the level below if
// a few parts there hold most of its bytes: /app/users/ is listed, but not each /sessions/ID/.
KeyGroups groups_below(const IndexView& index, std::string_view prefix);

KeyUsage usage_of_prefix(const IndexView& index, std::string_view prefix);

using Prefixes = std::set<std::string, std::less<>>;

// Returns the longest of `prefixes` that `key` begins with, or an empty view. The result is a part
// of `key`.
std::string_view longest_prefix_in(const Prefixes& prefixes, std::string_view key);

// Counts of writes and calls are kept by group_of(), which sees only one key. This class gives
// them the names under which groups_below() lists the whole key space.
class GroupNames {
 public:
  explicit GroupNames(const KeyGroups& whole_key_space);

  // Whether `prefix` lies within one listed group.
  bool is_merged(std::string_view prefix) const;
  // Returns the group_of() the listed group that contains `group`, or else `group`.
  std::string_view name_of(std::string_view group) const;

 private:
  Prefixes listed_;
};

}  // namespace etcd::mvcc
