// Retries: recognizes calls that come back after they were sent away. Their clients have probably
// no other member to go to.
//
// A call's key is a hash of its client, method and request. Different calls may have one key, so
// the results may only decide how long a call waits.
//
// Any thread. Pure. It keeps at most 2 * kMaxKeys keys, each for at least `memory` unless so many
// others follow.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <unordered_map>

namespace etcd::api {

class Retries {
 public:
  using Duration = std::chrono::nanoseconds;
  static constexpr std::size_t kMaxKeys = 32768;
  // A gRPC library repeats a refused stream without a pause.
  static constexpr std::chrono::milliseconds kAtOnce{100};

  explicit Retries(Duration memory) : memory_(memory) {}

  // Notes a try, and returns for how long its client has been trying. `left` is the time until the
  // call's deadline. It shrinks from try to try, while a new call of the same key has the full
  // time.
  Duration age_of(std::uint64_t key, std::optional<Duration> left, Duration now);
  // Notes a try, and returns whether it directly follows a try for which this returned false.
  bool is_second_try(std::uint64_t key, Duration now);

 private:
  struct Tries {
    std::optional<Duration> first_at;
    Duration longest_timeout{};
  };
  Tries& find(std::uint64_t key, Duration now);

  const Duration memory_;
  std::mutex mutex_;  // It guards what follows.
  std::unordered_map<std::uint64_t, Tries> recent_;
  std::unordered_map<std::uint64_t, Tries> older_;
  Duration recent_since_{};
};

}  // namespace etcd::api
