// PrefixWrites: how much has been written below each prefix since the last take(), deletions
// included.
//
// Owner: the ViewPublisher, so that it outlives the stores and their views. Any thread. The flush
// thread adds the changes that it carries to the db; a start does not count what it reads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace etcd::mvcc {

// Longer prefixes are not counted by themselves: a key may have a million bytes.
inline constexpr std::size_t kLongestCountedPrefix = 200;

struct WriteCount {
  std::uint64_t writes = 0;
  std::uint64_t bytes = 0;  // of keys and values

  WriteCount& operator+=(const WriteCount& other) {
    writes += other.writes;
    bytes += other.bytes;
    return *this;
  }
};

class PrefixWrites {
 public:
  using Counts = std::map<std::string, WriteCount, std::less<>>;

  // The prefixes are those of group_of(). The empty prefix has the keys without a group. Among
  // 1,000 prefixes, those with less than 0.5 % of the writes and bytes merge into shorter ones.
  void add(const Counts& counts);
  // Returns the counts, and begins again at zero.
  Counts take();
  // Replaces the set of prefixes that are never absorbed. It may have up to 500 prefixes.
  void pin(std::set<std::string> prefixes);

 private:
  void absorb_small_counts();

  std::mutex mutex_;
  Counts counts_;
  std::set<std::string> pinned_;
};

// Adds a change to `counts`.
void count_write(PrefixWrites::Counts& counts, std::string_view key, std::size_t value_bytes);

}  // namespace etcd::mvcc
