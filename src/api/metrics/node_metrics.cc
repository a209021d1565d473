#include "api/metrics/node_metrics.h"

#include <algorithm>
#include <utility>

#include "api/messages.h"
#include "apply/space_quota.h"
#include "cluster/version_text.h"
#include "mvcc/key_range.h"

namespace etcd::api {

struct NodeMetrics::Sample {
  node::NodeStatus node;
  node::DbStatus db;
  double space_level = 0;
  bool has_no_space = false;  // the alarm of any member is up
  Revision revision;
  Revision compact_revision;
  std::uint64_t auth_revision = 0;
  std::int64_t keys = 0;
  double bytes_received = 0;
  double bytes_sent = 0;
};

NodeMetrics::NodeMetrics(Context& context, base::Metrics& metrics)
    : context_(context),
      metrics_(metrics),
      sample_(std::make_shared<Sample>()),
      space_(context, {.named = named_, .unnamed = unnamed_}),
      serving_(metrics,
               context.options.extensive_metrics ? handling_buckets() : std::vector<double>()) {
  add_server_series();
  add_node_series();
  add_read_index_series();
  add_store_series();
  add_log_series();
}

void NodeMetrics::gauge(const char* name, const char* help, std::function<double(const Sample&)> read) {
  metrics_.gauge_function(name, help, [sample = sample_, read = std::move(read)] { return read(*sample); });
}

void NodeMetrics::counter(const char* name, const char* help, std::function<double(const Sample&)> read) {
  metrics_.counter_function(name, help, [sample = sample_, read = std::move(read)] { return read(*sample); });
}

void NodeMetrics::add_server_series() {
  metrics_
      .gauge("etcd_server_version", "Which version is running. 1 for 'server_version' label with current version.",
             {{"server_version", cluster::to_string(cluster::kServerVersion)}})
      .set(1);
  metrics_
      .gauge("etcd_server_go_version", "Which Go version server is running with. 1 for 'server_go_version' label with current version.",
             {{"server_go_version", context_.options.toolchain}})
      .set(1);
  metrics_
      .gauge("etcd_server_id", "Server or member ID in hexadecimal format. 1 for 'server_id' label with current ID.",
             {{"server_id", cluster::to_hex(context_.node.status().member_id)}})
      .set(1);
  for (const Feature& feature : context_.options.features) {
    metrics_
        .gauge("etcd_server_feature_enabled", "Whether or not a feature is enabled. 1 is enabled, 0 is not.",
               {{"name", feature.name}, {"stage", feature.stage}})
        .set(feature.enabled ? 1 : 0);
  }
}

void NodeMetrics::add_node_series() {
  gauge("etcd_server_has_leader", "Whether or not a leader exists. 1 is existence, 0 is not.",
        [](const Sample& s) { return s.node.leader != MemberId() ? 1 : 0; });
  gauge("etcd_server_is_leader", "Whether or not this member is a leader. 1 if is, 0 otherwise.",
        [](const Sample& s) { return s.node.leader == s.node.member_id ? 1 : 0; });
  gauge("etcd_server_is_learner", "Whether or not this member is a learner. 1 if is, 0 otherwise.",
        [](const Sample& s) { return s.node.is_learner || s.node.is_learner_in_raft ? 1 : 0; });
  gauge("etcdpp_stalled", "1 if this member stays behind without applying entries.",
        [](const Sample& s) { return node::is_behind(s.node.stall) ? 1 : 0; });
  for (const node::Outage outage : node::kOutages) {
    metrics_.gauge_function(
        "etcdpp_outage", "1 if this member cannot serve, and sends its callers to other members.",
        [sample = sample_, outage] { return sample->node.outage == outage ? 1 : 0; },
        {{"cause", std::string(node::name_of(outage))}});
  }
  gauge("etcdpp_large_packets_lost",
        "1 if this member is not ready because the link to its leader loses large packets.",
        [](const Sample& s) { return s.node.stall == node::Stall::kLosesLargePackets ? 1 : 0; });
  counter("etcd_server_leader_changes_seen_total", "The number of leader changes seen.",
          [](const Sample& s) { return static_cast<double>(s.node.leader_changes); });
  counter("etcd_server_heartbeat_send_failures_total", "The total number of leader heartbeat send failures (likely overloaded from slow disk).",
          [](const Sample& s) { return static_cast<double>(s.node.late_heartbeats); });
  gauge("etcd_server_snapshot_apply_in_progress_total", "1 if the server is applying the incoming snapshot. 0 if none.",
        [](const Sample& s) { return static_cast<double>(s.node.snapshots_installing); });
  counter("etcdpp_snapshots_refused_total",
          "How many of the leader's snapshots this member could not install.",
          [](const Sample& s) { return static_cast<double>(s.node.snapshots_refused); });
  gauge("etcd_server_proposals_committed_total", "The total number of consensus proposals committed.",
        [](const Sample& s) { return static_cast<double>(s.node.committed.value); });
  gauge("etcd_server_proposals_applied_total", "The total number of consensus proposals applied.",
        [](const Sample& s) { return static_cast<double>(s.node.applied.value); });
  gauge("etcd_server_proposals_pending", "The current number of pending proposals to commit.",
        [](const Sample& s) { return static_cast<double>(s.node.proposals_pending); });
  counter("etcd_server_proposals_failed_total", "The total number of failed proposals seen.",
          [](const Sample& s) { return static_cast<double>(s.node.proposals_failed); });
}

void NodeMetrics::add_read_index_series() {
  counter("etcd_server_read_indexes_failed_total", "The total number of failed read indexes seen.",
          [](const Sample& s) { return static_cast<double>(s.node.reads_failed); });
  counter("etcd_server_slow_read_indexes_total",
          "The total number of pending read indexes not in sync with leader's or timed out read index requests.",
          [](const Sample& s) { return static_cast<double>(s.node.slow_reads); });
}

void NodeMetrics::add_store_series() {
  gauge("etcd_server_quota_backend_bytes", "Current backend storage quota size in bytes.",
        [](const Sample& s) { return static_cast<double>(s.db.quota); });
  gauge("etcd_mvcc_db_total_size_in_bytes", "Total size of the underlying database physically allocated in bytes.",
        [](const Sample& s) { return static_cast<double>(s.db.size); });
  gauge("etcd_mvcc_db_total_size_in_use_in_bytes", "Total size of the underlying database logically in use in bytes.",
        [](const Sample& s) { return static_cast<double>(s.db.in_use); });
  gauge("etcdpp_space_level",
        "How full the database is: 1 from 80 % of its quota on, 2 from 90 %, 3 with the alarm "
        "NOSPACE.",
        [](const Sample& s) { return s.has_no_space ? 3.0 : s.space_level; });
  gauge("etcd_mvcc_db_open_read_transactions", "The number of currently open read transactions",
        [](const Sample& s) { return static_cast<double>(s.db.open_reads); });
  gauge("etcd_disk_wal_write_bytes_total", "Total number of bytes written in WAL.",
        [](const Sample& s) { return static_cast<double>(s.db.wal_bytes_written); });
  gauge("etcd_debugging_mvcc_keys_total", "Total number of keys.", [](const Sample& s) { return static_cast<double>(s.keys); });
  gauge("etcd_debugging_auth_revision", "The current revision of auth store.",
        [](const Sample& s) { return static_cast<double>(s.auth_revision); });
  gauge("etcd_debugging_mvcc_current_revision", "The current revision of store.",
        [](const Sample& s) { return static_cast<double>(s.revision.value); });
  gauge("etcd_debugging_mvcc_compact_revision", "The revision of the last compaction in store.",
        [](const Sample& s) { return static_cast<double>(s.compact_revision.value); });
}

void NodeMetrics::add_log_series() {
  counter("etcdpp_log_lines_left_out_total", "How many lines were not logged since many equal ones had been.",
          [&logger = context_.logger](const Sample&) { return static_cast<double>(logger.left_out()); });
}

void NodeMetrics::observe(const rpc::Server& server) {
  const std::lock_guard lock(mutex_);
  if (server_ == nullptr) {
    server_ = &server;
    measure_passes();
    counter("etcd_network_client_grpc_received_bytes_total", "The total number of bytes received from grpc clients.",
            [](const Sample& s) { return s.bytes_received; });
    counter("etcd_network_client_grpc_sent_bytes_total", "The total number of bytes sent to grpc clients.",
            [](const Sample& s) { return s.bytes_sent; });
  }
  serving_.observe(server);
}

// The server has added its hooks already, so a pass includes the writing of its output.
void NodeMetrics::measure_passes() {
  const base::Histogram passes = metrics_.histogram(
      "etcdpp_loop_pass_seconds",
      "How long a pass of an event loop takes. A request may wait that long in its socket.",
      base::exponential_buckets(0.00025, 2, 14));
  for (const auto& lane : context_.lanes.all()) {
    lane->loop().at_flush([passes, &loop = lane->loop()] {
      passes.observe(static_cast<double>(loop.clock().monotonic_ns() - loop.now_ns()) * 1e-9);
    });
  }
}

void NodeMetrics::update_clients() {
  if (server_ == nullptr) return;
  const rpc::ClientsUsage usage = server_->clients();
  named_clients_.name_busy_clients(usage, std::chrono::nanoseconds(context_.clock.monotonic_ns()));
  named_clients_.update(usage);
  unnamed_clients_.update(usage);
}

std::string NodeMetrics::text(Names names) {
  const std::lock_guard lock(mutex_);
  take_sample();
  space_.update();
  quotas_.update(context_.quotas.now());
  update_clients();
  update_cluster_version();
  if (auto cluster = context_.node.cluster(); cluster != cluster_) {
    cluster_ = std::move(cluster);
    update_known_peers();
    update_alarms();
  }
  return metrics_.text() + (names == Names::kShown ? named_ : unnamed_).text();
}

void NodeMetrics::take_sample() {
  Sample& sample = *sample_;
  sample.node = context_.node.status();
  sample.db = context_.node.db_status();
  const apply::SpaceQuota quota{.bytes = sample.db.quota};
  sample.space_level = quota.level({.total = sample.db.size, .in_use = sample.db.in_use});
  sample.has_no_space = std::ranges::count(context_.node.cluster()->alarms,
                                           cluster::AlarmType::kNoSpace, &cluster::Alarm::type) > 0;
  {
    const mvcc::ReadViewRef view = context_.node.view();
    sample.revision = view->revision();
    sample.compact_revision = view->compact_revision();
    sample.keys = view->index().count(mvcc::KeyRange::all(), view->revision());
  }
  sample.auth_revision = context_.node.auth_view()->revision();
  sample.bytes_received = 0;
  sample.bytes_sent = 0;
  for (const rpc::Counters& server : serving_.update().servers) {
    sample.bytes_received += static_cast<double>(server.bytes_received);
    sample.bytes_sent += static_cast<double>(server.bytes_sent);
  }
}

// As in etcd a member counts itself, and one that was removed goes to 0 and stays.
void NodeMetrics::update_known_peers() {
  const std::string local = cluster::to_hex(context_.node.status().member_id);
  const auto set = [&](MemberId member, double value) {
    metrics_.gauge("etcd_network_known_peers", "The current number of known peers.", {{"Local", local}, {"Remote", cluster::to_hex(member)}}).set(value);
  };
  for (const node::MemberInfo& member : cluster_->members) set(member.id, 1);
  for (const MemberId removed : cluster_->removed) set(removed, 0);
}

// One that is raised is 1; one that was goes to 0 and stays.
void NodeMetrics::update_alarms() {
  const auto gauge_of = [&](const node::Alarm& alarm) {
    return metrics_.gauge(
        "etcd_debugging_server_alarms",
        "Alarms for every member in cluster. 1 for 'server_id' label with current ID. 2 for 'alarm_type' label with type of this alarm",
        {{"server_id", cluster::to_hex(alarm.member)}, {"alarm_type", name_of(alarm.type)}});
  };
  for (const node::Alarm& alarm : raised_) gauge_of(alarm).set(0);
  for (const node::Alarm& alarm : cluster_->alarms) {
    gauge_of(alarm).set(1);
    raised_.insert(alarm);
  }
}

// The version is a label, so that a change takes one series away and brings another.
void NodeMetrics::update_cluster_version() {
  const std::string version = cluster::without_patch(context_.node.cluster()->cluster_version);
  if (version == cluster_version_) return;
  if (!cluster_version_.empty())
    metrics_.remove("etcd_cluster_version", {{"cluster_version", cluster_version_}});
  cluster_version_ = version;
  if (version.empty()) return;
  metrics_
      .gauge("etcd_cluster_version", "Which version is running. 1 for 'cluster_version' label with current cluster version",
             {{"cluster_version", version}})
      .set(1);
}

}  // namespace etcd::api
