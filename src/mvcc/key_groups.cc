#include "mvcc/key_groups.h"

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <iterator>
#include <map>
#include <numeric>
#include <utility>

#include "mvcc/index_node.h"
#include "mvcc/index_rest.h"
#include "mvcc/key_parts.h"

namespace etcd::mvcc {

namespace {

constexpr int kMaxExactSteps = 1000;
constexpr std::int64_t kSamplesOfLevel = 200;
constexpr std::int64_t kSamplesBeforeSplit = 100;
constexpr std::int64_t kSmallPercentOfWord = 5;
// After this many steps, no further group of the first level is split.
constexpr int kMaxStepsBeforeSplit = 6000;

// The keys with one prefix. Its offsets count the bytes of all lower keys.
struct PrefixSpan {
  KeyUsage usage;
  std::int64_t begin = 0;

  std::int64_t end() const { return begin + usage.bytes; }
};

// Returns the usage of all keys that come after those with `prefix`.
KeyUsage usage_after(const IndexView& index, std::string_view prefix) {
  std::string end(prefix);
  while (end.ends_with('\xff')) end.pop_back();
  if (end.empty()) return {};
  ++end.back();
  return usage_from(index, end);
}

// Groups that do not overlap, by prefix.
class DisjointGroups {
 public:
  // Replaces the groups that lie within the new one.
  void add(std::string_view prefix, const PrefixSpan& span) {
    for (auto at = spans_.lower_bound(prefix);
         at != spans_.end() && at->first.starts_with(prefix);) {
      bytes_ -= at->second.usage.bytes;
      at = spans_.erase(at);
    }
    spans_.emplace(prefix, span);
    bytes_ += span.usage.bytes;
  }
  // Returns the group that contains `key`, or null.
  const PrefixSpan* find(std::string_view key) const {
    auto at = spans_.upper_bound(key);
    if (at == spans_.begin()) return nullptr;
    --at;
    return key.starts_with(at->first) ? &at->second : nullptr;
  }
  // Returns the longest start that `key` has in common with the prefix of a group.
  std::size_t shared_bytes(std::string_view key) const {
    const auto next = spans_.upper_bound(key);
    return std::max(next == spans_.end() ? 0 : shared_prefix(key, next->first),
                    next == spans_.begin() ? 0 : shared_prefix(key, std::prev(next)->first));
  }
  std::int64_t bytes() const { return bytes_; }
  const auto& spans() const { return spans_; }

 private:
  std::map<std::string, PrefixSpan, std::less<>> spans_;
  std::int64_t bytes_ = 0;
};

class GroupSearch {
 public:
  explicit GroupSearch(const IndexView& index)
      : index_(index), all_bytes_(usage_from(index, {}).bytes) {}

  struct Level {
    std::vector<KeyGroup> groups;  // largest first
    bool is_complete = true;       // No group was left out for being small.
  };
  Level level_below(std::string_view prefix);
  // Returns the groups that replace `group` in the list of the whole key space.
  std::vector<KeyGroup> split(const KeyGroup& group);

 private:
  // Returns the prefix of a group for a key that has none yet, or an empty view.
  using Rule = std::function<std::string_view(const KeyAtOffset&)>;

  PrefixSpan span_of(std::string_view prefix) const {
    const KeyUsage from = usage_from(index_, prefix);
    return {from - usage_after(index_, prefix), all_bytes_ - from.bytes};
  }
  std::string common_prefix(const PrefixSpan& span) const;
  std::string full_name(const std::string& prefix, const PrefixSpan& span) const;
  bool walk(const PrefixSpan& span, std::int64_t stride, const Rule& rule, DisjointGroups& groups);
  void merge_by_word(std::size_t word_begin, DisjointGroups& groups) const;
  bool has_large_parts(const KeyGroup& group);

