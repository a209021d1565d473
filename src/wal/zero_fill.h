// ZeroFill: decides when the WAL writes zeros ahead of its last record.
//
// Blocks that fallocate has reserved are marked as unwritten. A sync that reaches such a block must
// also commit the file system's journal, which takes three or four writes to the device instead of
// one. With zeros ahead of the records, only the sync that carries the zeros does that. The blocks
// read as zeros before and after, so a crash may keep or lose any part of them.
//
// Owner: Wal. Pure. Invariant: no range begins before the end of the records.
#pragma once

#include <cstdint>
#include <optional>

namespace etcd::wal {

class ZeroFill {
 public:
  struct Range {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
  };

  // Each range has `bytes`; 0 turns the filling off.
  explicit ZeroFill(std::uint64_t bytes) : bytes_(bytes) {}

  // Call it before each sync, with the end of the records. Returns what to fill with that sync.
  std::optional<Range> before_sync(std::uint64_t end) {
    const std::uint64_t batch = synced_ ? end - *synced_ : 0;
    synced_ = end;
    mean_batch_ = (mean_batch_ * (kBatchesInMean - 1) + batch) / kBatchesInMean;
    if (end < filled_ || mean_batch_ * kMinSyncsInRange >= bytes_) return std::nullopt;
    filled_ = end + bytes_;
    return Range{.begin = end, .end = filled_};
  }
  // The log continues in a new segment.
  void restart() {
    synced_.reset();
    filled_ = 0;
  }

 private:
  // Zeros double the bytes that the device gets. That pays only if they speed up many syncs.
  static constexpr std::uint64_t kMinSyncsInRange = 16;
  static constexpr std::uint64_t kBatchesInMean = 8;

  std::uint64_t bytes_;
  std::optional<std::uint64_t> synced_;
  std::uint64_t filled_ = 0;
  std::uint64_t mean_batch_ = 0;
};

}  // namespace etcd::wal
