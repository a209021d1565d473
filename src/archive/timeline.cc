#include "archive/timeline.h"

#include <algorithm>

namespace etcd::archive {

namespace {
constexpr std::size_t kMaxMoments = 3600;
}  // namespace

void Timeline::observe(std::int64_t time_ms, Revision revision) {
  if (moments_.empty() || moments_.back().revision != revision)
    moments_.push_back({time_ms, revision, observed_ms_});
  observed_ms_ = time_ms;
  if (moments_.size() <= kMaxMoments) return;
  moments_.pop_front();
  moments_.front().since_ms = 0;
}

std::vector<Moment> Timeline::between(const Reach& from, const Reach& to) const {
  std::vector<Moment> moments;
  Moment last{from.time_ms, from.revision};
  const auto add = [&](const Moment& next) {
    last = {.time_ms = std::min(std::max(next.time_ms, last.time_ms), to.time_ms),
            .revision = std::min(next.revision, to.revision),
            .since_ms = std::max(next.since_ms, last.time_ms)};
    moments.push_back(last);
  };
  for (const Moment& moment : moments_) {
    if (moment.revision > last.revision && last.revision < to.revision) add(moment);
  }
  // Users and leases may have changed after the last revision, so the delta ends at the present.
  add({to.time_ms, to.revision, observed_ms_});
  return moments;
}

}  // namespace etcd::archive
