// Purger: removes the WAL segments and .snap files that --max-wals and --max-snapshots do not keep.
// A segment that the log still needs is locked, and stays. If another program has locked one, all
// later ones stay, too, and the log says so.
//
// Owner: the flush thread. To remove a segment takes ten milliseconds or more, and no write may
// wait for that. Segments become old only after a flush, so they cannot pile up while that thread
// is busy.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "node/board.h"
#include "node/maintenance/removed_files.h"

namespace etcd::node {

class Purger {
 public:
  struct Options {
    std::string wal_folder;
    std::string snap_folder;
    std::size_t keep_wals = 5;       // --max-wals, while the disk has room; 0: all
    std::size_t keep_snapshots = 5;  // --max-snapshots; 0: all

    // The folder for make_room().
    std::string spare_log() const { return keep_wals == 0 ? std::string() : wal_folder; }
  };

  // All must outlive the object.
  Purger(base::FileSystem& files, Options options, const Board& board, IoBudget& budget,
         base::Clock& clock, base::Logger& logger);

  // Removes old files in the first step, and then every 30 seconds; segments also after each new
  // raft snapshot. Blocks for the disk, and returns when to step again.
  std::int64_t step();

 private:
  void announce(const char* suffix, const std::string& folder, std::size_t keep);
  void purge_segments(std::int64_t now_ns);
  void report_foreign_lock(std::uint64_t first_needed);
  void report(const Result<std::vector<std::string>>& purged);

  base::FileSystem& files_;
  Options options_;
  const Board& board_;
  base::Clock& clock_;
  base::Logger& logger_;
  LogIndex snapshot_;  // the newest in the log, at the last step
  std::int64_t due_ns_ = 0;
  std::int64_t purged_ns_;  // when segments were last removed
  std::string locked_;      // The last purge has stopped at this segment.
  RemovedFiles removed_;
};

}  // namespace etcd::node
