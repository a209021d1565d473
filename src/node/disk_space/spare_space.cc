#include "node/disk_space/spare_space.h"

#include <algorithm>
#include <utility>

#include "node/disk_space/space_rule.h"

namespace etcd::node {

bool can_spare(base::VolumeSpace volume, const SpaceWish& wish) {
  constexpr std::int64_t kMaxMarginBytes = std::int64_t{1} << 30;
  if (std::cmp_greater(wish.bytes, volume.free_bytes)) return false;
  volume.free_bytes -=
      static_cast<std::int64_t>(wish.bytes) + std::min(volume.size_bytes / 16, kMaxMarginBytes);
  const SpaceUse use{.data = volume, .db_in_use_bytes = static_cast<std::int64_t>(wish.db_bytes)};
  return !judge_space(use, {.is_full = true}).is_full;
}

// A new FileSystem has counted no failures, so the measurement takes no space to test for a quota.
std::optional<bool> can_spare_in(const std::string& folder, const SpaceWish& wish) {
  const auto files = base::posix_file_system();
  const auto space = base::Volume(folder, *files, base::system_clock()).measure();
  if (!space) return std::nullopt;
  return can_spare(*space, wish);
}

}  // namespace etcd::node
