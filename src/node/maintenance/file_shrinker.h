// FileShrinker: gives the free space of the db back to the disk. It moves pages to the beginning of
// the file with commits of its own, and truncates the free end in slices, both within the budget.
// SpaceKeeper decides which pages move.
//
// Owner: FlushStage, which steps it between flushes. A commit that fails ends the process, unless
// it only lacks space.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>

#include "base/clock.h"
#include "base/log.h"
#include "base/result.h"
#include "bolt/db.h"
#include "node/disk_space/reserve.h"
#include "node/integrity.h"
#include "node/maintenance/copy_guard.h"
#include "node/maintenance/io_budget.h"
#include "node/maintenance/space_keeper.h"

namespace etcd::node {

class FileShrinker {
 public:
  using Duration = std::chrono::nanoseconds;
  // All must outlive the object.
  struct Dependencies {
    IoBudget& budget;
    base::Clock& clock;
    base::Logger& logger;
    Integrity& integrity;
    // Commits a transaction that changes no state, and publishes the new version of the db.
    std::function<Status(bolt::WriteTx& tx)> commit;
    Reserve* reserve = nullptr;
  };

  FileShrinker(const SpaceKeeper::Options& options, Dependencies dependencies);

  // Does what is due, and blocks for the disk. Returns when to call it again, or Duration::max().
  Duration step(bolt::Db& db);
  // A flush was committed.
  void on_flush() { flushed_ = now(); }
  // Another job has committed without a change of state. A copy must not meet a second such commit.
  void on_other_commit() { committed_ = now(); }
  // Another file has replaced the db.
  void on_new_db() { place_ = {}; }
  void set_disk(const SpaceKeeper::Disk& disk) { space_.set_disk(disk); }
  bool is_near_quota(const bolt::Db& db) const { return space_.is_nearly_full(db.size_bytes()); }

 private:
  Duration now() const { return Duration(with_.clock.monotonic_ns()); }
  bool may_shrink(bolt::Db& db);
  double floor(const bolt::Db& db) const;
  Duration commit_if_due(bolt::Db& db);
  Status move_pages(bolt::Db& db, std::uint64_t boundary);
  Status release_end(bolt::Db& db);
  Duration truncate_if_due(bolt::Db& db);

  Dependencies with_;
  SpaceKeeper space_;
  CopyGuard copy_guard_;
  bolt::SinkPlace place_;  // The search for pages to move continues here.
  Throttle moves_;
  Throttle truncations_;
  Duration flushed_{};
  Duration committed_{};
};

}  // namespace etcd::node
