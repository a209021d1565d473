#include "api/admission/gate.h"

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
  if (streams_.lacks_required_leader(info)) return fail(Errc::kNoLeader);
  std::optional<Error> obstacle = obstacle_to(needs, lane.status());
  if (obstacle && leaves_at_obstacle(requester_of(info), lane.status().outage))
    return fail(std::move(*obstacle));
  return check_rule(info);
}

std::optional<LeaderWatch> Gate::admit_stream(rpc::StreamCall call, ForLearner for_learner,
                                              Needs needs) {
  Lane& lane = context_.lanes.here();
  Status admitted = admit(call.info(), lane, lane.stream_counts, "stream", for_learner);
  if (!admitted && admitted.error().code == Errc::kCannotServe &&
      redirector_.sends_away(call, admitted.error()))
    return std::nullopt;
  if (admitted && streams_.lacks_required_leader(call.info())) admitted = fail(Errc::kNoLeader);
  if (admitted && sends_away(call, needs)) return std::nullopt;
  if (admitted) admitted = check_rule(call.info());
  if (admitted) return streams_.watch(call, needs);
  call.finish(to_status(admitted.error()));
  return std::nullopt;
}

bool Gate::sends_away(rpc::StreamCall& call, Needs needs, std::string_view request) {
  const std::optional<Error> obstacle = obstacle_to(needs, context_.lanes.here().status());
  return obstacle && redirector_.sends_away(call, *obstacle, request);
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
