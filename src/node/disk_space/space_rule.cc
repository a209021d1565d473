#include "node/disk_space/space_rule.h"

#include <algorithm>

namespace etcd::node {

namespace {

constexpr std::int64_t kMaxReserveBytes = std::int64_t{16} << 20;
// A WAL of the usual kind takes space in such steps, and needs time to give some back.
constexpr std::int64_t kTwoSegmentsBytes = 128'000'000;

// `margin` is the free space above the level full.
bool is_tight(std::int64_t margin, bool was_tight) {
  return margin < (was_tight ? 2 : 1) * kTwoSegmentsBytes;
}

}  // namespace

std::int64_t reserve_bytes_of(const VolumeSpace& volume) {
  return std::min(kMaxReserveBytes, volume.size_bytes / 16);
}

SpaceLevel judge_space(const SpaceUse& use, const SpaceLevel& before) {
  const std::int64_t reserve = reserve_bytes_of(use.data);
  const std::int64_t free = use.data.free_bytes;
  // Deletions write a record for each key, so a larger db needs more space for them.
  const std::int64_t kept = 2 * reserve + use.db_in_use_bytes / 20;
  // Free pages count half, since large records may be unable to use them, and the WAL cannot. While
  // they are unknown, the volume stays as full as it was.
  const std::optional<std::int64_t> reusable = use.copies_on_write ? 0 : use.db_free_bytes;
  const std::int64_t pages = reusable.value_or(before.is_full ? 0 : 2 * kept) / 2;
  // Half of the kept space must be on the volume itself.
  const std::int64_t margin = std::min(free - kept / 2, free + pages - kept);
  const std::int64_t left = free - use.unflushed_bytes;

  SpaceLevel level;
  level.is_tight = is_tight(free - kept, before.is_tight);
  level.is_wal_tight = level.is_tight;
  level.is_full = before.is_full ? left < kept / 2 + reserve || left + pages < kept + 2 * reserve
                                 : margin < use.unflushed_bytes;
  level.is_exhausted = use.waits || left < (kept - reserve) / 2;
  level.usable_bytes = std::max<std::int64_t>(left + reusable.value_or(0) / 2, 0);
  // Moved pages give their space back only when the file is truncated, and not even then if the
  // file system has a snapshot. So the shrinker gets a part of what is left, and never the last.
  if (use.copies_on_write) level.movable_bytes = std::max<std::int64_t>(left - reserve / 4, 0) / 4;
  // Each byte goes to the WAL and to the db, whose pages may be half empty.
  level.max_in_flight_bytes = std::max(margin, reserve) / 4;
  if (use.wal) {
    const std::int64_t wal_reserve = reserve_bytes_of(*use.wal);
    const std::int64_t wal_margin = use.wal->free_bytes - wal_reserve;
    level.is_wal_tight = is_tight(wal_margin, before.is_wal_tight);
    level.is_full = level.is_full || wal_margin < (before.is_full ? 2 * wal_reserve : 0);
    level.max_in_flight_bytes =
        std::min(level.max_in_flight_bytes, std::max(wal_margin, wal_reserve) / 4);
  }
  level.is_full = level.is_full || level.is_exhausted;
  level.is_low = level.is_full || margin < use.db_in_use_bytes / 4;
  return level;
}

}  // namespace etcd::node
