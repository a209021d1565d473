#include "base/memory_budget.h"

#include <algorithm>

namespace etcd::base {

namespace {

struct MemoryShare {
  std::string_view name;
  std::int64_t sixteenths;  // The kind's share, in sixteenths of the pool.
  std::int64_t ceiling_mib;
};

// The index is the MemoryKind. The sum exceeds the pool, because a greedy client gets only half of
// the first three, and no process has both a cache and a tail.
constexpr std::array<MemoryShare, kMemoryKinds> kMemoryShares = {{
    {"requests", 4, 1536},
    {"large_requests", 3, 1024},
    {"answers", 6, 4096},
    {"tail", 3, 512},
    {"cache", 3, 64},
    {"raft_log", 4, 4096},
}};

}  // namespace

std::string_view name_of(MemoryKind kind) {
  return kMemoryShares[static_cast<std::size_t>(kind)].name;
}

MemoryBudget::MemoryBudget(std::int64_t total_bytes) {
  for (std::size_t i = 0; i < kMemoryKinds; ++i)
    parts_[i].ceiling = kMemoryShares[i].ceiling_mib << 20;
  set_total(total_bytes);
}

void MemoryBudget::set_total(std::int64_t bytes) {
  total_ = std::clamp(bytes, kMinBytes, kAmpleBytes);
  divide();
}

void MemoryBudget::set_ceiling(MemoryKind kind, std::int64_t bytes) {
  part(kind).ceiling = bytes;
  divide();
}

void MemoryBudget::observe(std::int64_t private_bytes) {
  private_ = private_bytes;
  observed_answers_ = used(MemoryKind::kAnswers) - promised_.load(kRelaxed);
  other_ = std::max<std::int64_t>(private_bytes - used_by_all(), 0);
  divide();
}

bool MemoryBudget::stays_plentiful() const {
  const std::int64_t growth = used(MemoryKind::kAnswers) - observed_answers_.load(kRelaxed);
  return is_plentiful_with(std::max(growth, promised_.load(kRelaxed)));
}

// A quarter of the budget stays free for what grows between two observations.
void MemoryBudget::divide() {
  pool_ = std::clamp(total() / 4 * 3 - other(), total() / 8, total() / 2);
  for (std::size_t i = 0; i < kMemoryKinds; ++i)
    parts_[i].limit = share_of(static_cast<MemoryKind>(i), pool_);
}

std::int64_t MemoryBudget::share_of(MemoryKind kind, std::int64_t pool) const {
  const std::int64_t sixteenths = kMemoryShares[static_cast<std::size_t>(kind)].sixteenths;
  return std::min(pool / 16 * sixteenths, part(kind).ceiling.load(kRelaxed));
}

std::int64_t MemoryBudget::used_by_all() const {
  std::int64_t sum = 0;
  for (const Part& one : parts_) sum += one.used.load(kRelaxed);
  return sum;
}

std::int64_t MemoryBudget::limit(MemoryKind kind) const {
  const std::int64_t share = part(kind).limit.load(kRelaxed);
  if (kind != MemoryKind::kRaftLog) return share;
  const std::int64_t left = pool_.load(kRelaxed) / 4 * 3 - (used_by_all() - used(kind));
  return std::max(share, std::min(left, part(kind).ceiling.load(kRelaxed)));
}

std::int64_t MemoryBudget::nominal_limit(MemoryKind kind) const {
  return share_of(kind, total() / 2);
}

}  // namespace etcd::base
