// DiskGauges: the free space of the member's volumes, and how long a write to the WAL has waited.
//
// Owner: the member. A scrape only reads stored values, so a disk that hangs does not hold it up.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>

#include "base/clock.h"
#include "base/metrics.h"
#include "member/volumes.h"

namespace etcd::member {

class DiskGauges {
 public:
  // All must outlive it, and `metrics` must not be scraped after it is gone.
  DiskGauges(Volumes& volumes, base::Metrics& metrics, base::Clock& clock);

  // Reads the free space, and may block. The WAL has series of its own only on another volume.
  void measure_volumes();
  // Runs one step of the thread that writes the WAL, and returns its result.
  std::int64_t time_wal_step(const std::function<std::int64_t()>& step);

 private:
  static constexpr std::int64_t kIdle = INT64_MAX;

  struct Volume {
    const char* name;
    std::atomic<std::int64_t> free_bytes = 0;
    std::atomic<std::int64_t> size_bytes = 0;  // It is 0 until the first measurement.
  };

  void measure(base::Volume& measured, Volume& volume);

  Volumes& volumes_;
  base::Metrics& metrics_;
  base::Clock& clock_;
  std::atomic<std::int64_t> wal_step_begun_ns_ = kIdle;
  Volume data_{"data"};
  Volume wal_{"wal"};
};

}  // namespace etcd::member
