// How a member judges the free space of its volumes. Pure.
//
// The levels, from the first that a filling volume reaches to the last:
//   tight      The volume cannot afford whole segments and old ones.
//   low        Less than a quarter of the db is left before it is full.
//   full       The remainder is for deletions and compactions.
//   exhausted  Most of that is spent, too.
// Each limit follows the size of the volume or of the db, so that small volumes stay usable.
#pragma once

#include <cstdint>
#include <optional>

#include "base/volume.h"

namespace etcd::node {

using base::VolumeSpace;

struct SpaceUse {
  VolumeSpace data;                     // Its free bytes include the reserve file.
  std::optional<VolumeSpace> wal = {};  // It is set if the WAL has a volume of its own.
  std::int64_t db_in_use_bytes = 0;
  std::optional<std::int64_t> db_free_bytes = 0;  // They are unknown for a while after a start.
  std::int64_t unflushed_bytes = 0;               // The db has yet to take them.
  bool waits = false;                             // A write has found no space.
  bool copies_on_write = false;                   // A write into a free page needs new space.
};

struct SpaceLevel {
  bool is_tight = false;
  bool is_wal_tight = false;
  bool is_low = false;
  bool is_full = false;
  bool is_exhausted = false;
  std::int64_t usable_bytes = 0;         // A flush can write so much.
  std::int64_t max_in_flight_bytes = 0;  // So many may be on their way to the db without a risk.
  std::optional<std::int64_t> movable_bytes = {};  // It is set if moving pages takes space.
};

// Returns the size of the reserve file. The other limits are multiples of it.
std::int64_t reserve_bytes_of(const VolumeSpace& volume);

// A volume leaves the levels tight and full only with clearly more space, so `before` counts.
SpaceLevel judge_space(const SpaceUse& use, const SpaceLevel& before);

}  // namespace etcd::node
