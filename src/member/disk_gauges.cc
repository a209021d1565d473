#include "member/disk_gauges.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/disk_of.h"

namespace etcd::member {

DiskGauges::DiskGauges(datadir::Paths paths, base::Metrics& metrics, base::Clock& clock)
    : paths_(std::move(paths)), metrics_(metrics), clock_(clock) {
  metrics.gauge_function(
      "etcdpp_wal_write_waiting_seconds",
      "For how long the present write to the WAL has waited for the disk; 0 if there is none.",
      [this] {
        const std::int64_t now_ns = clock_.monotonic_ns();
        return static_cast<double>(now_ns - std::min(now_ns, wal_step_begun_ns_.load())) / 1e9;
      });
}

void DiskGauges::measure_volumes() {
  measure(paths_.snap, data_);
  if (base::disk_of(paths_.wal) != base::disk_of(paths_.snap)) measure(paths_.wal, wal_);
}

void DiskGauges::measure(const std::string& path, Volume& volume) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(path, error);
  // Some file systems, such as ramfs, have no size.
  if (error || space.capacity == 0) return;
  volume.free_bytes = space.available;
  if (volume.size_bytes.exchange(space.capacity) != 0) return;
  // The series appear with their first values, because a 0 would mean that the volume is full.
  const base::Metrics::Labels labels = {{"volume", volume.name}};
  metrics_.gauge_function(
      "etcdpp_volume_free_bytes", "The bytes that the member can still write to the volume.",
      [&volume] { return static_cast<double>(volume.free_bytes); }, labels);
  metrics_.gauge_function(
      "etcdpp_volume_size_bytes", "The size of the volume.",
      [&volume] { return static_cast<double>(volume.size_bytes); }, labels);
}

std::int64_t DiskGauges::time_wal_step(const std::function<std::int64_t()>& step) {
  wal_step_begun_ns_.store(clock_.monotonic_ns(), std::memory_order_relaxed);
  const std::int64_t result = step();
  wal_step_begun_ns_.store(kIdle, std::memory_order_relaxed);
  return result;
}

}  // namespace etcd::member
