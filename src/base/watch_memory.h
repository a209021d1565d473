// Decides whether a member or the gRPC proxy has memory for another watch.
#pragma once

#include <cstddef>
#include <utility>

#include "base/memory_budget.h"

namespace etcd::base {

struct NewWatch {
  std::size_t key_bytes = 0;
  std::size_t watches_of_stream = 0;
  std::size_t bytes_of_all_watches = 0;
};

// Watches may take a quarter of the budget. A stream may have 100 with short keys in any case.
inline bool admits_watch(const MemoryBudget& budget, const NewWatch& watch) {
  constexpr std::size_t kGuaranteedWatches = 100;
  constexpr std::size_t kMaxShortKeyBytes = 1024;
  if (watch.watches_of_stream < kGuaranteedWatches && watch.key_bytes <= kMaxShortKeyBytes)
    return true;
  return std::cmp_less(watch.bytes_of_all_watches, budget.total() / 4);
}

}  // namespace etcd::base
