// IoBudget: the one budget that all background work on a member's disk shares. IoController sets
// its rate. A job draws on it through a Throttle, works in slices, and is stepped again when its
// next slice is due; no job sleeps.
//
// A job with a deadline names a floor, in bytes a second. It gets that rate whatever the budget's
// is, and the other jobs wait for it.
//
// Owner: LocalNode. IoBudget is safe from any thread; a Throttle belongs to its job.
#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>

#include "base/clock.h"
#include "node/maintenance/io_controller.h"

namespace etcd::node {

class IoBudget {
 public:
  using Duration = std::chrono::nanoseconds;

  // `clock` must outlive the budget.
  IoBudget(const IoController::Options& options, base::Clock& clock)
      : clock_(clock), controller_(options) {}

  // The disk stage calls these before and after each sync of the WAL.
  void begin_sync();
  void record_sync(Duration took);
  // Returns the operator's limit in bytes a second, or infinity.
  double limit() const { return controller_.limit(); }

 private:
  friend class Throttle;

  Duration now() const { return Duration(clock_.monotonic_ns()); }

  base::Clock& clock_;
  std::mutex mutex_;  // It guards the members below.
  IoController controller_;
  Duration spent_until_{};  // The slices so far have used the budget up to this time.
};

class Throttle {
 public:
  using Duration = IoBudget::Duration;

  // A smaller write takes a device about as long as this one.
  static constexpr std::uint64_t kMinSliceBytes = 64 << 10;
  // A larger write is no more efficient, and a sync may have to wait for all of it.
  static constexpr std::uint64_t kMaxSliceBytes = 1 << 20;

  // `budget` must outlive the throttle.
  explicit Throttle(IoBudget& budget) : budget_(&budget) {}

  bool is_due() const { return budget_->now() >= due_; }
  // Returns the monotonic time at which the next slice may begin.
  Duration due() const { return due_; }
  // Begins a slice, and returns how many bytes it should have.
  std::uint64_t begin_slice(double floor = 0);
  // Returns the bytes a second of the slice that has begun, or infinity.
  double rate() const { return rate_; }
  // Charges the slice to the budget.
  void end_slice(std::uint64_t bytes);

 private:
  IoBudget* budget_;
  Duration begun_{};
  double floor_ = 0;
  double rate_ = 0;
  Duration due_{};
};

}  // namespace etcd::node
