// CacheMisses: whether reads of the db have lately met pages that are not in memory.
//
// Only then do readers ask the system about each page first, which takes longer than a warm read.
// They stop asking after kRecent, or after kMaxHits records in a row were in memory. So a stray
// page fault, in the program's own file for example, costs little.
// Owner: the ViewPublisher. Any thread.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

namespace etcd::mvcc {

class CacheMisses {
 public:
  static constexpr std::chrono::seconds kRecent{10};
  // Asking about so many records takes as long as some dozen page faults.
  static constexpr std::int64_t kMaxHits = 16'384;

  bool are_recent() const { return are_recent_.load(std::memory_order_relaxed); }
  // A reader has found that a page is missing. It will take no page fault for it.
  void note_miss() {
    hits_ = 0;
    are_recent_ = has_missed_ = true;
  }
  // A reader has asked about so many records, and all were in memory.
  void note_hits(std::int64_t records) {
    if (hits_.fetch_add(records) + records >= kMaxHits) are_recent_ = false;
  }
  // Call it now and then with the process's count of major page faults.
  void observe(std::int64_t major_faults, std::chrono::nanoseconds now) {
    const bool has_faulted = major_faults_.exchange(major_faults) != major_faults;
    if (has_missed_.exchange(false) || has_faulted) recent_until_ = now + kRecent;
    if (has_faulted) hits_ = 0;
    are_recent_ = now < recent_until_.load() && hits_ < kMaxHits;
  }

 private:
  std::atomic<bool> are_recent_ = false;
  std::atomic<bool> has_missed_ = false;
  std::atomic<std::int64_t> hits_ = 0;
  std::atomic<std::int64_t> major_faults_ = 0;
  std::atomic<std::chrono::nanoseconds> recent_until_ = std::chrono::nanoseconds::min();
};

}  // namespace etcd::mvcc
