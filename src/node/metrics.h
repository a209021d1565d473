// Metrics: what a node measures, as handles under etcd's names, help texts and buckets. Each stage
// has its own part and writes it on its own thread. A default handle drops its values.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

#include "apply/operation_counts.h"
#include "base/metrics.h"
#include "bolt/commit_timer.h"
#include "lease/lessor.h"

namespace etcd::node {

inline double seconds_between(std::int64_t from_ns, std::int64_t to_ns) {
  return static_cast<double>(to_ns - from_ns) / 1e9;
}

// DiskStage.
struct DiskMetrics {
  base::Histogram wal_fsync_s;
  base::Histogram wal_write_s;
  // Saving a .snap file: encoding it, writing it, and both together.
  base::Histogram snap_encode_s;
  base::Histogram snap_write_s;
  base::Histogram snap_total_s;
};

// Scrub.
struct ScrubMetrics {
  base::Gauge interval_s;
  base::Gauge finished;  // It counts seconds of the Unix epoch.
  base::Counter meta_repairs;
  base::Counter wal_repairs;
};

// FlushStage.
struct DbMetrics {
  void committed(double seconds, const bolt::CommitTimer& parts) const;

  base::Histogram commit_s;  // without the changes that the transaction makes before its commit
  base::Histogram rebalance_s;
  base::Histogram spill_s;
  base::Histogram write_s;
  base::Histogram defragment_s;
  base::Histogram compaction_pause_ms;  // a flush that removes revisions
  base::Gauge unsummed_bytes;
};

// SnapshotReceiver, on the thread that receives.
struct ReceivedDbMetrics {
  base::Histogram sync_s;
  base::Histogram total_s;
};

// How long requests took to apply, by operation and outcome. A series appears with its first
// request, as in etcd.
class RequestDurations {
 public:
  RequestDurations() = default;
  explicit RequestDurations(base::Metrics& registry) : registry_(&registry) {}
  // `operation` is a constant: see apply::Applied.
  void observe(std::string_view operation, bool succeeded, double seconds);

 private:
  base::Metrics* registry_ = nullptr;
  std::map<std::pair<std::string_view, bool>, base::Histogram> series_;
};

// Compactions.
struct CompactionMetrics {
  base::Histogram total_ms;
  base::Gauge last;  // seconds of the Unix epoch
  base::Counter deleted_keys;
};

// ApplyStage.
struct ApplyMetrics {
  void count(const apply::OperationCounts& counts) const;

  RequestDurations requests;
  base::Counter slow_requests;
  base::Counter skipped_v2_writes;
  base::Counter ranges;
  base::Counter puts;
  base::Counter deletes;
  base::Counter transactions;
  base::Gauge put_bytes;
  base::Histogram index_pause_ms;  // entries waited so long for a step of a compaction
  CompactionMetrics compactions;
};

// Comparison.
struct ComparisonMetrics {
  base::Gauge agreed_time_s;  // It counts seconds of the Unix epoch.
  base::Gauge disputed;
};

struct Metrics {
  ScrubMetrics scrub;
  DiskMetrics disk;
  DbMetrics db;
  ReceivedDbMetrics received_db;
  ApplyMetrics apply;
  ComparisonMetrics comparison;
  base::Gauge mtu_handover_time_s;  // It counts seconds of the Unix epoch.
};

// `registry` must outlive the handles. Also registers the families that etcd shows and that stay 0.
Metrics make_metrics(base::Metrics& registry);
lease::LessorMetrics make_lessor_metrics(base::Metrics& registry);

}  // namespace etcd::node
