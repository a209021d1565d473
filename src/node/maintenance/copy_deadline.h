// CopyDeadline: how fast a Defragment has to copy at least. No flush happens during the copy, so it
// must end before the tail is too long. It should also end before its caller gives up.
//
// Owner: Defragmenter. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

namespace etcd::node {

class CopyDeadline {
 public:
  using Duration = std::chrono::nanoseconds;
  struct Progress {
    Duration now{};
    std::uint64_t copied = 0;  // It counts bytes.
    double pressure = 0;       // It is 1 when the tail is so long that proposals are refused.
  };
  struct Goal {
    std::uint64_t bytes = 0;
    std::optional<Duration> deadline;  // The caller waits until then.
    double limit = 0;  // The caller's deadline does not raise the floor above this rate.
  };

  CopyDeadline(const Goal& goal, const Progress& start) : goal_(goal), start_(start) {}

  // Returns the floor in bytes a second, which may be infinite. Returns nothing if the copy must be
  // canceled so that writes are not refused.
  std::optional<double> floor(const Progress& progress) const;
  // A slice that was copied at full speed shows whether the caller's deadline can be met at all.
  void record_full_speed(std::uint64_t bytes, Duration took);

 private:
  Goal goal_;
  Progress start_;
  double full_speed_bytes_ = 0;
  std::chrono::duration<double> full_speed_time_{};
};

}  // namespace etcd::node