  const IndexView& index_;
  const std::int64_t all_bytes_;
  int steps_ = 0;
};

// Returns the stride that makes `samples` steps cover `span`.
std::int64_t stride_for(const PrefixSpan& span, std::int64_t samples) {
  return (span.usage.bytes + samples - 1) / samples;
}

// Jumps from group to group, and at least `stride` bytes each time. So it meets every group with
// that many bytes, and adds only those. Returns false if it runs out of steps.
bool GroupSearch::walk(const PrefixSpan& span, std::int64_t stride, const Rule& rule,
                       DisjointGroups& groups) {
  std::int64_t offset = span.begin;
  for (int step = 0; offset < span.end(); ++step, ++steps_) {
    if (step == kMaxExactSteps) return false;
    const KeyAtOffset found = key_at_offset(index_, offset);
    std::int64_t passed = found.end;
    if (const PrefixSpan* known = groups.find(found.key)) {
      passed = known->end();
    } else if (const std::string_view prefix = rule(found); !prefix.empty()) {
      const PrefixSpan group = span_of(prefix);
      if (group.usage.bytes >= stride) groups.add(prefix, group);
      passed = group.end();
    }
    offset = std::max(passed, offset + stride);
  }
  return true;
}

std::string GroupSearch::common_prefix(const PrefixSpan& span) const {
  std::string first = key_at_offset(index_, span.begin).key;
  first.resize(shared_prefix(first, key_at_offset(index_, span.end() - 1).key));
  return first;
}

// Lengthens a prefix that ends within a word by the bytes that all its keys share, up to the end of
// the part. It does not stop within a character of UTF-8.
std::string GroupSearch::full_name(const std::string& prefix, const PrefixSpan& span) const {
  const bool ends_part = prefix.size() > 1 && !through_part(prefix, prefix.size() - 2).empty();
  const bool ends_word = prefix.size() > 1 && std::ispunct(prefix.back() & 0xff) != 0;
  if (ends_part || (ends_word && span.usage.keys > 1)) return prefix;
  const std::string first = key_at_offset(index_, span.begin).key;
  std::size_t size = std::min(common_prefix(span).size(), prefix.size() + kMaxPartBytes);
  if (const std::string_view part = through_part(first, prefix.size() - 1); !part.empty())
    size = std::min(size, part.size());
  while (size > prefix.size() && (first[size] & 0xc0) == 0x80) --size;
  return first.substr(0, size);
}

// Many small groups, as /session-1/ to /session-900/, would hide the size of their common word.
void GroupSearch::merge_by_word(std::size_t word_begin, DisjointGroups& groups) const {
  Prefixes words;
  for (const auto& [prefix, span] : groups.spans()) words.emplace(through_word(prefix, word_begin));
  words.erase("");
  for (const std::string& word : words) {
    std::vector<std::int64_t> sizes;
    for (auto at = groups.spans().lower_bound(word);
         at != groups.spans().end() && at->first.starts_with(word); ++at)
      sizes.push_back(at->second.usage.bytes);
    const std::int64_t all = std::reduce(sizes.begin(), sizes.end());
    std::erase_if(sizes, [&](std::int64_t size) { return 100 * size > kSmallPercentOfWord * all; });
    if (2 * std::reduce(sizes.begin(), sizes.end()) > all) groups.add(word, span_of(word));
  }
}

GroupSearch::Level GroupSearch::level_below(std::string_view prefix) {
  const PrefixSpan all = span_of(prefix);
  if (all.usage.bytes == 0) return {};
  const std::size_t common = common_prefix(all).size();
  // Below a prefix, a word that all keys share would say nothing new.
  const std::size_t word_begin = prefix.empty() ? 0 : common;
  DisjointGroups groups;
  const Rule by_part = [&](const KeyAtOffset& at) { return through_part(at.key, prefix.size()); };
  const Rule by_word = [&](const KeyAtOffset& at) {
    const std::string_view word = through_word(at.key, word_begin);
    return word.size() > groups.shared_bytes(at.key) ? word : std::string_view();
  };
  const Rule by_byte = [&](const KeyAtOffset& at) {
    const std::string_view key = at.key;
    const std::size_t shared = std::max(common, groups.shared_bytes(key));
    if (key.size() > shared) return key.substr(0, shared + 1);
    // Other groups continue this key. It replaces them if it is larger than they are.
    const bool is_larger = 2 * at.bytes > span_of(key).usage.bytes;
    return is_larger && key != prefix ? key : std::string_view();
  };
  Level level;
  // An exact walk takes no more steps than the one before. So if the last walk samples, all have.
  for (const Rule& rule : {by_part, by_word, by_byte}) {
    if (groups.bytes() == all.usage.bytes) break;
    DisjointGroups before = groups;
    level.is_complete = walk(all, 0, rule, groups);
    if (level.is_complete) continue;
    groups = std::move(before);
    walk(all, stride_for(all, kSamplesOfLevel), rule, groups);
  }
  if (prefix != kKubernetesPrefix) merge_by_word(word_begin, groups);
  level.is_complete = level.is_complete || groups.bytes() == all.usage.bytes;
  steps_ += static_cast<int>(groups.spans().size());
  for (const auto& [name, span] : groups.spans())
    level.groups.push_back({span.usage, full_name(name, span)});
  std::ranges::stable_sort(level.groups, std::ranges::greater(), &KeyGroup::bytes);
  return level;
}

// Whether the next parts that have 1 % of the group each have half of it together.
bool GroupSearch::has_large_parts(const KeyGroup& group) {
  const PrefixSpan all = span_of(group.prefix);
  DisjointGroups parts;
  walk(
      all, stride_for(all, kSamplesBeforeSplit),
      [&](const KeyAtOffset& at) { return through_part(at.key, group.prefix.size()); }, parts);
  return 2 * parts.bytes() >= group.bytes;
}

std::vector<KeyGroup> GroupSearch::split(const KeyGroup& group) {
  const bool is_part = through_part(group.prefix, 0) == group.prefix;
  if (group.prefix == kKubernetesPrefix ||
      (is_part && steps_ < kMaxStepsBeforeSplit && has_large_parts(group))) {
    Level level = level_below(group.prefix);
    if (level.is_complete && !level.groups.empty()) return std::move(level.groups);
  }
  return {group};
}

}  // namespace

KeyUsage usage_of_prefix(const IndexView& index, std::string_view prefix) {
  return usage_from(index, prefix) - usage_after(index, prefix);
}

KeyGroups groups_below(const IndexView& index, std::string_view prefix) {
  GroupSearch search(index);
  GroupSearch::Level level = search.level_below(prefix);
  KeyGroups found{.groups = {}, .others = usage_of_prefix(index, prefix)};
  // If small groups were left out, a split could list groups that are smaller still.
  if (prefix.empty() && level.is_complete) {
    for (const KeyGroup& group : level.groups)
      std::ranges::move(search.split(group), std::back_inserter(found.groups));
    std::ranges::stable_sort(found.groups, std::ranges::greater(), &KeyGroup::bytes);
  } else {
    found.groups = std::move(level.groups);
  }
  for (const KeyGroup& group : found.groups) found.others = found.others - group;
  return found;
}

std::string_view longest_prefix_in(const Prefixes& prefixes, std::string_view key) {
  for (;;) {
    auto at = prefixes.upper_bound(key);
    if (at == prefixes.begin()) return {};
    key = key.substr(0, shared_prefix(key, *--at));
    if (key.size() == at->size()) return key;
  }
}

GroupNames::GroupNames(const KeyGroups& whole_key_space) {
  for (const KeyGroup& group : whole_key_space.groups) listed_.insert(group.prefix);
}

bool GroupNames::is_merged(std::string_view prefix) const {
  return !longest_prefix_in(listed_, prefix).empty();
}

std::string_view GroupNames::name_of(std::string_view group) const {
  const std::string_view name = group_of(longest_prefix_in(listed_, group));
  return name.empty() ? group : name;
}

}  // namespace etcd::mvcc
