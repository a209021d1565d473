#include "mvcc/prefix_writes.h"

#include <utility>

#include "mvcc/key_parts.h"

namespace etcd::mvcc {

namespace {

constexpr std::size_t kMaxCountedPrefixes = 1000;
// At most 200 prefixes have a 200th of the writes, and at most 200 have a 200th of the bytes.
constexpr std::uint64_t kSmallShareDivisor = 200;

}  // namespace

void PrefixWrites::add(const Counts& counts) {
  const std::lock_guard lock(mutex_);
  for (const auto& [prefix, count] : counts) {
    counts_[prefix] += count;
    if (counts_.size() >= kMaxCountedPrefixes) absorb_small_counts();
  }
}

void PrefixWrites::absorb_small_counts() {
  WriteCount all;
  for (const auto& [prefix, count] : counts_) all += count;
  // Many small groups can add up to a large one, so they merge in stages: /t1/a/, /t1/, /t, "".
  using Parent = std::string_view (*)(std::string_view);
  const Parent first_word = [](std::string_view prefix) { return through_word(prefix, 0); };
  const Parent root = [](std::string_view) { return std::string_view(); };
  for (const Parent parent_of : {&top_group_of, first_word, root}) {
    for (const auto& [prefix, count] : std::exchange(counts_, {})) {
      const bool stays = count.writes > all.writes / kSmallShareDivisor ||
                         count.bytes > all.bytes / kSmallShareDivisor || pinned_.contains(prefix);
      counts_[stays ? prefix : std::string(parent_of(prefix))] += count;
    }
  }
}

PrefixWrites::Counts PrefixWrites::take() {
  const std::lock_guard lock(mutex_);
  return std::exchange(counts_, {});
}

void PrefixWrites::pin(std::set<std::string> prefixes) {
  const std::lock_guard lock(mutex_);
  pinned_ = std::move(prefixes);
}

void count_write(PrefixWrites::Counts& counts, std::string_view key, std::size_t value_bytes) {
  std::string_view prefix = group_of(key);
  if (prefix.size() > kLongestCountedPrefix) prefix = {};
  auto at = counts.find(prefix);
  if (at == counts.end()) at = counts.emplace(prefix, WriteCount()).first;
  at->second += {1, key.size() + value_bytes};
}

}  // namespace etcd::mvcc
