#include "node/maintenance/copy_deadline.h"

#include <algorithm>
#include <limits>

namespace etcd::node {

namespace {

using CopySeconds = std::chrono::duration<double>;

// The flush after the copy takes a while, and the tail keeps growing meanwhile.
constexpr double kMaxCopyPressure = 0.75;
// Snapshots for clients and for members that are far behind wait for the copy.
constexpr CopySeconds kMaxCopyTime = std::chrono::minutes(1);

double rate_to_end_within(double bytes, CopySeconds time) {
  return time.count() > 0 ? bytes / time.count() : std::numeric_limits<double>::infinity();
}

}  // namespace

// The copy aims at the middle of the time that it has, since its speed and the tail's growth vary.
std::optional<double> CopyDeadline::floor(const Progress& progress) const {
  if (progress.pressure >= kMaxCopyPressure) return std::nullopt;
  // The size of the copy is an estimate, so some work is left until it has ended.
  const auto left =
      static_cast<double>(goal_.bytes > progress.copied ? goal_.bytes - progress.copied : 1);
  const CopySeconds elapsed = progress.now - start_.now;
  double wanted = static_cast<double>(goal_.bytes) / kMaxCopyTime.count();
  if (goal_.deadline && *goal_.deadline > progress.now) {
    const CopySeconds time_left = *goal_.deadline - progress.now;
    const bool is_hopeless = left * full_speed_time_ > full_speed_bytes_ * time_left;
    const double in_time = rate_to_end_within(left, (*goal_.deadline - start_.now) / 2 - elapsed);
    if (!is_hopeless) wanted = std::max(wanted, std::min(in_time, goal_.limit));
  }
  const double grown = progress.pressure - start_.pressure;
  if (grown <= 0 || elapsed.count() <= 0) return wanted;
  const CopySeconds until_too_long = (kMaxCopyPressure - start_.pressure) / grown * elapsed;
  return std::max(wanted, rate_to_end_within(left, until_too_long / 2 - elapsed));
}

void CopyDeadline::record_full_speed(std::uint64_t bytes, Duration took) {
  full_speed_bytes_ += static_cast<double>(bytes);
  full_speed_time_ += took;
}

}  // namespace etcd::node
