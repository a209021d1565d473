// The times after which a member counts as making no progress. They are counted in raft's ticks,
// which leave out the pauses of the own process.
#pragma once

#include <cstdint>

namespace etcd::node {

// In election timeouts. A link that works at all does so within this time.
inline constexpr std::uint32_t kLinkTimeouts = 3;
// In election timeouts. A single large request or a busy disk may take nearly so long.
inline constexpr std::uint32_t kApplyTimeouts = 10;

// So many bytes are a part of a large entry. Empty messages do not add up to that in time.
inline constexpr std::uint64_t kMinMovedBytes = std::uint64_t{16} << 10;

// Counts the ticks for which a condition has held without a break.
class Streak {
 public:
  void tick(bool holds) { ticks_ = holds ? ticks_ + 1 : 0; }
  void reset() { ticks_ = 0; }
  std::uint64_t ticks() const { return ticks_; }

 private:
  std::uint64_t ticks_ = 0;
};

}  // namespace etcd::node
