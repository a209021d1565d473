#include "bolt/snapshot_reader.h"

#include <utility>

#include "base/check.h"
#include "base/plant.h"
#include "bolt/cache_hints.h"
#include "bolt/version.h"

namespace etcd::bolt {

SnapshotReader::SnapshotReader(ReadTx tx)
    : tx_(std::move(tx)),
      reading_(tx_.version().pages()),
      check_(tx_.version().pages(), tx_.version().meta()) {
  Meta meta = tx_.version().meta();
  metas_ = meta_page(PageId(0), meta);
  if (meta.txid > 0) --meta.txid;
  metas_ += meta_page(PageId(1), meta);
}

std::uint64_t SnapshotReader::total_bytes() const {
  return tx_.size_bytes();
}

Result<std::string_view> SnapshotReader::next(std::size_t max_bytes) {
  CHECK(max_bytes > 0);
  const Pages& pages = tx_.version().pages();
  const std::string_view file = pages.raw(PageId(0), pages.high_water().value);
  leave_behind(file);
  const bool is_in_metas = position_ < metas_.size();
  std::string_view rest = (is_in_metas ? std::string_view(metas_) : file).substr(position_);
  if (!is_in_metas) reading_.reach(rest.data());
  rest = rest.substr(0, max_bytes);
  if (checked_ && !PLANTED(sends_a_snapshot_unchecked)) {
    checked_ = check_.check_until(position_ + rest.size());
  }
  TRY(checked_);
  position_ += rest.size();
  return rest;
}

// Otherwise the whole db would count as used just now, and push other pages out of the cache.
void SnapshotReader::leave_behind(std::string_view file) {
  constexpr std::uint64_t kAtOnce = 2 << 20;
  for (; left_ + kAtOnce <= position_; left_ += kAtOnce) {
    give_hint(CacheHint::kNotUsed, file.substr(left_, kAtOnce));
  }
}

}  // namespace etcd::bolt
