// IoController: decides how many bytes a second the background work may write or free.
//
// The WAL's syncs show whether that work is in the way. For each window of 200 ms the controller
// compares their mean with a baseline, which is their mean without that work. It backs off while
// they are slower, and speeds up while they are not. During long work, every tenth window runs at
// the minimum rate and refreshes the baseline. While a sync hangs, the rate is the minimum. While
// no client writes, only the operator's limit applies.
//
// Owner: IoBudget. Pure. Invariant: min(minimum, limit) <= rate() <= limit.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

namespace etcd::node {

class IoController {
 public:
  using Duration = std::chrono::nanoseconds;
  struct Options {
    // Background work never stops: at this rate it frees a WAL segment in a quarter of a minute.
    std::uint64_t min_bytes_per_s = std::uint64_t{4} << 20;
    std::uint64_t max_bytes_per_s = 0;  // This is --background-io-limit; 0 means no limit.
  };

  explicit IoController(const Options& options);

  void begin_sync(Duration now) { sync_begun_ = now; }
  // The sync has ended.
  void record_sync(Duration now, Duration took);
  void record_work(Duration now, std::uint64_t bytes);
  // Returns bytes a second, or infinity.
  double rate(Duration now);
  // Returns the operator's limit in bytes a second, or infinity.
  double limit() const { return limit_; }

 private:
  struct Window {
    Duration begun{};
    std::int64_t syncs = 0;
    Duration sync_time{};
    std::uint64_t work_bytes = 0;
    bool has_unthrottled_work = false;  // Its syncs then show nothing about the rate.
  };

  void advance(Duration now);
  void update_baseline(Duration mean);
  void adjust_rate();
  bool measures_baseline() const;

  const double limit_;
  const double min_rate_;
  double rate_;
  Window window_;
  Duration baseline_{};  // It is 0 until it has been measured.
  int windows_since_baseline_ = 0;
  std::optional<Duration> last_sync_;
  std::optional<Duration> sync_begun_;  // It is set during a sync.
};

}  // namespace etcd::node
