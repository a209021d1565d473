#include "node/maintenance/sum_filler.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "node/disk_space/reserve.h"
#include "node/report_damage.h"

namespace etcd::node {

namespace {

// Each commit rewrites the branches up to the root, so it should cover many pages. The interval is
// longer than FileShrinker's, whose commits wait after each of these.
constexpr std::uint64_t kPagesPerFill = 512;
constexpr std::chrono::milliseconds kFillInterval(250);
constexpr std::chrono::seconds kFillRetry(1);
// Full branches are split, so the db grows a little.
constexpr std::uint64_t kMinFreeBytesNearQuota = 1 << 20;

}  // namespace

SumFiller::SumFiller(Dependencies dependencies)
    : with_(std::move(dependencies)), throttle_(with_.budget) {}

void SumFiller::on_new_db() {
  place_ = {};
  has_begun_ = is_finished_ = false;
}

SumFiller::Duration SumFiller::step(bolt::Db& db) {
  if (is_finished_ || db.unsummed_bytes() == 0) return Duration::max();
  // The first flush after a start writes many of the pages anyway, and all of a new db's.
  if (!std::exchange(has_begun_, true)) due_ = now() + kFillInterval;
  if (now() < due_) return due_;
  if (has_to_wait(db)) return due_ = now() + kFillRetry;
  const Status done = fill(db);
  due_ = std::max(now() + (done ? kFillInterval : kFillRetry), throttle_.due());
  if (done) return due_;
  if (done.error().code == Errc::kCorrupt) {
    report_damage(with_.integrity, Finder::kFill, done.error());
    is_finished_ = true;
  } else if (!only_lacks_space(done, db)) {
    with_.logger.fatal("failed to commit to the database", {base::LogField(done.error())});
  }
  return due_;
}

// The check for a copy is fresh for each commit, so a copy meets at most one (see CopyGuard).
bool SumFiller::has_to_wait(bolt::Db& db) const {
  const std::uint64_t free_bytes = db.size_bytes() - db.in_use_bytes() - db.awaiting_bytes();
  return (with_.is_near_quota(db) && free_bytes < kMinFreeBytesNearQuota) || db.is_open_elsewhere();
}

Status SumFiller::fill(bolt::Db& db) {
  throttle_.begin_slice();
  bolt::SinkPlace place = place_;
  TRY_ASSIGN(bolt::WriteTx tx, db.begin_write());
  TRY_ASSIGN(const std::uint64_t pages, tx.add_sums(kPagesPerFill, place));
  if (pages > 0) TRY(with_.commit(tx));
  throttle_.end_slice(pages * db.page_size());
  place_ = std::move(place);
  is_finished_ = place_.bucket.empty();
  return {};
}

}  // namespace etcd::node
