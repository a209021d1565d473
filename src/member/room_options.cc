#include "member/room_options.h"

#include <algorithm>
#include <cstdio>
#include <functional>
#include <string_view>
#include <type_traits>
#include <variant>

#include "cluster/learner_limit.h"
#include "config/build_info.h"
#include "config/header_trace.h"
#include "config/secrets.h"
#include "config/validate.h"

namespace etcd::member {

namespace {

constexpr std::int64_t kMiB = 1024 * 1024;

// etcd's settings of 0 mean its defaults.
template <typename Number>
Number or_default(Number value, std::type_identity_t<Number> fallback) {
  return value == 0 ? fallback : value;
}

// etcd's rule: what a disk may take, and two elections.
std::int64_t request_timeout_ns(std::int64_t election_ns) { return 5'000'000'000 + 2 * election_ns; }

// Address space that the db begins with: enough for its quota and what is written before that is
// noticed, so that it is seldom mapped anew.
std::uint64_t map_bytes_for(std::int64_t quota_bytes) {
  constexpr std::uint64_t kMost = std::uint64_t{16} * 1024 * kMiB;
  const auto quota = static_cast<std::uint64_t>(quota_bytes);
  return quota_bytes <= 0 || quota >= kMost ? kMost : std::min(quota + quota / 4, kMost);
}

Result<node::AutoCompactionMode> auto_compaction(const ClusterConfig& config) {
  TRY_ASSIGN(const config::Retention retention, compaction_retention(config));
  if (const auto* periodic = std::get_if<config::PeriodicRetention>(&retention))
    return node::PeriodicCompaction{periodic->period.count()};
  if (const auto* by_revision = std::get_if<config::RevisionRetention>(&retention))
    return node::RevisionCompaction{by_revision->revisions};
  return node::AutoCompactionMode();
}

void export_retention(const node::AutoCompactionMode& mode, base::Metrics& metrics) {
  const auto* const periodic = std::get_if<node::PeriodicCompaction>(&mode);
  const auto* const by_revision = std::get_if<node::RevisionCompaction>(&mode);
  metrics
      .gauge("etcdpp_auto_compaction_retention_seconds",
             "The value of --auto-compaction-retention in the mode periodic; otherwise 0.")
      .set(periodic == nullptr ? 0 : static_cast<double>(periodic->period_ns) / 1e9);
  metrics
      .gauge("etcdpp_auto_compaction_retention_revisions",
             "The value of --auto-compaction-retention in the mode revision; otherwise 0.")
      .set(by_revision == nullptr ? 0 : static_cast<double>(by_revision->keep));
}

}  // namespace

Result<node::NodeOptions> node_options(const Config& config, base::Metrics& metrics) {
  node::NodeOptions options;
  options.name = config.member.name;
  options.advertise_client_urls = base::to_strings(config.cluster.advertise_client_urls);
  options.heartbeat_ns = static_cast<std::int64_t>(config.member.heartbeat_ms) * 1'000'000;
  options.election_ns = static_cast<std::int64_t>(config.member.election_ms) * 1'000'000;
  options.pre_vote = config.cluster.pre_vote;
  options.has_witness = !config.cluster.witness.empty();
  options.leader_priority = config.cluster.leader_priority;
  options.shorten_first_wait = config.member.initial_election_tick_advance;
  options.downgrade_check_ns = config.maintenance.downgrade_check_time.count();
  options.version_limit = config.cluster.version_limit();
  options.start.may_drop_v2_keys = config.cluster.may_drop_v2_keys();

  options.start.data_folder = config.member.data_dir;
  options.start.wal_folder = config.member.wal_dir;
  options.start.name = config.member.name;
  options.start.initial_cluster_token = config.discovery.endpoints.empty()
                                            ? config.cluster.initial_cluster_token
                                            : config.discovery.token;
  options.start.force_new_cluster = config.maintenance.force_new_cluster && !config.is_self_restart;
  options.start.bootstrap_defragment_bytes = config.maintenance.bootstrap_defrag_threshold_megabytes * static_cast<std::uint64_t>(kMiB);
  options.start.machine.quota_bytes =
      or_default(config.member.quota_backend_bytes, config::kDefaultQuotaBytes);
  options.start.machine.manual_space_alarm = config.extensions.space_alarm == "manual";
  options.start.uses_index_files = config.extensions.index_file != "never";
  if (config.extensions.index_file == "always") options.index.least_db_bytes = 0;
  options.space.moves_pages = config.extensions.move_pages != "never";
  options.space.quota_bytes =
      static_cast<std::uint64_t>(std::max<std::int64_t>(0, options.start.machine.quota_bytes));
  options.start.db.map_bytes = map_bytes_for(options.start.machine.quota_bytes);
  TRY(cluster::check_learner_count(0, config.cluster.max_learners));  // a limit below 0 is broken
  options.start.machine.max_learners = static_cast<std::size_t>(config.cluster.max_learners);
  // etcd's rule: one and a half election timeouts, in whole heartbeats, then in whole seconds, rounded up.
  options.start.machine.lease.min_ttl_s = (3 * (options.election_ns / options.heartbeat_ns) / 2 * options.heartbeat_ns + 999'999'999) / 1'000'000'000;
  options.start.machine.lease.checkpoints = config.features.enabled("LeaseCheckpoint");
  options.start.machine.lease.metrics = node::make_lessor_metrics(metrics);
  options.metrics = node::make_metrics(metrics);
  options.start.machine.persist_checkpoints = config.features.enabled("LeaseCheckpointPersist");
  TRY_ASSIGN(options.auto_compaction, auto_compaction(config.cluster));
  export_retention(options.auto_compaction, metrics);

  options.hashes.of_each_compaction = config.features.enabled("CompactHashCheck");
  options.limits.max_request_bytes = config.member.max_request_bytes;
  options.limits.timeout_ns = request_timeout_ns(options.election_ns);
  options.apply.checkpoints.flush_interval_ns = or_default(
      config.member.backend_batch_interval.count(), options.apply.checkpoints.flush_interval_ns);
  if (config.member.backend_batch_limit > 0)
    options.apply.checkpoints.flush_revisions = config.member.backend_batch_limit;
  options.apply.quota_bytes = options.start.machine.quota_bytes;
  options.apply.warn_apply_ns = config.monitoring.warning_apply_duration.count();
  options.apply.checkpoints.snapshot_count =
      or_default(config.member.snapshot_count, options.apply.checkpoints.snapshot_count);
  options.apply.checkpoints.catchup_entries =
      or_default(config.member.snapshot_catchup_entries, options.apply.checkpoints.catchup_entries);
  options.start.machine.store.compaction_deletes_per_flush = static_cast<std::size_t>(or_default(config.maintenance.compaction_batch_limit, 1000));
  options.apply.background_keys = static_cast<std::size_t>(or_default(config.maintenance.compaction_batch_limit, 1000));
  options.apply.background_pause_ns = or_default(config.maintenance.compaction_sleep_interval.count(), options.apply.background_pause_ns);
  options.apply.checkpoints.compaction_pause_ns = options.apply.background_pause_ns;
  options.scrub.interval = config.repair.scrub_interval;
  options.purge.keep_wals = config.member.max_wals;
  options.purge.keep_snapshots = config.member.max_snapshots;
  options.background_io.max_bytes_per_s = config.extensions.background_io_limit;
  return options;
}

Result<api::Tokens::Options> token_options(const SecurityConfig& security) {
  api::Tokens::Options options;
  TRY_ASSIGN(options.kind, auth::parse_token_options(security.auth_token));
  options.simple_ttl_ns = static_cast<std::int64_t>(or_default(static_cast<std::int64_t>(security.auth_token_ttl_s), 300)) * 1'000'000'000;
  return options;
}

api::Options api_options(const Config& config) {
  api::Options options;
  options.is_replica = config.cluster.is_replica;
  options.strict_reconfig_check = config.cluster.strict_reconfig_check;
  options.max_txn_ops = config.member.max_txn_ops;
  options.max_request_bytes = config.member.max_request_bytes;
  options.election_timeout_ns = static_cast<std::int64_t>(config.member.election_ms) * 1'000'000;
  options.request_timeout_ns = request_timeout_ns(options.election_timeout_ns);
  options.warn_request_ns = config.monitoring.warning_unary_request_duration.count();
  options.warn_apply_ns = config.monitoring.warning_apply_duration.count();
  options.watch_progress_interval_ns =
      or_default(config.maintenance.watch_progress_notify_interval.count(), options.watch_progress_interval_ns);
  options.etcdpp_version = config::product_version();
  const std::string& logged = config.extensions.request_log_level;
  if (logged == "deletes") options.request_log_level = api::RequestLogLevel::kDeletes;
  if (logged == "all") options.request_log_level = api::RequestLogLevel::kAll;
  options.progress_on_read = config.extensions.progress_on_read;
  options.extensive_metrics = config.monitoring.metrics == "extensive";
  options.cors = config.security.cors;
  options.host_whitelist = config.security.host_whitelist;
  options.json_gateway = config.member.enable_grpc_gateway;
  options.trusts_metrics_port = config.monitoring.trust_metrics_urls;
  options.bcrypt_cost = static_cast<int>(config.security.bcrypt_cost);
  options.client_cert_auth = config.security.client.client_cert_auth;
  options.corrupt_check_ns = config.maintenance.corrupt_check_time.count();
  if (config.features.enabled("CompactHashCheck")) options.compact_hash_check_ns = config.maintenance.compact_hash_check_time.count();
  options.health_stops_on_defragment = config.features.enabled("StopGRPCServiceOnDefrag");
  options.command_line = config::without_secrets(config.command_line);
  options.toolchain = config::kToolchain;
  for (const config::Feature& feature : config::known_features()) {
    options.features.push_back({std::string(feature.name), std::string(name_of(feature.stage)), config.features.enabled(feature.name)});
  }
  return options;
}

rpc::KeepalivePings keepalive_pings(Duration interval, Duration timeout) {
  if (interval.count() <= 0 || timeout.count() <= 0) return {.after_ns = rpc::kNoDeadline};
  return {.after_ns = interval.count(), .timeout_ns = timeout.count()};
}

rpc::Options rpc_options(const Config& config) {
  constexpr std::size_t kGrpcOverheadBytes = 512 * 1024;
  constexpr std::int64_t kGrpcMinTimeNs = 5 * rpc::kMinute;  // grpc-go's own default
  rpc::Options options;
  options.max_concurrent_streams = or_default(config.member.max_concurrent_streams, rpc::kUnlimitedStreams);
  options.max_receive_message_bytes = config.member.max_request_bytes + kGrpcOverheadBytes;
  options.max_http_body_bytes = 2 * options.max_receive_message_bytes;  // a message as JSON, its bytes in base64
  options.keepalive_enforcement.min_time_ns = or_default(config.member.grpc_keepalive_min_time.count(), kGrpcMinTimeNs);
  options.keepalive_pings = keepalive_pings(config.member.grpc_keepalive_interval,
                                            config.member.grpc_keepalive_timeout);
  if (config.monitoring.metrics == "extensive") options.handling_buckets = api::handling_buckets();
  if (config.trace_header_fields) {
    options.on_header_field = [](std::string_view name, std::string_view value) {
      std::fputs(config::header_trace_line(name, value).c_str(), stderr);
    };
  }
  return options;
}

}  // namespace etcd::member
