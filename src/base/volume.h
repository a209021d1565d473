// Volume: how much this process can still write to the file system of a folder.
//
// statvfs() is wrong in two ways. It leaves out the blocks that ext4 keeps for root, and it does
// not show most quotas. Real allocations, in a file without a name, overrule it in both cases. They
// are made only if there is a doubt: no other blocks than root's are left, or an allocation has
// failed.
//
// Any thread may call it, and each call blocks for the disk.
#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "base/clock.h"
#include "base/file.h"

namespace etcd::base {

struct VolumeSpace {
  std::int64_t free_bytes = 0;
  std::int64_t size_bytes = 0;
};

class Volume {
 public:
  // `files` counts the failed allocations. `files` and `clock` must outlive the volume.
  Volume(std::string folder, const FileSystem& files, Clock& clock)
      : folder_(std::move(folder)), files_(files), clock_(clock) {}

  // Returns nothing if the file system has no size, as ramfs, or does not answer.
  std::optional<VolumeSpace> measure();
  // The caller has removed files. btrfs shows that late, so the next measurement tries a quota
  // again.
  void note_freed_space();

 private:
  // A limit that statvfs() does not show.
  struct Quota {
    std::int64_t allocated_bytes = 0;  // The last trial got so many,
    std::int64_t reported_bytes = 0;   // while statvfs() reported so many.
  };

  std::int64_t with_blocks_of_root(std::int64_t available_bytes, std::int64_t unused_bytes);
  std::int64_t within_quota(std::int64_t reported_bytes);
  std::int64_t estimate(std::int64_t reported_bytes) const;
  bool needs_trial(std::int64_t reported_bytes) const;
  std::chrono::nanoseconds now() const { return std::chrono::nanoseconds(clock_.monotonic_ns()); }

  const std::string folder_;
  const FileSystem& files_;
  Clock& clock_;
  std::mutex mutex_;  // It guards the fields below.
  std::optional<bool> has_blocks_of_root_;
  std::optional<Quota> quota_;
  std::uint64_t known_failures_ = 0;
  std::optional<std::chrono::nanoseconds> tried_at_;
};

// Measures once, and so knows no quota. Returns the highest number if the space is unknown.
std::uint64_t free_bytes_in(const std::string& folder);

}  // namespace etcd::base
