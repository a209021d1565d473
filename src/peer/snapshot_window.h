// SnapshotWindow: how many bytes of a snapshot may be on their way.
//
// TCP fills the queue in front of a slow link until packets get lost. Heartbeats get lost with
// them, and a follower starts an election. So only as much is sent ahead as the link has lately
// carried in a tenth of a second, plus the time that its first answer took. While there is no
// queue, that multiplies the window with each step.
//
// Owner: SnapshotSending. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

namespace etcd::peer {

class SnapshotWindow {
 public:
  using Duration = std::chrono::nanoseconds;
  static constexpr std::uint64_t kMinBytes = std::uint64_t{32} << 10;
  static constexpr Duration kMaxQueueing = std::chrono::milliseconds(100);

  explicit SnapshotWindow(Duration now) : since_(now) {}

  // `acknowledged` counts from the start of the snapshot.
  void observe(std::uint64_t acknowledged, Duration now) {
    if (acknowledged <= acknowledged_) return;
    if (!horizon_) horizon_ = kMaxQueueing + (now - since_);
    const Duration elapsed = std::max(now - since_, Duration(1));
    const bool is_first = acknowledged_ == 0;
    if (!is_first && elapsed < *horizon_ / 4) return;
    const double share =
        static_cast<double>(horizon_->count()) / static_cast<double>(elapsed.count());
    const double carried = static_cast<double>(acknowledged - acknowledged_) * share;
    // The first bytes may have passed in a burst.
    if (!is_first)
      bytes_ = std::clamp(static_cast<std::uint64_t>(carried), std::max(kMinBytes, bytes_ / 2),
                          4 * bytes_);
    acknowledged_ = acknowledged;
    since_ = now;
  }
  std::uint64_t bytes() const { return bytes_; }

 private:
  std::uint64_t bytes_ = kMinBytes;
  std::optional<Duration> horizon_;
  std::uint64_t acknowledged_ = 0;  // As of since_.
  Duration since_;
};

}  // namespace etcd::peer
