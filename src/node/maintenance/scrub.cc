#include "node/maintenance/scrub.h"

#include <algorithm>
#include <utility>

#include "base/go_text.h"
#include "node/report_damage.h"

namespace etcd::node {

namespace {

constexpr std::chrono::seconds kFirstScrubAfter(1);
// A flush waits for one slice.
constexpr std::chrono::milliseconds kMaxScrubSlice(5);
constexpr std::uint64_t kMaxScrubSliceBytes = 256 << 10;
constexpr std::uint64_t kMaxReportsPerScrub = 10;
constexpr std::chrono::milliseconds kRenewalStep(250);
constexpr std::chrono::seconds kRenewalRetry(10);

}  // namespace

Scrub::Scrub(const Options& options, Dependencies dependencies, base::Rng rng)
    : options_(options),
      with_(std::move(dependencies)),
      rng_(rng),
      throttle_(with_.budget),
      due_(options.interval > Duration::zero() ? now() + kFirstScrubAfter : Duration::max()) {
  with_.metrics.interval_s.set(std::chrono::duration<double>(options.interval).count());
}

Scrub::Duration Scrub::step(bolt::Db& db) {
  if (due_ == Duration::max()) return due_;
  if (now() >= due_) scrub_slice(db);
  if (renewal_ && now() >= renewal_due_) renew_wal();
  return renewal_ ? std::min(due_, renewal_due_) : due_;
}

// On a slow disk the scrub leaves at least half of the time to flushes.
void Scrub::scrub_slice(bolt::Db& db) {
  const Duration begun = now();
  if (!pass_) {
    restore_meta(db);
    pass_.emplace(Pass{.begun = begun, .pages = bolt::PageScrub(db.begin_read(), rng_)});
  }
  const std::uint64_t wanted = std::min(throttle_.begin_slice(), kMaxScrubSliceBytes);
  const std::optional<std::uint64_t> bytes =
      pass_->pages.is_finished() ? scrub_log(wanted) : scrub_pages(db, wanted);
  throttle_.end_slice(bytes.value_or(0));
  pass_->bytes += bytes.value_or(0);
  const std::chrono::duration<double> at_max_rate(static_cast<double>(bytes.value_or(0)) /
                                                  options_.max_bytes_per_s);
  due_ = std::max({throttle_.due(), begun + std::chrono::duration_cast<Duration>(at_max_rate),
                   begun + 2 * (now() - begun)});
  if (!bytes) finish_pass();
}

void Scrub::restore_meta(bolt::Db& db) {
  const Result<bool> was_lost = db.restore_meta();
  if (!was_lost) {
    with_.logger.fatal("failed to commit to the database", {base::LogField(was_lost.error())});
  }
  if (!*was_lost) return;
  with_.logger.warn("rewrote a damaged meta page of the database");
  with_.metrics.meta_repairs.add();
}

std::uint64_t Scrub::scrub_pages(bolt::Db& db, std::uint64_t bytes) {
  const Duration end = now() + kMaxScrubSlice;
  const bolt::PageScrub::Slice slice =
      pass_->pages.step(db, [&](std::uint64_t read) { return read >= bytes || now() >= end; });
  for (const Error& error : slice.damage) {
    if (++pass_->faults > kMaxReportsPerScrub) continue;
    report_damage(with_.member.board.integrity, Finder::kScrub, error);
  }
  return slice.bytes;
}

std::optional<std::uint64_t> Scrub::scrub_log(std::uint64_t bytes) {
  if (renewal_) return std::nullopt;
  if (!pass_->log) {
    const LogIndex snapshot(with_.member.board.saved_snapshot.load());
    const wal::Position end = with_.member.wal_end();
    pass_->log.emplace(with_.member.files, with_.member.wal_folder, snapshot, end);
    pass_->last_segment = end.sequence;
  }
  if (pass_->log->is_finished()) return std::nullopt;
  const Result<std::uint64_t> checked = pass_->log->step(bytes);
  if (checked) return *checked;
  if (checked.error().code == Errc::kCorrupt) {
    ++pass_->faults;
    with_.logger.warn("WAL is damaged; continuing in a new segment",
                      {base::LogField(checked.error())});
    renewal_.emplace(with_.member, pass_->last_segment);
  } else {
    with_.logger.warn("failed to scrub the WAL", {base::LogField(checked.error())});
  }
  return std::nullopt;
}

void Scrub::finish_pass() {
  with_.logger.info("finished scrubbing", {{"bytes", pass_->bytes},
                                           {"faults", pass_->faults},
                                           {"took", base::format_duration(now() - pass_->begun)}});
  with_.metrics.finished.set(static_cast<double>(with_.clock.wall_ns()) / 1e9);
  due_ = std::max(due_, pass_->begun + std::min(options_.interval, Duration::max() / 2));
  pass_.reset();
}

void Scrub::renew_wal() {
  const Result<bool> is_done = renewal_->step();
  renewal_due_ = now() + (is_done ? kRenewalStep : kRenewalRetry);
  if (!is_done) {
    return with_.logger.warn("failed to remove damaged WAL segments",
                             {base::LogField(is_done.error())});
  }
  if (!*is_done) return;
  renewal_.reset();
  with_.logger.info("removed damaged WAL segments");
  with_.metrics.wal_repairs.add();
}

}  // namespace etcd::node
