// Defragmenter: copies the db without its free pages, in slices within the budget, and then gives
// the copy the db's name. If it fails, the old file stays in place and the copy is removed.
//
// Owner: FlushStage, which does not write to the db meanwhile.
#pragma once

#include <chrono>
#include <memory>
#include <optional>

#include "base/clock.h"
#include "base/result.h"
#include "bolt/compacted_copy.h"
#include "bolt/db.h"
#include "node/integrity.h"
#include "node/maintenance/copy_deadline.h"
#include "node/maintenance/db_exchange.h"
#include "node/maintenance/io_budget.h"

namespace etcd::node {

class Defragmenter {
 public:
  // All must outlive the object.
  struct Dependencies {
    DbPlace place;
    const bolt::Db& db;
    IoBudget& budget;
    base::Clock& clock;
    Integrity& integrity;
  };
  // It holds the new db, whose name is not durable yet.
  using Outcome = Result<std::unique_ptr<bolt::Db>>;

  // The caller waits until `deadline`. For `pressure`, see CopyDeadline::Progress.
  Defragmenter(const Dependencies& dependencies, std::optional<std::chrono::nanoseconds> deadline,
               double pressure);

  // Copies a slice if one is due, and blocks for the disk. Returns nothing until the end.
  std::optional<Outcome> step(double pressure);
  // Returns when step() has work again.
  std::chrono::nanoseconds due() const { return throttle_.due(); }
  // Ends the copy with the error `reason`.
  Outcome cancel(const Error& reason) { return finish(fail(reason)); }

 private:
  CopyDeadline::Progress progress(double pressure) const;
  Result<bool> copy_slice(double pressure);
  Outcome finish(const Status& copied);

  Dependencies with_;
  Throttle throttle_;
  std::unique_ptr<bolt::CompactedCopy> copy_;
  CopyDeadline deadline_;
};

}  // namespace etcd::node
