#include "node/metrics.h"

#include <string>
#include <vector>

namespace etcd::node {

namespace {

// From a millisecond to eight seconds: etcd's buckets for most durations.
std::vector<double> usual_buckets() {
  return base::exponential_buckets(0.001, 2, 14);
}

base::Histogram usual_histogram(base::Metrics& registry, const char* name, const char* help) {
  return registry.histogram(name, help, usual_buckets());
}

base::Histogram commit_part(base::Metrics& registry, const std::string& part) {
  return registry.histogram(
      "etcd_debugging_disk_backend_commit_" + part + "_duration_seconds",
      "The latency distributions of commit." + part + " called by bboltdb backend.",
      usual_buckets());
}

DiskMetrics make_disk_metrics(base::Metrics& registry) {
  return {.wal_fsync_s = usual_histogram(registry, "etcd_disk_wal_fsync_duration_seconds",
                                         "The latency distributions of fsync called by WAL."),
          .wal_write_s = usual_histogram(registry, "etcd_disk_wal_write_duration_seconds",
                                         "The latency distributions of write called by WAL."),
          .snap_encode_s =
              usual_histogram(registry, "etcd_debugging_snap_save_marshalling_duration_seconds",
                              "The marshalling cost distributions of save called by snapshot."),
          .snap_write_s = usual_histogram(registry, "etcd_snap_fsync_duration_seconds",
                                          "The latency distributions of fsync called by snap."),
          .snap_total_s =
              usual_histogram(registry, "etcd_debugging_snap_save_total_duration_seconds",
                              "The total latency distributions of save called by snapshot.")};
}

DbMetrics make_db_metrics(base::Metrics& registry) {
  return {.commit_s = usual_histogram(registry, "etcd_disk_backend_commit_duration_seconds",
                                      "The latency distributions of commit called by backend."),
          .rebalance_s = commit_part(registry, "rebalance"),
          .spill_s = commit_part(registry, "spill"),
          .write_s = commit_part(registry, "write"),
          .defragment_s = registry.histogram("etcd_disk_backend_defrag_duration_seconds",
                                             "The latency distribution of backend defragmentation.",
                                             base::exponential_buckets(0.1, 2, 13)),
          .compaction_pause_ms =
              registry.histogram("etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds",
                                 "Bucketed histogram of db compaction pause duration.",
                                 base::exponential_buckets(1, 2, 13)),
          .unsummed_bytes = registry.gauge(
              "etcdpp_unsummed_bytes", "Bytes of the database's pages that have no checksum yet.")};
}

ScrubMetrics make_scrub_metrics(base::Metrics& registry) {
  const auto repairs = [&](const char* file) {
    return registry.counter("etcdpp_scrub_repairs_total",
                            "Damage that the scrub has repaired from the member's memory.",
                            {{"file", file}});
  };
  return {.interval_s = registry.gauge("etcdpp_scrub_interval_seconds",
                                       "The value of --scrub-interval; 0 if there is no scrub."),
          .finished = registry.gauge(
              "etcdpp_scrub_finished_time_seconds",
              "The unix time at which the last scrub has finished. Resets to 0 on start."),
          .meta_repairs = repairs("db"),
          .wal_repairs = repairs("wal")};
}

ComparisonMetrics make_comparison_metrics(base::Metrics& registry) {
  return {.agreed_time_s = registry.gauge("etcdpp_digest_agreed_time_seconds",
                                          "When a majority of the voters last had this member's "
                                          "digest; 0 if none has since the start."),
          .disputed = registry.gauge(
              "etcdpp_digest_disputed",
              "1 if another voter's digest differs and no majority shows which is right, else 0.")};
}

ReceivedDbMetrics make_received_db_metrics(base::Metrics& registry) {
  return {.sync_s = usual_histogram(registry, "etcd_snap_db_fsync_duration_seconds",
                                    "The latency distributions of fsyncing .snap.db file"),
          .total_s = registry.histogram("etcd_snap_db_save_total_duration_seconds",
                                        "The total latency distributions of v3 snapshot save",
                                        base::exponential_buckets(0.1, 2, 10))};
}

CompactionMetrics make_compaction_metrics(base::Metrics& registry) {
  return {.total_ms =
              registry.histogram("etcd_debugging_mvcc_db_compaction_total_duration_milliseconds",
                                 "Bucketed histogram of db compaction total duration.",
                                 base::exponential_buckets(100, 2, 14)),
          .last = registry.gauge("etcd_debugging_mvcc_db_compaction_last",
                                 "The unix time of the last db compaction. Resets to 0 on start."),
          .deleted_keys = registry.counter("etcd_debugging_mvcc_db_compaction_keys_total",
                                           "Total number of db keys compacted.")};
}

ApplyMetrics make_apply_metrics(base::Metrics& registry) {
  return {
      .requests = RequestDurations(registry),
      .slow_requests = registry.counter(
          "etcd_server_slow_apply_total",
          "The total number of slow apply requests (likely overloaded from slow disk)."),
      .skipped_v2_writes =
          registry.counter("etcdpp_skipped_v2_writes_total",
                           "Writes of the v2 API, through older members, that this one skipped."),
      .ranges =
          registry.counter("etcd_mvcc_range_total", "Total number of ranges seen by this member."),
      .puts = registry.counter("etcd_mvcc_put_total", "Total number of puts seen by this member."),
      .deletes = registry.counter("etcd_mvcc_delete_total",
                                  "Total number of deletes seen by this member."),
      .transactions =
          registry.counter("etcd_mvcc_txn_total", "Total number of txns seen by this member."),
      .put_bytes = registry.gauge("etcd_debugging_mvcc_total_put_size_in_bytes",
                                  "The total size of put kv pairs seen by this member."),
      .index_pause_ms =
          registry.histogram("etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds",
                             "Bucketed histogram of index compaction pause duration.",
                             base::exponential_buckets(0.5, 2, 14)),
      .compactions = make_compaction_metrics(registry)};
}

// etcd lists these families, which belong to its gRPC proxy and its old v2 store. Here they stay 0.
void add_unused(base::Metrics& registry) {
  (void)registry.counter("etcd_debugging_store_expires_total", "Total number of expired keys.");
  (void)registry.counter("etcd_debugging_store_watch_requests_total",
                         "Total number of incoming watch requests (new or reestablished).");
  (void)registry.gauge("etcd_debugging_store_watchers", "Count of currently active watchers.");
  (void)registry.gauge("etcd_grpc_proxy_watchers_coalescing_total",
                       "Total number of current watchers coalescing");
  (void)registry.counter("etcd_grpc_proxy_events_coalescing_total",
                         "Total number of events coalescing");
  (void)registry.gauge("etcd_grpc_proxy_cache_keys_total", "Total number of keys/ranges cached");
  (void)registry.gauge("etcd_grpc_proxy_cache_hits_total", "Total number of cache hits");
  (void)registry.gauge("etcd_grpc_proxy_cache_misses_total", "Total number of cache misses");
}

}  // namespace

void DbMetrics::committed(double seconds, const bolt::CommitTimer& parts) const {
  commit_s.observe(seconds);
  rebalance_s.observe(static_cast<double>(parts.balance_ns) / 1e9);
  spill_s.observe(static_cast<double>(parts.spill_ns) / 1e9);
  write_s.observe(static_cast<double>(parts.write_ns) / 1e9);
}

void RequestDurations::observe(std::string_view operation, bool succeeded, double seconds) {
  if (registry_ == nullptr) return;
  auto found = series_.find({operation, succeeded});
  if (found == series_.end()) {
    const base::Metrics::Labels labels = {{"version", "v3"},
                                          {"op", std::string(operation)},
                                          {"success", succeeded ? "true" : "false"}};
    const base::Histogram one =
        registry_->histogram("etcd_server_apply_duration_seconds",
                             "The latency distributions of v2 apply called by backend.",
                             base::exponential_buckets(0.0001, 2, 20), labels);
    found = series_.emplace(std::pair(operation, succeeded), one).first;
  }
  found->second.observe(seconds);
}

void ApplyMetrics::count(const apply::OperationCounts& counts) const {
  ranges.add(static_cast<double>(counts.ranges));
  puts.add(static_cast<double>(counts.puts));
  deletes.add(static_cast<double>(counts.deletes));
  transactions.add(static_cast<double>(counts.transactions));
  put_bytes.add(static_cast<double>(counts.put_bytes));
}

Metrics make_metrics(base::Metrics& registry) {
  add_unused(registry);
  return {.scrub = make_scrub_metrics(registry),
          .disk = make_disk_metrics(registry),
          .db = make_db_metrics(registry),
          .received_db = make_received_db_metrics(registry),
          .apply = make_apply_metrics(registry),
          .comparison = make_comparison_metrics(registry),
          .mtu_handover_time_s = registry.gauge(
              "etcdpp_mtu_handover_time_seconds",
              "When this member last gave up the lead because its entries or other large packets "
              "were lost; 0 if it has not since the start.")};
}

lease::LessorMetrics make_lessor_metrics(base::Metrics& registry) {
  return {.granted = registry.counter("etcd_debugging_lease_granted_total",
                                      "The total number of granted leases."),
          .revoked = registry.counter("etcd_debugging_lease_revoked_total",
                                      "The total number of revoked leases."),
          .expired = registry.counter("etcd_debugging_server_lease_expired_total",
                                      "The total number of expired leases."),
          .renewed = registry.counter("etcd_debugging_lease_renewed_total",
                                      "The number of renewed leases seen by the leader."),
          .ttl_s = registry.histogram("etcd_debugging_lease_ttl_total",
                                      "Bucketed histogram of lease TTLs.",
                                      base::exponential_buckets(1, 2, 24))};
}

}  // namespace etcd::node
