// IdleMarker: while a cluster changes nothing, it stores an empty object whose name says so.
// Without it, a reader cannot tell an idle cluster from a storage that was down.
//
// A member may only believe that it is current, so each mark follows a read barrier. Only the last
// mark is kept: the next log file has the times of its changes.
//
// Owner: the LogWriter.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "archive/catalog.h"
#include "archive/question.h"
#include "archive/store.h"
#include "base/clock.h"

namespace etcd::archive {

inline constexpr std::chrono::milliseconds kIdleInterval = std::chrono::seconds(10);
// With the default settings, a running cluster stores something within this time.
inline constexpr std::chrono::milliseconds kMaxSilence = kIdleInterval + std::chrono::seconds(5);

class IdleMarker {
 public:
  struct Dependencies {
    Question<Status>::Ask read_barrier;
    std::function<LogIndex()> applied;
    std::function<void()> wake;
  };

  // It stores no more often than the log does, every `log_interval_ns`.
  IdleMarker(Store& store, std::int64_t log_interval_ns, Dependencies dependencies,
             base::Clock& clock);

  // Call it regularly while the archive has all changes up to `stored`, and no others wait. `chain`
  // is the one that is written.
  void step(const Chain& chain, LogIndex stored);

 private:
  void store_mark(const Chain& chain, const IdleMark& mark);

  Store& store_;
  base::Clock& clock_;
  const std::function<LogIndex()> applied_;
  Question<Status> barrier_;
  const std::int64_t min_interval_ns_;
  std::int64_t interval_ns_ = min_interval_ns_;
  IdleMark next_;  // Its time is from before the barrier.
  std::int64_t due_ns_ = 0;
  std::string last_name_;
};

}  // namespace etcd::archive
