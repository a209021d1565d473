// Retries: recognizes calls that come back after they were sent away. Their clients have probably
// no other member to go to.
//
// A call's key is a hash of its client, method, request and deadline. Different calls may have one
// key, so the results may only decide whether a call waits as it would in etcd.
//
// Any thread. Pure. It keeps at most 2 * kMaxKeys keys, each for at least `memory` unless so many
// others follow.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <unordered_map>

namespace etcd::api {

class Retries {
 public:
  using Duration = std::chrono::nanoseconds;
  static constexpr std::size_t kMaxKeys = 32768;

  struct Times {
    Duration return_time;  // A try that no member serves or holds is back within this time.
    Duration long_hold;    // Another member may hold a try for this time.
    Duration memory;
  };

  explicit Retries(Times times) : times_(times) {}

  // Notes a try, and returns the time since the call's first. It is 0 for the first two tries,
  // since two calls of one key are common.
  //
  // A client may also poll with equal requests. So tries belong to one call only if a try has come
  // straight back, or two in a row after a whole number of long holds. From then on, any gap up to
  // `max_gap` is allowed.
  Duration age_of(std::uint64_t key, Duration max_gap, Duration now);
  // The gap to the next try begins only after this hold.
  void note_hold(std::uint64_t key, Duration hold, Duration now);
  // Returns false, and notes the time, unless it has done so for this key within the return time.
  bool was_refused(std::uint64_t key, Duration now);

 private:
  struct Tries {
    Duration first_at{};
    Duration last_at{};
    std::uint64_t count = 0;
    bool is_one_call = false;
  };
  Tries& find(std::uint64_t key, Duration now);

  const Times times_;
  std::mutex mutex_;  // It guards what follows.
  std::unordered_map<std::uint64_t, Tries> recent_;
  std::unordered_map<std::uint64_t, Tries> older_;
  Duration recent_since_{};
};

}  // namespace etcd::api
