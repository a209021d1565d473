#include "node/maintenance/io_budget.h"

#include <algorithm>

namespace etcd::node {

namespace {

// A slice has the bytes of this time, so slices are small while the rate is low.
constexpr std::chrono::duration<double> kSliceTime = std::chrono::milliseconds(2);

std::chrono::nanoseconds time_for(std::uint64_t bytes, double rate) {
  const std::chrono::duration<double> seconds(static_cast<double>(bytes) / rate);
  return std::chrono::duration_cast<std::chrono::nanoseconds>(seconds);
}

}  // namespace

void IoBudget::begin_sync() {
  const std::lock_guard lock(mutex_);
  controller_.begin_sync(now());
}

void IoBudget::record_sync(Duration took) {
  const std::lock_guard lock(mutex_);
  controller_.record_sync(now(), took);
}

std::uint64_t Throttle::begin_slice(double floor) {
  const std::lock_guard lock(budget_->mutex_);
  begun_ = budget_->now();
  floor_ = floor;
  rate_ = std::max(budget_->controller_.rate(begun_), floor);
  return static_cast<std::uint64_t>(
      std::clamp<double>(rate_ * kSliceTime.count(), kMinSliceBytes, kMaxSliceBytes));
}

void Throttle::end_slice(std::uint64_t bytes) {
  const std::lock_guard lock(budget_->mutex_);
  budget_->controller_.record_work(budget_->now(), bytes);
  due_ = budget_->spent_until_ = std::max(budget_->spent_until_, begun_) + time_for(bytes, rate_);
  const double seconds = std::chrono::duration<double>(due_ - begun_).count();
  if (floor_ * seconds > static_cast<double>(bytes)) due_ = begun_ + time_for(bytes, floor_);
}

}  // namespace etcd::node
