// DigestHistory: the member's digests (apply/digest.h) after each of its newest entries, and at the
// newest multiples of kCoarseInterval. Members that are idle or close together share an index of
// the first kind, and busy or lagging ones an index of the second.
//
// Owner: the Board. The apply stage adds digests; any thread may list them.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <vector>

#include "node/peers/member_state.h"

namespace etcd::node {

class DigestHistory {
 public:
  static constexpr std::size_t kKept = 256;  // It applies to each of the two kinds.
  static constexpr std::uint64_t kCoarseInterval = 1024;

  // Indexes must not descend. Index 0 is ignored: a member without entries has nothing to compare.
  void add(const IndexDigest& digest);
  // Forgets all digests, since another state has replaced the one that they describe.
  void clear();
  // Returns the index of the last digest, which is that of the state, or 0 if there is none.
  LogIndex newest_index() const;
  // Returns them sorted by index.
  std::vector<IndexDigest> list() const;

 private:
  mutable std::mutex mutex_;
  // Both are rings, in which index 0 marks an unused place.
  std::array<IndexDigest, kKept> fine_{};
  std::array<IndexDigest, kKept> coarse_{};
};

}  // namespace etcd::node
