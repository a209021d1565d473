#include "node/maintenance/io_controller.h"

#include <algorithm>
#include <limits>

namespace etcd::node {

namespace {

// A window spans two flushes of the db, so that their cost is in each mean alike.
constexpr std::chrono::milliseconds kControlWindow(200);
constexpr int kWindowsPerBaseline = 10;
// The baseline follows each new measurement by a quarter of the difference.
constexpr int kBaselineInertia = 4;
// Background work may make the mean sync so much slower.
constexpr double kToleratedSlowdown = 1.25;
// The rate falls faster than it rises: it is stable if one window in three is too slow.
constexpr double kSpeedUp = 1.25;
constexpr double kBackOff = 0.64;
// After this time without a sync, no client writes.
constexpr std::chrono::seconds kIdleWal(1);

}  // namespace

IoController::IoController(const Options& options)
    : limit_(options.max_bytes_per_s == 0 ? std::numeric_limits<double>::infinity()
                                          : static_cast<double>(options.max_bytes_per_s)),
      min_rate_(std::min(static_cast<double>(options.min_bytes_per_s), limit_)),
      rate_(min_rate_) {}

void IoController::record_sync(Duration now, Duration took) {
  advance(now);
  ++window_.syncs;
  window_.sync_time += took;
  last_sync_ = now;
  sync_begun_.reset();
}

void IoController::record_work(Duration now, std::uint64_t bytes) {
  advance(now);
  window_.work_bytes += bytes;
}

double IoController::rate(Duration now) {
  advance(now);
  if (sync_begun_ && now - *sync_begun_ >= kControlWindow) return min_rate_;
  if (!sync_begun_ && (!last_sync_ || now - *last_sync_ >= kIdleWal)) {
    window_.has_unthrottled_work = true;
    return limit_;
  }
  return measures_baseline() ? min_rate_ : rate_;
}

bool IoController::measures_baseline() const {
  return baseline_ == Duration(0) || windows_since_baseline_ + 1 >= kWindowsPerBaseline;
}

void IoController::advance(Duration now) {
  if (now - window_.begun < kControlWindow) return;
  if (window_.syncs > 0 && !window_.has_unthrottled_work) adjust_rate();
  window_ = {.begun = now};
}

// A baseline that is too high would let the rate rise without end. So a stall raises it only a
// little, and it falls at once if it is far above a measurement.
void IoController::update_baseline(Duration mean) {
  const Duration before = baseline_ > Duration(0) ? std::min(baseline_, 2 * mean) : mean;
  baseline_ = before + (std::min(mean, 2 * before) - before) / kBaselineInertia;
  windows_since_baseline_ = 0;
}

void IoController::adjust_rate() {
  const Duration mean = window_.sync_time / window_.syncs;
  if (window_.work_bytes == 0 || measures_baseline()) return update_baseline(mean);
  ++windows_since_baseline_;
  // Work that leaves most of its rate unused shows nothing about a higher one.
  const double allowed_bytes = rate_ * std::chrono::duration<double>(kControlWindow).count();
  if (mean > kToleratedSlowdown * baseline_) {
    rate_ = std::max(rate_ * kBackOff, min_rate_);
  } else if (static_cast<double>(window_.work_bytes) >= allowed_bytes / 2) {
    rate_ = std::min(rate_ * kSpeedUp, limit_);
  }
}

}  // namespace etcd::node
