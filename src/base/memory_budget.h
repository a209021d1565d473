// MemoryBudget: how much memory the buffers of the process may take, and how much they take.
// MemoryCharge: the bytes that one owner counts in it.
//
// The buffers share a pool of half the budget. The other half is for the index, leases, watches,
// connections and the allocator; if those need more, the pool shrinks, to an eighth of the budget
// at least. Each kind of buffer has a fixed part of the pool, except that the raft log also takes
// what the others leave. This class only counts: the owner of a buffer drops, waits or refuses.
//
// Owner: the process. Any thread. docs/internals/limits.md has the same numbers for operators.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

namespace etcd::base {

enum class MemoryKind : std::uint8_t {
  kRequests,       // Calls that are being received, that wait, or that a handler has.
  kLargeRequests,  // The same for messages whose whole length is reserved before they arrive.
  kAnswers,        // Answers and events that their clients have not read yet.
  kTail,           // Applied changes that the database does not have yet.
  kCache,          // The gRPC proxy's responses.
  kRaftLog,
};
inline constexpr std::size_t kMemoryKinds = 6;
// Returns the label of the kind in metrics.
std::string_view name_of(MemoryKind kind);

class MemoryBudget {
 public:
  static constexpr std::int64_t kMinBytes = std::int64_t{64} << 20;
  // With this budget, each kind is limited by its ceiling alone.
  static constexpr std::int64_t kAmpleBytes = std::int64_t{1} << 40;

  // A budget below kMinBytes counts as kMinBytes.
  explicit MemoryBudget(std::int64_t total_bytes = kAmpleBytes);

  // Only one thread at a time may call these three.
  void set_total(std::int64_t bytes);
  // No budget gives the kind more than this.
  void set_ceiling(MemoryKind kind, std::int64_t bytes);
  // Takes note of the memory of the whole process: its private pages, and what the kernel holds
  // for it and cannot reclaim.
  void observe(std::int64_t private_bytes);

  void add(MemoryKind kind, std::int64_t bytes) { part(kind).used.fetch_add(bytes, kRelaxed); }
  std::int64_t used(MemoryKind kind) const { return part(kind).used.load(kRelaxed); }
  std::int64_t limit(MemoryKind kind) const;
  // Returns the limit while the pool is whole and all other kinds are full, for settings that are
  // fixed at the start.
  std::int64_t nominal_limit(MemoryKind kind) const;
  // True above half the limit. Then greedy clients get no more, and queues are kept short.
  bool is_under_pressure(MemoryKind kind) const { return used(kind) > limit(kind) / 2; }

  // The callers count the work that waits for memory of the kind.
  void add_waiters(MemoryKind kind, int count) { part(kind).waiters.fetch_add(count, kRelaxed); }
  bool has_waiters(MemoryKind kind) const { return part(kind).waiters.load(kRelaxed) > 0; }

  std::int64_t total() const { return total_.load(kRelaxed); }
  // Returns the observed private memory that no kind accounts for.
  std::int64_t other() const { return other_.load(kRelaxed); }
  // True if the process really has three quarters of its budget. The counts may overstate that,
  // since several clients are each charged for bytes that they share.
  bool is_nearly_spent() const { return private_.load(kRelaxed) > total() / 4 * 3; }
  bool is_exceeded() const { return private_.load(kRelaxed) > total(); }
  // True if the process is known to have less than half of its budget.
  bool is_plentiful() const { return is_plentiful_with(0); }
  // The same with the answers that no observation has shown yet: those that were counted since the
  // last one, and those that calls in flight are promised.
  bool stays_plentiful() const;
  void promise(std::int64_t bytes) { promised_.fetch_add(bytes, kRelaxed); }

 private:
  static constexpr auto kRelaxed = std::memory_order_relaxed;
  struct alignas(64) Part {
    std::atomic<std::int64_t> used = 0;
    std::atomic<std::int64_t> limit = 0;
    std::atomic<std::int64_t> ceiling = 0;
    std::atomic<int> waiters = 0;
  };

  Part& part(MemoryKind kind) { return parts_[static_cast<std::size_t>(kind)]; }
  const Part& part(MemoryKind kind) const { return parts_[static_cast<std::size_t>(kind)]; }
  bool is_plentiful_with(std::int64_t more_bytes) const {
    const std::int64_t observed = private_.load(kRelaxed);
    return observed > 0 && observed + more_bytes < total() / 2;
  }
  std::int64_t used_by_all() const;
  std::int64_t share_of(MemoryKind kind, std::int64_t pool) const;
  void divide();

  std::array<Part, kMemoryKinds> parts_;
  std::atomic<std::int64_t> total_ = 0;
  std::atomic<std::int64_t> pool_ = 0;
  std::atomic<std::int64_t> private_ = 0;
  std::atomic<std::int64_t> other_ = 0;
  std::atomic<std::int64_t> promised_ = 0;
  std::atomic<std::int64_t> observed_answers_ = 0;  // Without promises.
};

class MemoryCharge {
 public:
  MemoryCharge(std::shared_ptr<MemoryBudget> budget, MemoryKind kind)
      : budget_(std::move(budget)), kind_(kind) {}
  ~MemoryCharge() { set(0); }
  MemoryCharge(const MemoryCharge&) = delete;
  MemoryCharge& operator=(const MemoryCharge&) = delete;

  void set(std::int64_t bytes) { budget_->add(kind_, bytes - std::exchange(bytes_, bytes)); }

 private:
  const std::shared_ptr<MemoryBudget> budget_;
  const MemoryKind kind_;
  std::int64_t bytes_ = 0;
};

}  // namespace etcd::base
