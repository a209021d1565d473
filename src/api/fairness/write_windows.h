// WriteWindow: how much of one client's writes is in the log and not yet applied, on all lanes.
// WriteWindows: the windows of all clients, and which clients have needed the log lately.
//
// A window alone does not protect other clients from heavy writes, because 8 MiB of them take long
// to store and apply. So if a client has kBurstCost of heavy writes in flight while others need the
// log, these writes form a burst. The client's next heavy writes wait until the burst is applied,
// and then pause for as long as it took.
//
// Owner: Lanes. Any thread. All times are monotonic.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <unordered_map>
#include <vector>

#include "base/clock.h"

namespace etcd::api {

class WriteWindow {
 public:
  // A write weighs its cost (write_cost.h), but at least kMinWeight. While other clients are
  // active, it weighs at least kMinSharedWeight: their requests wait until the whole window is
  // applied.
  static constexpr std::int64_t kSize = 8 << 20;
  static constexpr std::int64_t kMinWeight = 8 << 10;
  static constexpr std::int64_t kMinSharedWeight = 32 << 10;
  // A write that costs more is heavy.
  static constexpr std::int64_t kMaxLightCost = 2 << 10;
  static constexpr std::int64_t kBurstCost = kSize / 2;
  // A burst that takes longer has probably waited for something else, such as an election.
  static constexpr std::chrono::seconds kMaxPause{1};

  std::atomic<std::int64_t> weight = 0;  // of the writes in flight

  // Two lanes may each add one write to a burst. The lanes take turns, so that no lane is left out
  // for good.
  struct Lane {
    std::size_t number = 0;
    std::size_t lanes = 0;
    std::uint64_t last_burst = 0;
  };
  bool admits_heavy(const Lane& lane, std::chrono::nanoseconds now) const;
  enum class Others : std::uint8_t { kIdle, kActive };
  // Returns the lane's new `last_burst`.
  std::uint64_t begin_heavy(std::int64_t cost, Others others, std::chrono::nanoseconds now);
  void end_heavy(std::int64_t cost, base::Clock& clock);

 private:
  mutable std::mutex mutex_;  // guards what follows
  std::int64_t heavy_cost_ = 0;
  std::uint64_t bursts_ = 0;
  bool is_in_burst_ = false;
  std::chrono::nanoseconds burst_began_{0};
  std::chrono::nanoseconds paused_until_ = std::chrono::nanoseconds::min();
};

class WriteWindows {
 public:
  // A client counts as active for this long after it has needed the log.
  static constexpr std::chrono::seconds kActiveFor{1};

  explicit WriteWindows(std::size_t lanes) : activity_(lanes) {}

  std::size_t lanes() const { return activity_.size(); }
  // A window exists for as long as some lane holds it.
  std::shared_ptr<WriteWindow> window_of(std::uint64_t key);

  // Only the thread of `lane` may call this. `client` is a rpc::Client::id.
  void note_active(std::size_t lane, std::uint64_t client, std::chrono::nanoseconds now);
  bool are_others_active(std::uint64_t client, std::chrono::nanoseconds now) const;

 private:
  static constexpr std::int64_t kLongAgo = INT64_MIN / 2;
  // The last client of a lane, and when a different one was last active there.
  struct alignas(64) Activity {
    std::atomic<std::uint64_t> client = 0;
    std::atomic<std::int64_t> client_ns = kLongAgo;
    std::atomic<std::int64_t> other_ns = kLongAgo;
  };

  std::vector<Activity> activity_;
  std::mutex mutex_;  // guards what follows
  std::unordered_map<std::uint64_t, std::weak_ptr<WriteWindow>> windows_;
  std::size_t sweep_at_ = 0;  // a size of windows_
};

}  // namespace etcd::api
