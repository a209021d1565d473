#include "server/memory_watch.h"

#include <algorithm>
#include <ctime>
#include <optional>

#include "base/process_limits.h"
#include "server/allocator.h"

namespace etcd::server {

using std::chrono::nanoseconds;

namespace {

std::int64_t own_bytes() {
  const std::optional<std::int64_t> pages = base::private_memory_bytes();
  return pages ? *pages : allocator_resident_bytes();
}

nanoseconds thread_cpu_time() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + nanoseconds(time.tv_nsec);
}

}  // namespace

MemoryWatch::MemoryWatch(std::uint64_t flag_bytes, base::Logger& logger)
    : flag_bytes_(flag_bytes),
      logger_(logger),
      budget_(std::make_shared<base::MemoryBudget>(wanted_total())) {
  thread_.add([this](std::int64_t now_ns) { return now_ns + step(nanoseconds(now_ns)).count(); });
}

std::int64_t MemoryWatch::wanted_total() const {
  if (flag_bytes_ == 0) return base::usable_memory_bytes() / 4 * 3;
  return static_cast<std::int64_t>(
      std::min<std::uint64_t>(flag_bytes_, base::MemoryBudget::kAmpleBytes));
}

// Without a cgroup's figure, it asks the sockets themselves, in at most a hundredth of the time.
std::int64_t MemoryWatch::kernel_bytes(nanoseconds now) {
  const std::int64_t of_cgroup = counts_kernel_memory_ ? base::cgroup_kernel_bytes() : 0;
  if (of_cgroup > 0) return of_cgroup;
  if (now >= next_socket_count_) {
    const nanoseconds before = thread_cpu_time();
    socket_bytes_ = base::socket_buffer_bytes();
    next_socket_count_ = now + 100 * (thread_cpu_time() - before);
  }
  return socket_bytes_;
}

// Returns the pause until the next step.
nanoseconds MemoryWatch::step(nanoseconds now) {
  if (now >= next_limit_check_) {
    next_limit_check_ = now + std::chrono::seconds(10);
    budget_->set_total(wanted_total());
    const auto limit = base::read_cgroup_limits().memory_bytes;
    counts_kernel_memory_ = limit && *limit / 2 <= budget_->total();
  }
  // By itself, jemalloc returns free pages only after a delay, and only while the process is busy.
  (void)set_allocator_control("arena.0.decay");
  const std::int64_t of_kernel = kernel_bytes(now);
  budget_->observe(own_bytes() + of_kernel);
  if (budget_->is_nearly_spent()) {
    (void)set_allocator_control("arena.0.purge");
    budget_->observe(own_bytes() + of_kernel);
  }
  if (budget_->other() > budget_->total() && now >= next_warning_) {
    next_warning_ = now + std::chrono::minutes(10);
    logger_.warn(
        "keys, history, leases and connections exceed the memory budget; compact, or add "
        "memory",
        {{"used-bytes", budget_->other()}, {"memory-budget-bytes", budget_->total()}});
  }
  // A flood fills memory at about a byte in each nanosecond, and a quarter of the budget is spare.
  return std::clamp<nanoseconds>(nanoseconds(budget_->total() / 8), std::chrono::milliseconds(25),
                                 std::chrono::seconds(1));
}

}  // namespace etcd::server
