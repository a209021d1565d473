#include "node/storage/slow_disk_log.h"

#include <algorithm>

#include "base/go_text.h"
#include "cluster/member.h"

namespace etcd::node {

namespace {

// etcd's documentation asks for syncs below 10 ms. A disk whose mean is above that gets a line
// once a minute.
constexpr std::chrono::milliseconds kExpectedWrite(10);
constexpr std::int64_t kWritesInMean = 32;
constexpr std::chrono::minutes kSlowMeanInterval(1);
// A single write is logged if it alone makes a request slow by the default of
// --warning-apply-duration.
constexpr std::chrono::milliseconds kSlowWrite(100);
constexpr std::chrono::seconds kSlowWriteInterval(1);
constexpr std::chrono::seconds kStalledWrite(1);
constexpr std::chrono::seconds kStallInterval(10);

}  // namespace

SlowDiskLog::SlowDiskLog(MemberId member, base::Logger& logger)
    : member_(cluster::to_hex(member)), logger_(logger) {}

void SlowDiskLog::end(Duration now, bool has_synced) {
  const Duration took = now - begun_.exchange(kIdle, std::memory_order_relaxed);
  if (!has_synced && took < kSlowWrite) return;
  ++writes_;
  total_ += took;
  slowest_ = std::max(slowest_, took);
  const Duration mean = total_ / writes_;
  const bool has_mean = writes_ >= kWritesInMean;
  const bool is_due = (took >= kSlowWrite && now >= next_slow_write_line_) ||
                      (has_mean && mean > kExpectedWrite && now >= next_slow_mean_line_);
  if (is_due) {
    logger_.warn("slow disk", {{"local-member-id", member_},
                               {"wal-writes", writes_},
                               {"mean-took", base::format_duration(mean)},
                               {"max-took", base::format_duration(slowest_)},
                               {"expected-duration", base::format_duration(kExpectedWrite)}});
    next_slow_write_line_ = now + kSlowWriteInterval;
    next_slow_mean_line_ = now + kSlowMeanInterval;
  }
  if (!is_due && !has_mean) return;
  writes_ = 0;
  total_ = slowest_ = Duration(0);
}

void SlowDiskLog::report_stall(Duration now) {
  const Duration begun = begun_.load(std::memory_order_relaxed);
  if (begun == kIdle || now - begun < kStalledWrite || now < next_stall_line_) return;
  next_stall_line_ = now + kStallInterval;
  logger_.warn("slow disk; a write to the WAL has not returned",
               {{"local-member-id", member_}, {"waited", base::format_duration(now - begun)}});
}

}  // namespace etcd::node
