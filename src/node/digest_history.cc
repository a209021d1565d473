#include "node/digest_history.h"

#include <algorithm>

namespace etcd::node {

void DigestHistory::add(const IndexDigest& digest) {
  const std::uint64_t index = digest.index.value;
  const std::lock_guard lock(mutex_);
  fine_[index % kKept] = digest;
  if (index % kCoarseInterval == 0) coarse_[index / kCoarseInterval % kKept] = digest;
}

void DigestHistory::clear() {
  const std::lock_guard lock(mutex_);
  fine_.fill({});
  coarse_.fill({});
}

LogIndex DigestHistory::newest_index() const {
  const std::lock_guard lock(mutex_);
  return std::ranges::max(fine_, {}, &IndexDigest::index).index;
}

std::vector<IndexDigest> DigestHistory::list() const {
  std::vector<IndexDigest> digests;
  digests.reserve(2 * kKept);
  {
    const std::lock_guard lock(mutex_);
    digests.insert(digests.end(), coarse_.begin(), coarse_.end());
    digests.insert(digests.end(), fine_.begin(), fine_.end());
  }
  std::erase_if(digests, [](const IndexDigest& one) { return one.index == LogIndex(0); });
  std::ranges::sort(digests, {}, &IndexDigest::index);
  digests.erase(std::unique(digests.begin(), digests.end()), digests.end());
  return digests;
}

}  // namespace etcd::node
