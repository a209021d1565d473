#include "node/maintenance/space_keeper.h"

#include <algorithm>
#include <utility>

namespace etcd::node {

namespace {

constexpr std::int64_t kRestNs = 10'000'000'000;
constexpr std::uint64_t kLeastStretch = 256 << 20;
constexpr std::uint64_t kMinMovableBytes = 64 << 10;

}  // namespace

std::optional<std::uint64_t> SpaceKeeper::cut(const Look& look) {
  if (!options_.moves_pages) return std::nullopt;
  const std::uint64_t limit = disk_.is_low ? look.size : options_.quota_bytes;
  const std::uint64_t least = is_nearly_full(look.size) ? limit / 50 : options_.spare_bytes;
  const std::uint64_t spare = std::min(least, options_.spare_bytes);
  if (!is_moving_ && look.size > look.in_use + look.in_use / 5 + spare) {
    is_moving_ = true;
    stretch_ = std::max(look.size / 8, kLeastStretch);
    advance_front(look.size);
  }
  if (look.size <= look.in_use + look.in_use / 10) is_moving_ = false;
  const bool is_paused = look.now_ns < rests_until_ns_ || look.awaiting > options_.spare_bytes;
  if (!is_moving_ || is_paused || disk_.movable_bytes < kMinMovableBytes) return std::nullopt;
  // Some free pages stay before the cut, for what is written meanwhile. After a search in vain half
  // of them do: a large record needs a place with many free pages in a row.
  const bool was_in_vain = rests_until_ns_ != 0;
  const std::uint64_t goal =
      look.in_use + (was_in_vain ? (look.size - look.in_use) / 2 : look.in_use / 20);
  is_last_stretch_ = front_ <= goal;
  return std::max(front_, goal);
}

void SpaceKeeper::searched(std::uint64_t found, bool to_the_end, std::int64_t now_ns) {
  found_ += found;
  if (!to_the_end) return;
  const bool is_in_vain = std::exchange(found_, 0) == 0 && is_last_stretch_;
  rests_until_ns_ = is_in_vain ? now_ns + kRestNs : 0;
  advance_front(front_);
}

void SpaceKeeper::advance_front(std::uint64_t from) {
  front_ = from - std::min({from, stretch_, disk_.movable_bytes});
}

}  // namespace etcd::node
