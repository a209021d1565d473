#include "api/services/maintenance.h"

#include <utility>

#include "api/admission/enum_checks.h"
#include "api/fence.h"
#include "api/messages.h"
#include "api/services/snapshot_sender.h"
#include "apply/fields.h"
#include "cluster/older_members.h"

namespace etcd::api {

namespace {

constexpr const char* kMaintenanceService = "etcdserverpb.Maintenance";

double seconds_of(const Call& call) {
  return std::chrono::duration<double>(call.age()).count();
}

// A question goes through the log, too, so that its answer is linearizable.
rpc::Task<Reply> change_or_list_alarms(Call& call) {
  CO_TRY_ASSIGN(const auto request, call.decode<apply::AlarmRequest>());
  CO_TRY(call.admit());
  if (auto refusal = refuse_unknown_values(request)) co_return *refusal;
  if (request.action != apply::AlarmAction::kGet) CO_TRY(call.callers.check_admin(call.info()));
  call.type = RequestType::kAlarm;
  co_return co_await call.propose({.kind = node::RequestKind::kAlarm,
                                   .request = call.request(),
                                   .purpose = WritePurpose::kMaintenance});
}

rpc::Task<Reply> member_status(Call& call) {
  CO_TRY_ASSIGN(const auto request, call.decode<client::StatusRequest>());
  CO_TRY(call.admit(ForLearner::kAllowed));
  node::Node& node = call.context.node;
  const client::ResponseHeader header = call.header();
  const auto cluster = node.cluster();
  const node::NodeStatus raft = node.status();
  const node::DbStatus db = node.db_status();
  client::StatusResponse status{
      .header = header,
      .version = cluster::to_string(cluster::kServerVersion),
      .dbSize = db.size,
      .leader = raft.leader.value,
      .raftIndex = raft.committed.value,
      .raftTerm = header.raft_term,
      .raftAppliedIndex = raft.applied.value,
      .errors = {},
      .dbSizeInUse = db.in_use,
      .isLearner = raft.is_learner || raft.is_learner_in_raft,
      .storageVersion = db.storage_version,
      .dbSizeQuota = db.quota,
      .downgradeInfo = {{cluster->downgrade.enabled, cluster->downgrade.target_version}}};
  if (request.wants_etcdpp_version) status.etcdpp_version = call.context.options.etcdpp_version;
  if (raft.leader == MemberId()) status.errors.push_back(text_of(Error{Errc::kNoLeader}));
  for (const cluster::Alarm& alarm : cluster->alarms) status.errors.push_back(describe(alarm));
  if (std::string condition = describe_condition(node.integrity()); !condition.empty())
    status.errors.push_back(std::move(condition));
  co_return Reply::with(status);
}

// A HashResponse has the first two fields of a HashKVResponse.
rpc::Task<Reply> hash_database(Call& call) {
  CO_TRY(call.admit(ForLearner::kAllowed));
  const client::ResponseHeader header = call.header();
  const auto hash = co_await call.lane.wait_for<std::uint32_t>(
      [&](auto resume) { call.context.node.hash(call.info().deadline_ns, std::move(resume)); });
  call.context.metrics.hash_seconds.observe(seconds_of(call));
  if (!hash) co_return fail(hash.error());
  co_return Reply::with(client::HashKVResponse{header, *hash});
}

rpc::Task<Reply> hash_key_space(Call& call) {
  CO_TRY_ASSIGN(const auto request, call.decode<client::HashKVRequest>());
  CO_TRY(call.admit(ForLearner::kAllowed));
  client::ResponseHeader header = call.header();
  const auto result = co_await call.lane.wait_for<node::HashKvResult>([&](auto resume) {
    call.context.node.hash_kv(Revision(request.revision), call.info().deadline_ns, std::move(resume));
  });
  call.context.metrics.hash_revision_seconds.observe(seconds_of(call));
  if (!result) co_return fail(result.error());
  header.revision = result->current_revision.value;
  co_return Reply::with(client::HashKVResponse{header, result->hash, result->compact_revision.value,
                                               result->hash_revision.value});
}

rpc::Task<Reply> move_leader(Call& call) {
  CO_TRY_ASSIGN(const auto request, call.decode<client::MoveLeaderRequest>());
  CO_TRY(call.admit());
  node::Node& node = call.context.node;
  const node::NodeStatus status = node.status();
  if (status.leader != status.member_id) co_return fail(Errc::kNotLeader);
  const auto cluster = node.cluster();
  const cluster::Member* const target = cluster->find(MemberId(request.targetID));
  if (target == nullptr || target->is_learner) co_return fail(Errc::kBadLeaderTransferee);
  if (target->id == status.member_id) co_return base::Rope();
  CO_TRY(co_await call.lane.wait_for(
      [&](auto resume) { node.move_leader(target->id, call.info().deadline_ns, std::move(resume)); }));
  co_return base::Rope();
}

// The leader lowers the cluster version as soon as it has applied a target.
rpc::Wait<base::Rope> propose_downgrade(Call& call, const std::string& target) {
  return call.lane.propose(node::RequestKind::kDowngradeInfoSet,
                           apply::encode_downgrade_info_set(!target.empty(), target),
                           call.info().deadline_ns);
}

// As in etcd, only a request that enables a downgrade logs its refusal.
rpc::Task<Status> validate_downgrade(Call& call, const client::DowngradeRequest& request) {
  const bool enables = request.action == client::DowngradeAction::kEnable;
  const auto refuse = [&](Errc code) {
    if (enables) call.context.logger.warn("reject downgrade request", {{"error", text_of({code})}});
    return fail(code);
  };
  const auto target = parse_downgrade_target(request.version);
  if (!target) co_return refuse(target.error().code);
  if (call.context.node.cluster()->cluster_version.empty())
    co_return fail(Errc::kClusterVersionUnavailable);
  CO_TRY(co_await call.read_barrier());
  const auto cluster = call.context.node.cluster();
  const auto present = cluster::parse_version(cluster->cluster_version);
  if (!present || !cluster::is_one_minor_lower(*target, *present) || *target < cluster::kOldestPeer)
    co_return refuse(Errc::kInvalidDowngradeTargetVersion);
  if (cluster->downgrade.enabled) co_return refuse(Errc::kDowngradeInProcess);
  if (enables) CO_TRY(co_await propose_downgrade(call, cluster::to_string(*target)));
  co_return Status();
}

// As in etcd, the caller gets no error if there is no downgrade, or if the proposal fails.
rpc::Task<Status> cancel_downgrade(Call& call) {
  CO_TRY(co_await call.read_barrier());
  Result<base::Rope> canceled = fail(Errc::kInvalid, text_of({Errc::kNoInflightDowngrade}));
  if (call.context.node.cluster()->downgrade.enabled) canceled = co_await propose_downgrade(call, "");
  if (!canceled)
    call.context.logger.warn("failed to cancel downgrade", {base::LogField(canceled.error())});
  co_return Status();
}

// The response has the cluster version without its patch.
rpc::Task<Reply> downgrade(Call& call) {
  using enum client::DowngradeAction;
  CO_TRY_ASSIGN(const auto request, call.decode<client::DowngradeRequest>());
  CO_TRY(call.admit());
  if (request.action < kValidate || request.action > kCancel) co_return fail(Errc::kUnknownMethod);
  auto step = request.action == kCancel ? cancel_downgrade(call) : validate_downgrade(call, request);
  CO_TRY(co_await step);
  const std::string version = call.context.node.cluster()->cluster_version;
  co_return Reply::with(client::DowngradeResponse{call.header(), version.substr(0, version.rfind('.'))});
}

}  // namespace

void Maintenance::register_methods(Methods& methods) {
  methods.add(kMaintenanceService, "Alarm", Rule::kKnown, change_or_list_alarms);
  methods.add(kMaintenanceService, "Status", Rule::kKnown, member_status);
  methods.add(kMaintenanceService, "Defragment", Rule::kAdmin,
              std::bind_front(&Maintenance::defragment, this));
  methods.add(kMaintenanceService, "Hash", Rule::kAdmin, hash_database);
  methods.add(kMaintenanceService, "HashKV", Rule::kAdmin, hash_key_space);
  methods.add(kMaintenanceService, "MoveLeader", Rule::kAdmin, move_leader);
  methods.add(kMaintenanceService, "Downgrade", Rule::kAdmin, downgrade);
  methods.add_stream(kMaintenanceService, "Snapshot", Rule::kAdmin,
                     std::bind_front(&Maintenance::snapshot, this), rpc::AnswerSize::kStream);
}

// Requests continue meanwhile. The health service says otherwise only with StopGRPCServiceOnDefrag.
rpc::Task<Reply> Maintenance::defragment(Call& call) {
  CO_TRY(call.admit(ForLearner::kAllowed));
  context_.logger.info("starting defragment");
  if (context_.options.health_stops_on_defragment) health_.set_not_serving("defrag is active");
  context_.metrics.defragment_inflight.set(1);
  const Status done = co_await call.lane.wait_for(
      [&](auto resume) { context_.node.defragment(call.info().deadline_ns, std::move(resume)); });
  context_.metrics.defragment_inflight.set(0);
  health_.set_serving();
  if (!done) {
    context_.logger.warn("failed to defragment", {base::LogField(done.error())});
    co_return fail(done.error());
  }
  context_.logger.info("finished defragment");
  co_return base::Rope();
}

void Maintenance::snapshot(rpc::StreamCall call, const base::SharedBytes& request) {
  auto admitted = gate_.admit_stream(call, ForLearner::kAllowed);
  if (!admitted) return;
  const auto decoded = base::from_proto<client::SnapshotRequest>(request.view());
  if (!decoded) return call.finish(malformed_request(decoded.error()));
  context_.lanes.here().tasks.start(
      send_snapshot(context_, std::move(call), std::move(*admitted), *decoded));
}

Result<cluster::Version> parse_downgrade_target(const std::string& text) {
  auto version = cluster::parse_version(text);
  if (!version) version = cluster::parse_version(text + ".0");
  if (!version) return fail(Errc::kWrongDowngradeVersionFormat);
  return cluster::minor_of(*version);
}

}  // namespace etcd::api
