#include "api/gate.h"

#include <utility>

#include "api/client_kind.h"
#include "api/errors.h"
#include "api/fence.h"
#include "base/wire.h"

namespace etcd::api {

namespace {

constexpr std::string_view kClientVersionField = "client-api-version";

}  // namespace

Status Gate::admit_unary(const rpc::CallInfo& info, ForLearner for_learner, Needs needs) {
  Lane& lane = context_.lanes.here();
  TRY(admit(info, lane, lane.unary_counts, "unary", for_learner));
  if (lacks_required_leader(info, Needs::kLog, lane.status())) return fail(Errc::kNoLeader);
  if (std::optional<Error> obstacle = obstacle_to(needs, lane.status())) {
    const bool moves = requester_of(info.metadata) == node::Requester::kMovingClient;
    if (moves || node::will_last(lane.status().outage)) return fail(std::move(*obstacle));
  }
  return check_rule(info);
}

// Go's client insists on a leader for all renewals, and would pause after kNoLeader.
std::optional<LeaderWatch> Gate::admit_stream(rpc::StreamCall call, ForLearner for_learner,
                                              Needs needs) {
  Lane& lane = context_.lanes.here();
  Status admitted = admit(call.info(), lane, lane.stream_counts, "stream", for_learner);
  if (!admitted && admitted.error().code == Errc::kCannotServe &&
      sends_away(call, admitted.error()))
    return std::nullopt;
  const bool lacks_leader = lacks_required_leader(call.info(), needs, lane.status());
  if (admitted && (!lacks_leader || needs == Needs::kLeader) && sends_away(call, needs))
    return std::nullopt;
  if (admitted) admitted = lacks_leader ? Status(fail(Errc::kNoLeader)) : check_rule(call.info());
  if (admitted) return streams_.watch(call, needs);
  call.finish(to_status(admitted.error()));
  return std::nullopt;
}

bool Gate::sends_away(rpc::StreamCall& call, Needs needs) {
  const std::optional<Error> obstacle = obstacle_to(needs, context_.lanes.here().status());
  return obstacle && sends_away(call, *obstacle);
}

bool Gate::sends_away(rpc::StreamCall& call, const Error& reason) {
  std::optional<rpc::GrpcStatus> status = redirector_.judge_stream(call.info(), reason);
  if (status) call.finish(std::move(*status));
  return status.has_value();
}

Status Gate::admit(const rpc::CallInfo& info, Lane& lane, Lane::RequestCounts& counts, const char* kind, ForLearner for_learner) {
  if (for_learner == ForLearner::kRefused && lane.status().is_learner &&
      !context_.options.is_replica)
    return fail(Errc::kNotSupportedForLearner);
  TRY(count(info, counts, kind));
  const Status open = check_not_fenced(context_.node);
  return open || passes_fence(*info.method) ? Status() : open;
}

Status Gate::check_rule(const rpc::CallInfo& info) {
  switch (rules_.at(info.method->index)) {
    case Rule::kKnown: return callers_.check_known(info);
    case Rule::kAdmin: return callers_.check_admin(info);
    case Rule::kAnybody:
    case Rule::kByKeys:
    case Rule::kByLog: break;
  }
  return {};
}

// Nearly all requests come from clients of one version.
Status Gate::count(const rpc::CallInfo& info, Lane::RequestCounts& counts, const char* kind) {
  const std::string_view version = info.metadata.find(kClientVersionField).value_or("unknown");
  if (version != counts.last_version || counts.by_version.empty()) {
    if (!base::is_utf8(version)) return fail(Errc::kInvalidClientApiVersion);
    const std::string label = counts.by_version.size() < kMaxVersions ? std::string(version) : "other";
    auto found = counts.by_version.find(std::string(version));
    if (found == counts.by_version.end()) {
      found = counts.by_version.emplace(label, context_.metrics.client_requests(kind, label)).first;
    }
    counts.last_version = found->first;
    counts.last = found->second;
  }
  counts.last.add();
  return {};
}

}  // namespace etcd::api
