// Scrub: reads the db and the WAL from the disk once in each interval, to find damage before a
// request or a start does. The first pass begins a second after the start.
//
// It reports a damaged page to Integrity, and continues. It repairs the newest meta page and the
// WAL (wal_renewal.h) itself, since the member has their contents in memory.
//
// Owner: LocalNode, on the flush thread, between the db's transactions.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "base/clock.h"
#include "base/log.h"
#include "base/rng.h"
#include "bolt/db.h"
#include "bolt/page_scrub.h"
#include "node/maintenance/io_budget.h"
#include "node/maintenance/wal_renewal.h"
#include "node/metrics.h"
#include "wal/log_scrub.h"

namespace etcd::node {

class Scrub {
 public:
  using Duration = std::chrono::nanoseconds;
  struct Options {
    Duration interval = {};  // It counts from the beginning of a pass. With 0 there is no scrub.
    double max_bytes_per_s = 8e6;
  };
  // All must outlive the object.
  struct Dependencies {
    WalRenewal::Dependencies member;
    IoBudget& budget;
    base::Clock& clock;
    base::Logger& logger;
    ScrubMetrics metrics;
  };

  // `rng` chooses where each pass begins.
  Scrub(const Options& options, Dependencies dependencies, base::Rng rng);

  // Does what is due, and blocks for the disk. Returns when to call it again, or Duration::max().
  Duration step(bolt::Db& db);

 private:
  struct Pass {
    Duration begun;
    bolt::PageScrub pages;
    std::optional<wal::LogScrub> log = {};  // It is set when the pages are done.
    std::uint64_t last_segment = 0;
    std::uint64_t bytes = 0;
    std::uint64_t faults = 0;
  };

  Duration now() const { return Duration(with_.clock.monotonic_ns()); }
  void scrub_slice(bolt::Db& db);
  void restore_meta(bolt::Db& db);
  std::uint64_t scrub_pages(bolt::Db& db, std::uint64_t bytes);
  // Returns nothing if the pass has come to its end.
  std::optional<std::uint64_t> scrub_log(std::uint64_t bytes);
  void finish_pass();
  void renew_wal();

  Options options_;
  Dependencies with_;
  base::Rng rng_;
  Throttle throttle_;
  Duration due_;
  std::optional<Pass> pass_;
  std::optional<WalRenewal> renewal_;
  Duration renewal_due_{};
};

}  // namespace etcd::node
