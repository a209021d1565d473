// SumFiller: gives sums to the pages that another program has written, with commits of its own,
// within the budget. It goes through the db once, and pauses while the file is being copied.
//
// Owner: FlushStage, which steps it between flushes. A commit that fails ends the process, unless
// the file only could not grow. At a damaged page the filler reports the damage and stops.
#pragma once

#include <chrono>
#include <functional>

#include "base/clock.h"
#include "base/log.h"
#include "base/result.h"
#include "bolt/db.h"
#include "node/integrity.h"
#include "node/maintenance/io_budget.h"

namespace etcd::node {

class SumFiller {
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
    // Returns whether the db is close to its quota.
    std::function<bool(const bolt::Db& db)> is_near_quota;
  };

  explicit SumFiller(Dependencies dependencies);

  // Does what is due, and blocks for the disk. Returns when to call it again, or Duration::max().
  Duration step(bolt::Db& db);
  // Another file has replaced the db.
  void on_new_db();

 private:
  Duration now() const { return Duration(with_.clock.monotonic_ns()); }
  bool has_to_wait(bolt::Db& db) const;
  Status fill(bolt::Db& db);

  Dependencies with_;
  Throttle throttle_;
  bolt::SinkPlace place_;
  Duration due_{};
  bool has_begun_ = false;
  bool is_finished_ = false;
};

}  // namespace etcd::node
