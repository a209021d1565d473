#include "api/redirect/redirector.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "api/client_kind.h"
#include "api/errors.h"
#include "api/redirect/needs.h"
#include "api/redirect/timeouts.h"
#include "rpc/service.h"

namespace etcd::api {

namespace {

constexpr int kTriesOfGoClient = 100;
// A hold takes at most this part of a call's remaining time.
constexpr int kPartsOfDeadline = 10;
// Without a quorum, other members may hold a call for this long before it comes back.
constexpr std::chrono::minutes kMaxHoldsElsewhere(2);
constexpr std::chrono::milliseconds kHeldPollInterval(20);
// All tries of a call have one deadline, but for the time on the wire. Calls with equal requests
// whose deadlines are so close count as one.
constexpr std::chrono::milliseconds kDeadlineStep(100);

// If the quorum is lost, a load balancer may refuse a new connection for as long as that lasts.
// gRPC's pause between dials would then grow to two minutes.
bool may_ask_to_reconnect(node::Outage outage) {
  return outage != node::Outage::kNoLeader && outage != node::Outage::kNone;
}

// A client that is asked to reconnect comes back from another port. Two tries may fall into
// different steps of the deadline, which only a client with many tries can afford.
std::uint64_t key_of_try(const rpc::CallInfo& call, std::string_view request, node::Outage outage) {
  const std::hash<std::string_view> hash;
  const std::uint64_t client =
      may_ask_to_reconnect(outage) ? hash(call.client().host) : hash(call.peer->address);
  const bool has_many_tries = requester_of(call) == node::Requester::kMovingClient;
  const auto step = has_many_tries ? std::chrono::nanoseconds(call.deadline_ns) / kDeadlineStep : 0;
  return (client + call.method->index) * 31 + hash(request) + static_cast<std::uint64_t>(step);
}

// A deadline identifies a call until it has passed. Without one, any equal request until
// `gap_ends` counts as a retry.
std::chrono::nanoseconds expiry_of(const rpc::CallInfo& call, std::chrono::nanoseconds gap_ends) {
  return call.deadline_ns == rpc::kNoDeadline ? gap_ends
                                              : std::chrono::nanoseconds(call.deadline_ns);
}

// Go's KeepAliveOnce fails with EOF if its stream ends before it has sent the request. Otherwise it
// retries without a limit, which suits only a call with a deadline.
void finish_stream(rpc::StreamCall& call, rpc::GrpcStatus status) {
  const rpc::CallInfo& info = call.info();
  if (status.refuses_stream || info.method->name != "LeaseKeepAlive" ||
      info.deadline_ns == rpc::kNoDeadline)
    return call.finish(std::move(status));
  // It finishes a copy of the call, because finishing destroys the events.
  const auto finish = [call, status](const auto&...) { rpc::StreamCall(call).finish(status); };
  call.set_events({.on_message = finish, .on_half_close = finish});
  call.read(1);
}

}  // namespace

// The held calls of a loop wake up together.
rpc::Task<std::optional<rpc::GrpcStatus>> Redirector::send_away(const rpc::UnaryCall& call,
                                                                Error reason) {
  Lane& lane = context_.lanes.here();
  const node::Outage outage = lane.status().outage;
  Verdict verdict = judge(call, reason, outage);
  verdict.status.asks_to_reconnect &= may_ask_to_reconnect(outage);
  for (const Duration until = now() + verdict.hold; now() < until;) {
    co_await lane.sleep_for(kHeldPollInterval - Duration(lane.loop().now_ns()) % kHeldPollInterval);
    if (call.is_cancelled() || is_stopped_) break;
    if (!obstacle_to(Needs::kLog, lane.status()) && !obstacle_to(Needs::kLeader, lane.status()))
      co_return std::nullopt;
  }
  context_.metrics.calls_sent_away.add();
  co_return std::move(verdict.status);
}

Redirector::Verdict Redirector::judge(const rpc::UnaryCall& call, const Error& reason,
                                      node::Outage outage) {
  const rpc::CallInfo& info = call.info();
  const std::string_view request = call.request().view();
  rpc::GrpcStatus status = status_that_moves(kind_of_client(info.metadata), text_of(reason));
  const node::Requester requester = requester_of(info);
  if (requester == node::Requester::kMovingClient) {
    return retries_.count(key_of_try(info, request, outage), now(), [&](Retries::Tries& tries) {
      return judge_one_of_many_tries(call, std::move(status), outage, tries);
    });
  }
  if (requester == node::Requester::kOnceMovingClient && !is_retry(info, request, outage))
    return {std::move(status)};
  status.refuses_stream = false;
  status.asks_to_reconnect = true;
  return {std::move(status), node::will_last(outage) ? Duration() : request_timeout_};
}

// Two calls with one key are common, so the first two tries are never held. A hold is no longer
// than the call's age, so a call loses little time here if an election ends elsewhere.
Redirector::Verdict Redirector::judge_one_of_many_tries(const rpc::UnaryCall& call,
                                                        rpc::GrpcStatus status, node::Outage outage,
                                                        Retries::Tries& tries) const {
  const rpc::CallInfo& info = call.info();
  const bool lacks_leader = outage == node::Outage::kNoLeader;
  // etcd's member that is behind lets reads wait, and times out writes.
  const bool outlasts_outage = lacks_leader ? is_retried_without_leader(call)
                                            : is_repeatable(info) || is_unrepeated_read(call);
  const Duration gap = lacks_leader && outlasts_outage ? kMaxHoldsElsewhere : max_round_trips_;
  const Duration age = now() - tries.first_at;
  tries.expires_at = expiry_of(info, now() + gap);
  if (tries.count <= 2 || age <= kDeadlineStep) return {std::move(status)};
  if (lacks_leader && !outlasts_outage && age >= election_timeout_)
    return {timeout_without_leader(call), request_timeout_};
  status.asks_to_reconnect = true;
  if (outage == node::Outage::kFenced) return {std::move(status)};
  Duration hold = request_timeout_ / kTriesOfGoClient;
  if (outlasts_outage) {
    const Duration part = Duration(info.deadline_ns - info.started_ns) / kPartsOfDeadline;
    const Duration limit = node::will_last(outage) ? election_timeout_ : max_hold_;
    hold = std::max(hold, std::min({part, age, limit}));
  }
  tries.expires_at = expiry_of(info, now() + hold + gap);
  // A proxy passes etcd's answer on to its clients, which may not want to wait any longer.
  if (lacks_leader && age + hold >= request_timeout_ && is_repeatable(info))
    status = timeout_without_leader(call);
  return {std::move(status), hold};
}

// gRPC's own retry follows at once. Go's KeepAlive reopens its stream after just over half a
// second, and should then move again. So a slower client is recognized only at its third try.
bool Redirector::is_retry(const rpc::CallInfo& call, std::string_view request,
                          node::Outage outage) {
  const Duration at_once = election_timeout_ / 2;
  const bool has_many_tries = requester_of(call) == node::Requester::kMovingClient;
  return retries_.count(key_of_try(call, request, outage), now(), [&](Retries::Tries& tries) {
    tries.expires_at =
        has_many_tries ? expiry_of(call, now() + max_round_trips_) : tries.first_at + at_once;
    return tries.count > 2 || (tries.count == 2 && now() - tries.first_at <= at_once);
  });
}

// gRPC retries a refused stream on the next connection without a new login. The client's own retry
// would log in at one of two members and open the stream at the other, for ever.
bool Redirector::sends_away(rpc::StreamCall& call, const Error& reason, std::string_view request) {
  const node::Outage outage = context_.lanes.here().status().outage;
  const node::Requester requester = requester_of(call.info());
  if (!leaves_at_obstacle(requester, outage)) return false;
  const bool is_first_try =
      requester != node::Requester::kWaitingClient && !is_retry(call.info(), request, outage);
  if (!is_first_try && !node::will_last(outage)) return false;
  rpc::GrpcStatus status = to_status(reason);
  status.refuses_stream = is_first_try || requester == node::Requester::kOnceMovingClient;
  // A client that retries by itself may pause for so long that each try looks like the first, as
  // Go's KeepAlive does. Without a GOAWAY, a load balancer would keep it on this member for ever.
  status.asks_to_reconnect =
      node::will_last(outage) && (!is_first_try || requester == node::Requester::kMovingClient);
  context_.metrics.calls_sent_away.add();
  finish_stream(call, std::move(status));
  return true;
}

bool Redirector::has_come_back(const rpc::CallInfo& call, std::string_view request) {
  const node::Outage outage = context_.lanes.here().status().outage;
  return !node::will_last(outage) && is_retry(call, request, outage);
}

// Only an outage that will last answers a retry differently from a first try.
void Redirector::send_away(rpc::StreamCall& call, const Error& reason) {
  if (node::will_last(context_.lanes.here().status().outage) && sends_away(call, reason)) return;
  rpc::GrpcStatus status = to_status(reason);
  status.refuses_stream = true;
  context_.metrics.calls_sent_away.add();
  call.finish(std::move(status));
}

}  // namespace etcd::api
