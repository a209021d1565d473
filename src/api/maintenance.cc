#include "api/maintenance.h"

#include <utility>

#include "api/enum_checks.h"
#include "api/errors.h"
#include "api/fence.h"
#include "api/snapshot_sender.h"
#include "apply/request.h"
#include "base/go_text.h"
#include "cluster/older_members.h"
#include "cluster/version_policy.h"

namespace etcd::api {

namespace {

constexpr const char* kMaintenanceService = "etcdserverpb.Maintenance";

// "3.7": how etcd names a cluster version where the patch doesn't count.
std::string short_version(const std::string& version) { return version.substr(0, version.rfind('.')); }

}  // namespace

void Maintenance::add(Methods& methods, const char* method, Rule rule, Handler handler) {
  methods.add(kMaintenanceService, method, rule,
              [this, handler](rpc::UnaryCall call) { (this->*handler)(std::move(call)); });
}

void Maintenance::register_methods(Methods& methods) {
  add(methods, "Alarm", Rule::kKnown, &Maintenance::alarm);
  add(methods, "Status", Rule::kKnown, &Maintenance::status);
  add(methods, "Defragment", Rule::kAdmin, &Maintenance::defragment);
  add(methods, "Hash", Rule::kAdmin, &Maintenance::hash);
  add(methods, "HashKV", Rule::kAdmin, &Maintenance::hash_kv);
  add(methods, "MoveLeader", Rule::kAdmin, &Maintenance::move_leader);
  add(methods, "Downgrade", Rule::kAdmin, &Maintenance::downgrade);
  methods.add(
      kMaintenanceService, "Snapshot", Rule::kAdmin,
      [this](rpc::StreamCall call, base::SharedBytes request) {
        snapshot(std::move(call), std::move(request));
      },
      rpc::AnswerSize::kStream);
}

bool Maintenance::admit(rpc::UnaryCall& call, ForLearner for_learner) {
  if (const Status admitted = gate_.admit_unary(call.info(), for_learner); !admitted) {
    replies_.refuse(std::move(call), admitted.error());
    return false;
  }
  return true;
}

apply::ResponseHeader Maintenance::header_now() {
  return context_.lanes.here().header(*context_.node.view());
}

// Asking for the alarms goes through the log, too: the answer is the state after everything before it.
void Maintenance::alarm(rpc::UnaryCall call) {
  const auto request = apply::decode_alarm(call.request().view());
  if (!request) return replies_.refuse(std::move(call), malformed_request(request.error()));
  if (!admit(call)) return;
  if (auto refused = refuse_unknown_values(*request)) return replies_.refuse(std::move(call), std::move(*refused));
  if (const Status may = request->action == apply::AlarmAction::kGet ? Status() : callers_.check_admin(call.info()); !may) {
    return replies_.refuse(std::move(call), may.error());
  }
  auto who = callers_.identity(call.info());
  if (!who) return replies_.refuse(std::move(call), who.error());
  const base::SharedBytes bytes = call.request();
  const rpc::CallInfo& info = call.info();
  auto done = [this, call = std::move(call)](Result<base::Rope> response) mutable {
    replies_.answer(std::move(call), RequestType::kAlarm, std::move(response));
  };
  context_.lanes.here().write_maintenance(info, {.kind = node::RequestKind::kAlarm,
                                                 .request = bytes,
                                                 .deadline_ns = info.deadline_ns,
                                                 .done = std::move(done),
                                                 .who = std::move(*who)});
}

void Maintenance::status(rpc::UnaryCall call) {
  const auto wants_version = decode_status(call.request().view());
  if (!wants_version)
    return replies_.refuse(std::move(call), malformed_request(wants_version.error()));
  if (!admit(call, ForLearner::kAllowed)) return;
  const apply::ResponseHeader header = header_now();
  const auto cluster = context_.node.cluster();
  StatusAnswer answer{.header = header,
                      .version = cluster::to_string(cluster::kServerVersion),
                      .node = context_.node.status(),
                      .db = context_.node.db_status(),
                      .quota_bytes = 0,
                      .downgrade = cluster->downgrade,
                      .errors = {}};
  answer.quota_bytes = answer.db.quota;
  if (*wants_version) answer.etcdpp_version = context_.options.etcdpp_version;
  if (answer.node.leader == MemberId()) answer.errors.push_back(text_of(Error{Errc::kNoLeader}));
  for (const cluster::Alarm& alarm : cluster->alarms) answer.errors.push_back(describe(alarm));
  std::string condition = describe_condition(context_.node.integrity());
  if (!condition.empty()) answer.errors.push_back(std::move(condition));
  replies_.answer(std::move(call), RequestType::kOther, encode_status(answer));
}

void Maintenance::defragment(rpc::UnaryCall call) {
  if (!admit(call, ForLearner::kAllowed)) return;
  context_.logger.info("starting defragment");
  if (context_.options.health_stops_on_defragment) health_.set_not_serving("defrag is active");
  context_.metrics.defragment_inflight.set(1);
  const std::int64_t deadline_ns = call.info().deadline_ns;
  context_.node.defragment(deadline_ns, [this, call = std::move(call)](Status done) mutable {
    context_.metrics.defragment_inflight.set(0);
    health_.set_serving();
    if (!done) {
      context_.logger.warn("failed to defragment", {base::LogField(done.error())});
      return replies_.answer(std::move(call), RequestType::kOther, fail(done.error()));
    }
    context_.logger.info("finished defragment");
    replies_.answer(std::move(call), RequestType::kOther, base::Rope());
  });
}

void Maintenance::hash(rpc::UnaryCall call) {
  if (!admit(call, ForLearner::kAllowed)) return;
  const apply::ResponseHeader header = header_now();
  const std::int64_t deadline_ns = call.info().deadline_ns;
  context_.node.hash(deadline_ns, [this, header,
                                   call = std::move(call)](Result<std::uint32_t> hash) mutable {
    context_.metrics.hash_seconds.observe(static_cast<double>(replies_.since_start_ns(call)) * kSecondsPerNs);
    if (!hash) return replies_.answer(std::move(call), RequestType::kOther, fail(hash.error()));
    replies_.answer(std::move(call), RequestType::kOther, encode_hash(header, *hash));
  });
}

void Maintenance::hash_kv(rpc::UnaryCall call) {
  const auto revision = decode_hash_kv(call.request().view());
  if (!revision) return replies_.refuse(std::move(call), malformed_request(revision.error()));
  if (!admit(call, ForLearner::kAllowed)) return;
  const apply::ResponseHeader header = header_now();
  const std::int64_t deadline_ns = call.info().deadline_ns;
  context_.node.hash_kv(
      *revision, deadline_ns,
      [this, header, call = std::move(call)](Result<node::HashKvResult> result) mutable {
        context_.metrics.hash_revision_seconds.observe(
            static_cast<double>(replies_.since_start_ns(call)) * kSecondsPerNs);
        if (!result)
          return replies_.answer(std::move(call), RequestType::kOther, fail(result.error()));
        apply::ResponseHeader now = header;
        now.revision = result->current_revision;
        replies_.answer(std::move(call), RequestType::kOther, encode_hash_kv(now, *result));
      });
}

void Maintenance::snapshot(rpc::StreamCall call, base::SharedBytes request) {
  auto admitted = gate_.admit_stream(call, ForLearner::kAllowed);
  if (!admitted) return;
  const auto check = decode_snapshot(request.view());
  if (!check) return call.finish(malformed_request(check.error()));
  std::make_shared<SnapshotSender>(context_, std::move(call), std::move(*admitted), *check)
      ->start();
}

void Maintenance::move_leader(rpc::UnaryCall call) {
  const auto target = decode_move_leader(call.request().view());
  if (!target) return replies_.refuse(std::move(call), malformed_request(target.error()));
  if (!admit(call)) return;
  const node::NodeStatus status = context_.node.status();
  if (status.leader != status.member_id) return replies_.refuse(std::move(call), Error{Errc::kNotLeader});
  const auto cluster = context_.node.cluster();
  const cluster::Member* member = cluster->find(*target);
  if (member == nullptr || member->is_learner) return replies_.refuse(std::move(call), Error{Errc::kBadLeaderTransferee});
  if (*target == status.member_id) return replies_.answer(std::move(call), RequestType::kOther, base::Rope());
  const std::int64_t deadline_ns = call.info().deadline_ns;
  context_.node.move_leader(*target, deadline_ns, [this, call = std::move(call)](Status moved) mutable {
    if (!moved) return replies_.answer(std::move(call), RequestType::kOther, fail(moved.error()));
    replies_.answer(std::move(call), RequestType::kOther, base::Rope());
  });
}

void Maintenance::downgrade(rpc::UnaryCall call) {
  const auto request = decode_downgrade(call.request().view());
  if (!request) return replies_.refuse(std::move(call), malformed_request(request.error()));
  if (!admit(call)) return;
  using Action = DowngradeRequest::Action;
  if (request->action == Action::kCancel) {
    return after_barrier(std::move(call), [this](rpc::UnaryCall waited) { cancel_downgrade(std::move(waited)); });
  }
  if (request->action != Action::kValidate && request->action != Action::kEnable) {
    return replies_.refuse(std::move(call), Error{Errc::kUnknownMethod});
  }
  const auto target = parse_downgrade_target(request->version);
  if (!target) return refuse_downgrade(std::move(call), target.error());
  if (context_.node.cluster()->cluster_version.empty()) {
    return replies_.refuse(std::move(call), Error{Errc::kClusterVersionUnavailable});
  }
  after_barrier(std::move(call), [this, target = *target](rpc::UnaryCall waited) { validate_downgrade(std::move(waited), target); });
}

void Maintenance::after_barrier(rpc::UnaryCall call, base::UniqueFunction<void(rpc::UnaryCall)> next) {
  const rpc::CallInfo& info = call.info();
  context_.lanes.here().read_barrier(
      info, [this, call = std::move(call), next = std::move(next)](const Status& barrier) mutable {
        if (!barrier)
          return replies_.answer(std::move(call), RequestType::kOther, fail(barrier.error()));
        next(std::move(call));
      });
}

void Maintenance::validate_downgrade(rpc::UnaryCall call, const cluster::Version& target) {
  const auto cluster = context_.node.cluster();
  const auto present = cluster::parse_version(cluster->cluster_version);
  if (!present || !cluster::is_one_minor_lower(target, *present) || target < cluster::kOldestPeer) {
    return refuse_downgrade(std::move(call), Error{Errc::kInvalidDowngradeTargetVersion});
  }
  if (cluster->downgrade.enabled) return refuse_downgrade(std::move(call), Error{Errc::kDowngradeInProcess});
  const auto request = decode_downgrade(call.request().view());
  if (request && request->action == DowngradeRequest::Action::kEnable) return begin_downgrade(std::move(call), target);
  answer_downgrade(std::move(call));
}

// Only a request to begin one has a line, as in etcd.
void Maintenance::refuse_downgrade(rpc::UnaryCall call, const Error& why) {
  const auto request = decode_downgrade(call.request().view());
  if (request && request->action == DowngradeRequest::Action::kEnable) {
    context_.logger.warn("reject downgrade request", {{"error", text_of(why)}});
  }
  replies_.refuse(std::move(call), why);
}

// The leader lowers the cluster version as soon as this is applied.
void Maintenance::begin_downgrade(rpc::UnaryCall call, const cluster::Version& target) {
  Lane& lane = context_.lanes.here();
  const std::int64_t deadline_ns = call.info().deadline_ns;
  auto done = [this, &lane, call = std::move(call)](const Result<base::Rope>& response) mutable {
    if (!response) return replies_.answer(std::move(call), RequestType::kOther, fail(response.error()));
    lane.loop().post([this, call = std::move(call)]() mutable { answer_downgrade(std::move(call)); });
  };
  lane.propose({.kind = node::RequestKind::kDowngradeInfoSet,
                .request = base::SharedBytes(apply::encode_downgrade_info_set(true, cluster::to_string(target))),
                .deadline_ns = deadline_ns,
                .done = std::move(done)});
}

// As in etcd, calling off what is not under way is no error.
void Maintenance::cancel_downgrade(rpc::UnaryCall call) {
  if (!context_.node.cluster()->downgrade.enabled) {
    context_.logger.warn("failed to cancel downgrade", {base::LogField("error", text_of(Error{Errc::kNoInflightDowngrade}))});
    return answer_downgrade(std::move(call));
  }
  Lane& lane = context_.lanes.here();
  const std::int64_t deadline_ns = call.info().deadline_ns;
  auto done = [this, &lane, call = std::move(call)](Result<base::Rope> response) mutable {
    if (!response) context_.logger.warn("failed to cancel downgrade", {base::LogField(response.error())});
    lane.loop().post([this, call = std::move(call)]() mutable { answer_downgrade(std::move(call)); });
  };
  lane.propose({.kind = node::RequestKind::kDowngradeInfoSet,
                .request = base::SharedBytes(apply::encode_downgrade_info_set(false, "")),
                .deadline_ns = deadline_ns,
                .done = std::move(done)});
}

void Maintenance::answer_downgrade(rpc::UnaryCall call) {
  replies_.answer(
      std::move(call), RequestType::kOther,
      encode_downgrade(header_now(), short_version(context_.node.cluster()->cluster_version)));
}

Result<cluster::Version> parse_downgrade_target(const std::string& text) {
  auto version = cluster::parse_version(text);
  if (!version) version = cluster::parse_version(text + ".0");
  if (!version) return fail(Errc::kWrongDowngradeVersionFormat);
  return cluster::minor_of(*version);
}

}  // namespace etcd::api
