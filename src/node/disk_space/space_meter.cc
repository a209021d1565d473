#include "node/disk_space/space_meter.h"

#include <algorithm>
#include <utility>

#include "wal/segment.h"

namespace etcd::node {

namespace {

constexpr std::chrono::milliseconds kMeasureInterval(200);
constexpr std::chrono::seconds kNothingInterval(1);

}  // namespace

SpaceMeter::SpaceMeter(Options options, bool was_full, Dependencies dependencies)
    : options_(std::move(options)), with_(std::move(dependencies)), level_{.is_full = was_full} {}

SpaceMeter::Duration SpaceMeter::step(Duration now, bool wal_waits) {
  if (!options_.data) return Duration::max();
  note_writes();
  const bool has_spare_segments = level_.is_wal_tight && with_.wal.first_sequence() > purged_below_;
  if (now < due_ && with_.wal.bytes_written() < due_bytes_ && !has_spare_segments) return due_;
  const bool is_first = std::exchange(due_, now + kMeasureInterval) == Duration::zero();
  if (!is_first) level_.is_full = with_.board.disk.is_full.load();  // DiskAlarm may reset it.
  due_bytes_ = UINT64_MAX;
  std::optional<SpaceUse> use = measure(wal_waits);
  if (!use) return due_;
  // An alarm that a start has replayed must not end with less space than it would have before.
  level_.is_full = level_.is_full || with_.board.disk.has_alarm.load();
  // The WAL gives up what it can before the volume is judged.
  const SpaceLevel first = judge_space(*use, level_);
  const bool is_wal_tight = first.is_wal_tight;
  level_.is_tight = first.is_tight;
  if (is_wal_tight != level_.is_wal_tight) fit_wal(*use, is_wal_tight);
  level_.is_wal_tight = is_wal_tight;
  if (is_wal_tight) {
    recycle_segments(now);
    use = measure(wal_waits).value_or(*use);
  }
  SpaceLevel level = judge_space(*use, level_);
  level.is_wal_tight = is_wal_tight;
  fill_reserve(*use);
  publish(*use, level);
  due_bytes_ =
      with_.wal.bytes_written() + static_cast<std::uint64_t>(level.max_in_flight_bytes / 4);
  return due_;
}

// Entries that are in the WAL, but not applied yet, will need space in the db.
void SpaceMeter::note_writes() {
  const std::uint64_t written = with_.wal.bytes_written();
  const LogIndex last = with_.wal.last_index();
  while (!unapplied_.empty() && unapplied_.back().last_index >= last) unapplied_.pop_back();
  unapplied_.push_back({.last_index = last, .bytes = written});
  const LogIndex applied(with_.board.applied.load());
  for (; !unapplied_.empty() && unapplied_.front().last_index <= applied; unapplied_.pop_front())
    applied_bytes_ = unapplied_.front().bytes;
}

std::optional<SpaceUse> SpaceMeter::measure(bool wal_waits) const {
  const DiskState& disk = with_.board.disk;
  const std::optional<VolumeSpace> data = options_.data();
  if (!data) return std::nullopt;
  const std::int64_t pages = disk.db_free_bytes.load();
  const auto unapplied = static_cast<std::int64_t>(with_.wal.bytes_written() - applied_bytes_);
  return SpaceUse{
      .data = *data,
      .wal = options_.wal ? options_.wal() : std::nullopt,
      .db_in_use_bytes = disk.db_in_use_bytes.load(),
      .db_free_bytes = pages == DiskState::kUnknown ? std::nullopt : std::optional(pages),
      .unflushed_bytes = unapplied + with_.board.tail_bytes.load(),
      .waits = wal_waits || disk.flush_waits.load(),
      .copies_on_write = options_.data_copies_on_write};
}

// A copy of the data directory may have a reserve without blocks, so each run allocates it anew.
void SpaceMeter::fill_reserve(const SpaceUse& use) {
  const std::int64_t bytes = reserve_bytes_of(use.data);
  if (use.waits || use.data.free_bytes < 2 * bytes) return;
  if (!std::exchange(has_own_reserve_, true)) with_.reserve.release_all();
  with_.reserve.grow_to(bytes);
}

// Two small segments take as much as the reserve.
void SpaceMeter::fit_wal(const SpaceUse& use, bool is_tight) {
  const VolumeSpace volume = use.wal.value_or(use.data);
  with_.logger.info(is_tight ? "keeping the WAL short, since the disk has little free space"
                             : "keeping the WAL at its usual length again",
                    {{"free-bytes", volume.free_bytes}});
  const auto bytes = static_cast<std::uint64_t>(reserve_bytes_of(volume) / 2);
  const Status limited = with_.wal.limit_segments(is_tight ? bytes : UINT64_MAX);
  if (!limited) with_.logger.fatal("failed to sync the WAL", {base::LogField(limited.error())});
  if (is_tight) options_.on_wal_shortened();
}

// Only a raft snapshot after the first entry of the newest segment releases all older ones. A purge
// stops at the first segment that a start needs, and the Purger reports what else stops it.
void SpaceMeter::recycle_segments(Duration now) {
  const wal::Wal& wal = with_.wal;
  const bool has_released = wal.first_sequence() > purged_below_;
  purged_below_ = wal.first_sequence();
  if (with_.spare_log.empty()) return;
  if (has_released || level_.is_full) {
    const auto removed = wal::purge_segments(with_.files, with_.spare_log, 1);
    if (removed && !removed->empty()) options_.on_wal_shortened();
  }
  const wal::SegmentName newest = wal.newest_segment();
  if (newest.sequence == wal.first_sequence()) return;
  const LogIndex wanted = newest.first_index.next();
  with_.inboxes.apply.push(WantSnapshot{std::min(wanted, wal.last_index())});
  const bool needs_entries = wal.last_index() < wanted && level_.is_full;
  if (!needs_entries || now < next_proposal_ || with_.board.disk.declines_entries()) return;
  next_proposal_ = now + kNothingInterval;
  with_.propose_nothing();
}

void SpaceMeter::publish(const SpaceUse& use, const SpaceLevel& level) {
  DiskState& disk = with_.board.disk;
  if (level.is_full != disk.is_full.load()) {
    base::Logger::Fields fields = {{"free-bytes", use.data.free_bytes},
                                   {"in-use-bytes", use.db_in_use_bytes}};
    if (use.wal) fields.emplace_back("wal-free-bytes", use.wal->free_bytes);
    level.is_full ? with_.logger.warn("the disk is full", fields)
                  : with_.logger.info("the disk has free space again", fields);
  }
  level_ = level;
  disk.is_tight.store(level.is_tight);
  disk.is_low.store(level.is_low);
  disk.is_full.store(level.is_full);
  disk.is_exhausted.store(level.is_exhausted);
  disk.usable_bytes.store(level.usable_bytes);
  disk.max_in_flight_bytes.store(level.max_in_flight_bytes);
  disk.movable_bytes.store(level.movable_bytes.value_or(DiskState::kUnlimited));
}

}  // namespace etcd::node
