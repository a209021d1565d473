// SlowDiskLog: names a slow disk in the log. Clients do not notice one slow disk, so the operator
// has to learn of it here, before a second one becomes slow.
//
// Owner: DiskStage, which times each durable write of the WAL with begin() and end().
// report_stall() is for one other thread, since the disk's thread may hang.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <string>

#include "base/ids.h"
#include "base/log.h"

namespace etcd::node {

class SlowDiskLog {
 public:
  using Duration = std::chrono::nanoseconds;

  SlowDiskLog(MemberId member, base::Logger& logger);

  // A write begins.
  void begin(Duration now) { begun_.store(now, std::memory_order_relaxed); }
  // The write has ended. Only one that included a sync counts for the mean.
  void end(Duration now, bool has_synced);
  // Logs a write that has not ended for a second, and repeats that every ten seconds.
  void report_stall(Duration now);

 private:
  static constexpr Duration kIdle = Duration::max();

  const std::string member_;
  base::Logger& logger_;
  std::atomic<Duration> begun_{kIdle};
  Duration next_stall_line_{};

  // These members describe the writes since the last line, or since the last mean that was good.
  std::int64_t writes_ = 0;
  Duration total_{};
  Duration slowest_{};
  Duration next_slow_write_line_{};
  Duration next_slow_mean_line_{};
};

}  // namespace etcd::node
