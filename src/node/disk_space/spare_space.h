// Whether optional work may take space on a member's volume: the check of an archive, or a standing
// copy.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/volume.h"

namespace etcd::node {

struct SpaceWish {
  std::uint64_t bytes = 0;
  std::uint64_t db_bytes = 0;  // The size of the member's database.
};

// True if the wish leaves the free space at which a disk alarm ends, and a margin for the member's
// growth: a sixteenth of the volume, up to 1 GiB.
bool can_spare(base::VolumeSpace volume, const SpaceWish& wish);
// The same for the volume of `folder`. Blocks for the disk. Returns nothing if its size is unknown.
std::optional<bool> can_spare_in(const std::string& folder, const SpaceWish& wish);

}  // namespace etcd::node
