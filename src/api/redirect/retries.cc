#include "api/redirect/retries.h"

#include <algorithm>
#include <utility>

namespace etcd::api {

Retries::Duration Retries::age_of(std::uint64_t key, std::optional<Duration> left, Duration now) {
  const std::lock_guard lock(mutex_);
  Tries& tries = find(key, now);
  if (!tries.first_at) tries.first_at = now;
  if (!left) return now - *tries.first_at;
  tries.longest_timeout = std::max(tries.longest_timeout, *left);
  return tries.longest_timeout - *left;
}

bool Retries::is_second_try(std::uint64_t key, Duration now) {
  const std::lock_guard lock(mutex_);
  std::optional<Duration>& first_at = find(key, now).first_at;
  const bool is_second = first_at && now - *first_at <= kAtOnce;
  first_at = is_second ? std::nullopt : std::optional(now);
  return is_second;
}

Retries::Tries& Retries::find(std::uint64_t key, Duration now) {
  if (now - recent_since_ >= 2 * memory_) recent_.clear();
  if (now - recent_since_ >= memory_ || recent_.size() >= kMaxKeys) {
    older_ = std::exchange(recent_, {});
    recent_since_ = now;
  }
  if (auto known = older_.extract(key)) return recent_.insert(std::move(known)).position->second;
  return recent_[key];
}

}  // namespace etcd::api
