#include "api/redirect/retries.h"

#include <utility>

namespace etcd::api {

Retries::Duration Retries::age_of(std::uint64_t key, Duration max_gap, Duration now) {
  const std::lock_guard lock(mutex_);
  Tries& tries = find(key, now);
  const Duration gap = now - std::exchange(tries.last_at, now);
  const bool is_on_time = gap % times_.long_hold <= times_.return_time;
  if (tries.count == 0 || gap > max_gap || (!tries.is_one_call && !is_on_time)) {
    tries = {.first_at = now, .last_at = now, .count = 1};
  } else if (++tries.count > 2 || gap <= times_.return_time) {
    tries.is_one_call = true;
  }
  return tries.count <= 2 ? Duration() : now - tries.first_at;
}

void Retries::note_hold(std::uint64_t key, Duration hold, Duration now) {
  const std::lock_guard lock(mutex_);
  find(key, now).last_at = now + hold;
}

bool Retries::was_refused(std::uint64_t key, Duration now) {
  const std::lock_guard lock(mutex_);
  Tries& tries = find(key, now);
  if (tries.count > 0 && now - tries.first_at <= times_.return_time) return true;
  tries = {.first_at = now, .count = 1};
  return false;
}

Retries::Tries& Retries::find(std::uint64_t key, Duration now) {
  if (now - recent_since_ >= 2 * times_.memory) recent_.clear();
  if (now - recent_since_ >= times_.memory || recent_.size() >= kMaxKeys) {
    older_ = std::exchange(recent_, {});
    recent_since_ = now;
  }
  if (auto known = older_.extract(key)) return recent_.insert(std::move(known)).position->second;
  return recent_[key];
}

}  // namespace etcd::api
