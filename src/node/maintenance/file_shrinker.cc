#include "node/maintenance/file_shrinker.h"

#include <algorithm>
#include <utility>

#include "node/report_damage.h"

namespace etcd::node {

namespace {

// Each commit takes two syncs, so the shrinker makes few and large ones.
constexpr std::chrono::milliseconds kShrinkInterval(200);
static_assert(std::chrono::nanoseconds(CopyGuard::kMaxAgeNs) < kShrinkInterval,
              "a copy must meet one such commit at most");
// A flush waits for one such commit.
constexpr double kMaxMovedBytes = 4 << 20;
constexpr std::uint64_t kMovedPageBytes = 4096;
// The shrinker checks so often whether the readers of old versions, or a copy, have finished.
constexpr std::chrono::seconds kShrinkRetry(1);

}  // namespace

FileShrinker::FileShrinker(const SpaceKeeper::Options& options, Dependencies dependencies)
    : with_(std::move(dependencies)),
      space_(options),
      copy_guard_(with_.logger),
      moves_(with_.budget),
      truncations_(with_.budget) {}

FileShrinker::Duration FileShrinker::step(bolt::Db& db) {
  const Duration next_commit = commit_if_due(db);
  return std::min(next_commit, truncate_if_due(db));
}

// Near the quota, a torn copy is the lesser evil: the alarm NOSPACE would stop all writes.
bool FileShrinker::may_shrink(bolt::Db& db) {
  return is_near_quota(db) || !copy_guard_.is_copied(db, now().count());
}

// Near the quota, pages move as fast as the shrinker can move them.
double FileShrinker::floor(const bolt::Db& db) const {
  if (!is_near_quota(db)) return 0;
  return kMaxMovedBytes / std::chrono::duration<double>(kShrinkInterval).count();
}

FileShrinker::Duration FileShrinker::commit_if_due(bolt::Db& db) {
  const SpaceKeeper::Look look{.now_ns = now().count(),
                               .size = db.size_bytes(),
                               .in_use = db.in_use_bytes(),
                               .awaiting = db.awaiting_bytes()};
  const std::optional<std::uint64_t> boundary = space_.cut(look);
  if (!boundary && (db.spare_bytes() > 0 || !db.has_end_to_cut())) {
    return look.awaiting > 0 || space_.is_moving() ? now() + kShrinkRetry : Duration::max();
  }
  // Flushes release a free end too, so that needs a commit here only while there are none.
  const Duration due =
      std::max(committed_ + kShrinkInterval, boundary ? moves_.due() : flushed_ + kShrinkInterval);
  if (now() < due) return due;
  if (!may_shrink(db)) return now() + kShrinkRetry;
  const auto commit = [&] { return boundary ? move_pages(db, *boundary) : release_end(db); };
  Status done = commit();
  // Where even a write into free pages takes space, only this commit gives the space back.
  if (only_lacks_space(done, db) && space_.moves_take_space() && with_.reserve != nullptr)
    done = with_.reserve->retry(std::move(done), commit);
  if (!done && !only_lacks_space(done, db)) {
    report_fatal_damage(with_.integrity, Finder::kShrink, done.error());
    with_.logger.fatal("failed to commit to the database", {base::LogField(done.error())});
  }
  committed_ = now();
  return committed_ + kShrinkInterval;
}

// Moves pages from after `boundary` to free places before it.
Status FileShrinker::move_pages(bolt::Db& db, std::uint64_t boundary) {
  moves_.begin_slice(floor(db));
  const double allowed = moves_.rate() * std::chrono::duration<double>(kShrinkInterval).count();
  const auto bytes = static_cast<std::uint64_t>(std::min(allowed, kMaxMovedBytes));
  const std::uint64_t pages = std::min(bytes, space_.movable_bytes()) / kMovedPageBytes;
  TRY_ASSIGN(bolt::WriteTx tx, db.begin_write());
  TRY_ASSIGN(const std::uint64_t found, tx.sink(boundary, pages, place_));
  space_.searched(found, place_.bucket.empty(), now().count());
  TRY(with_.commit(tx));
  moves_.end_slice(pages * kMovedPageBytes);
  return {};
}

Status FileShrinker::release_end(bolt::Db& db) {
  TRY_ASSIGN(bolt::WriteTx tx, db.begin_write());
  bolt::SinkPlace anywhere;
  TRY(tx.sink(db.size_bytes(), 0, anywhere));
  return with_.commit(tx);
}

FileShrinker::Duration FileShrinker::truncate_if_due(bolt::Db& db) {
  if (db.spare_bytes() == 0) return Duration::max();
  if (!may_shrink(db)) return now() + kShrinkRetry;
  if (truncations_.is_due()) {
    const std::uint64_t bytes = std::min(truncations_.begin_slice(), db.spare_bytes());
    db.cut_file(bytes);
    truncations_.end_slice(bytes);
  }
  return truncations_.due();
}

}  // namespace etcd::node
