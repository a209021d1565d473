// Retries: counts the tries of the calls that were sent away.
//
// A call's key is a hash of its client, method, request and deadline. Different calls may have one
// key, so the results may only decide whether a call waits as it would in etcd.
//
// Any thread. Pure. It forgets a key when that expires, or after kMaxKeys others.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <unordered_map>
#include <utility>

namespace etcd::api {

class Retries {
 public:
  using Duration = std::chrono::nanoseconds;
  static constexpr std::size_t kMaxKeys = 32768;

  struct Tries {
    std::uint64_t count = 0;
    Duration first_at{};
    Duration expires_at{};
  };

  // Counts a try, and returns update(tries), which must set the expiry of a first try.
  auto count(std::uint64_t key, Duration now, auto update) {
    const std::lock_guard lock(mutex_);
    if (recent_.size() >= kMaxKeys) older_ = std::exchange(recent_, {});
    if (auto known = older_.extract(key)) recent_.insert(std::move(known));
    Tries& tries = recent_[key];
    if (tries.count == 0 || now > tries.expires_at) tries = {.first_at = now};
    ++tries.count;
    return update(tries);
  }

 private:
  std::mutex mutex_;  // It guards what follows.
  std::unordered_map<std::uint64_t, Tries> recent_;
  std::unordered_map<std::uint64_t, Tries> older_;
};

}  // namespace etcd::api
