#include "node/maintenance/purger.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "wal/segment.h"
#include "wal/snap_file.h"

namespace etcd::node {

namespace {

constexpr std::int64_t kIntervalNs = 30'000'000'000;  // etcd's

}  // namespace

Purger::Purger(base::FileSystem& files, Options options, const Board& board, IoBudget& budget,
               base::Clock& clock, base::Logger& logger)
    : files_(files),
      options_(std::move(options)),
      board_(board),
      clock_(clock),
      logger_(logger),
      purged_ns_(clock.monotonic_ns()),
      removed_(budget, clock) {
  announce("snap.db", options_.snap_folder, options_.keep_snapshots);
  announce("snap", options_.snap_folder, options_.keep_snapshots);
  announce("wal", options_.wal_folder, options_.keep_wals);
}

void Purger::announce(const char* suffix, const std::string& folder, std::size_t keep) {
  if (keep == 0) return;
  logger_.info("started to purge file",
               {{"dir", folder}, {"suffix", suffix}, {"max", keep}, {"interval", "30s"}});
}

// The first step removes files of an earlier run of the process, which may have had higher limits.
std::int64_t Purger::step() {
  const std::int64_t now_ns = clock_.monotonic_ns();
  const bool is_due = now_ns >= due_ns_;
  const LogIndex before = std::exchange(snapshot_, LogIndex(board_.saved_snapshot.load()));
  if (is_due) due_ns_ = now_ns + kIntervalNs;
  if (options_.keep_wals != 0 && (is_due || snapshot_ != before)) purge_segments(now_ns);
  if (options_.keep_snapshots != 0 && is_due) {
    report(wal::purge_snap_files(files_, options_.snap_folder, options_.keep_snapshots, snapshot_));
  }
  if (board_.disk.is_tight.load()) removed_.free_all();
  return std::min(due_ns_, removed_.step());
}

// The log has grown by about as much since the last purge as is removed now. The space comes back
// in half of that time: faster than a steady load takes it again.
void Purger::purge_segments(std::int64_t now_ns) {
  const std::int64_t within_ns = (now_ns - purged_ns_) / 2;
  const auto take = [&](std::unique_ptr<base::File> file) {
    purged_ns_ = now_ns;
    removed_.add(std::move(file), within_ns);
  };
  const std::uint64_t first_needed = board_.disk.first_needed_segment.load();
  const auto purged = wal::purge_segments(files_, options_.wal_folder, options_.keep_wals, take);
  report(purged);
  if (purged) report_foreign_lock(first_needed);
}

// The WAL had released all segments below `first_needed` before the purge. But the disk thread
// locks such a segment for a moment if it removes it, so only a second look counts.
void Purger::report_foreign_lock(std::uint64_t first_needed) {
  const auto names = wal::list_segments(files_, options_.wal_folder);
  if (!names || names->size() <= options_.keep_wals || names->front().sequence >= first_needed)
    return;
  const std::string path = base::join_path(options_.wal_folder, names->front().text());
  if (std::exchange(locked_, path) != path) return;
  logger_.warn("failed to lock file",
               {{"path", path}, {"error", "another program has locked it, so old segments stay"}});
}

void Purger::report(const Result<std::vector<std::string>>& purged) {
  if (!purged) return logger_.warn("failed to purge old files", {base::LogField(purged.error())});
  for (const std::string& path : *purged) logger_.info("purged", {{"path", path}});
}

}  // namespace etcd::node
