// MemoryWatch: the memory budget of the process, and the thread that keeps it up to date.
//
// The thread reports the memory in use to the budget, has the allocator return free pages, and
// follows a container that is resized. Owner: the server or the gRPC proxy.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>

#include "base/log.h"
#include "base/memory_budget.h"
#include "member/threads.h"

namespace etcd::server {

class MemoryWatch {
 public:
  // `flag_bytes` is --memory-budget. With 0, the budget is three quarters of the usable memory:
  // a container also pays for the page cache. `logger` must outlive the watch.
  MemoryWatch(std::uint64_t flag_bytes, base::Logger& logger);

  const std::shared_ptr<base::MemoryBudget>& budget() const { return budget_; }
  // Throws std::system_error if the system refuses the thread.
  void start() { thread_.start(); }

 private:
  std::int64_t wanted_total() const;
  std::int64_t kernel_bytes(std::chrono::nanoseconds now);
  std::chrono::nanoseconds step(std::chrono::nanoseconds now);

  const std::uint64_t flag_bytes_;
  base::Logger& logger_;
  const std::shared_ptr<base::MemoryBudget> budget_;
  // Only if the budget stands for the limit of a cgroup. A far larger group holds other programs.
  bool counts_kernel_memory_ = false;
  std::int64_t socket_bytes_ = 0;
  std::chrono::nanoseconds next_socket_count_{0};
  std::chrono::nanoseconds next_limit_check_{0};
  std::chrono::nanoseconds next_warning_{0};
  member::StageThread thread_{"memory", base::system_clock()};
};

}  // namespace etcd::server
