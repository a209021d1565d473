#include "member/disk_gauges.h"

#include <algorithm>
#include <optional>

namespace etcd::member {

DiskGauges::DiskGauges(Volumes& volumes, base::Metrics& metrics, base::Clock& clock)
    : volumes_(volumes), metrics_(metrics), clock_(clock) {
  metrics.gauge_function(
      "etcdpp_wal_write_waiting_seconds",
      "For how long the present write to the WAL has waited for the disk; 0 if there is none.",
      [this] {
        const std::int64_t now_ns = clock_.monotonic_ns();
        return static_cast<double>(now_ns - std::min(now_ns, wal_step_begun_ns_.load())) / 1e9;
      });
}

void DiskGauges::measure_volumes() {
  measure(volumes_.data(), data_);
  if (base::Volume* const wal = volumes_.wal()) measure(*wal, wal_);
}

void DiskGauges::measure(base::Volume& measured, Volume& volume) {
  const std::optional<base::VolumeSpace> space = measured.measure();
  if (!space) return;
  volume.free_bytes = space->free_bytes;
  if (volume.size_bytes.exchange(space->size_bytes) != 0) return;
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
