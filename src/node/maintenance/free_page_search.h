// FreePageSearch: finds the free pages of a db that was just opened, in slices between flushes.
//
// The search only reads, mostly from the page cache, so it draws nothing from the IoBudget. After
// each slice it pauses as long as the slice took.
//
// Owner: FlushStage. It checks each page against its sum, and a damaged db ends the process.
#pragma once

#include <chrono>

#include "base/clock.h"
#include "base/log.h"
#include "bolt/db.h"
#include "node/integrity.h"

namespace etcd::node {

class FreePageSearch {
 public:
  FreePageSearch(base::Clock& clock, base::Logger& logger, Integrity& integrity)
      : clock_(clock), logger_(logger), integrity_(integrity) {}

  // Call it before the first transaction of `db`, which would otherwise wait for the whole search.
  void begin(bolt::Db& db);
  bool is_finished() const { return is_finished_; }
  // Searches a slice, whether or not it is due, and blocks for the disk.
  void step(bolt::Db& db);
  // Returns when the pause after the last slice ends.
  std::chrono::nanoseconds due() const { return due_; }

 private:
  base::Clock& clock_;
  base::Logger& logger_;
  Integrity& integrity_;
  bool is_finished_ = false;
  std::chrono::nanoseconds due_{};
};

}  // namespace etcd::node
