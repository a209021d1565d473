#include "api/redirect/redirector.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "api/client_kind.h"
#include "api/errors.h"
#include "api/redirect/needs.h"
#include "rpc/service.h"

namespace etcd::api {

namespace {

constexpr int kTriesOfGoClient = 100;
constexpr int kPartsOfDeadline = 20;
// A client may try each of five members, which hold its call for an election timeout.
constexpr int kTimeoutsOfMemory = 5;
constexpr std::chrono::milliseconds kHeldPollInterval(20);
// All tries of a call have one deadline, but for the time on the wire. Calls with equal requests
// whose deadlines are so close count as one.
constexpr std::chrono::milliseconds kDeadlineStep(100);
// gRPC repeats a refused stream without a pause, but may have to connect first.
constexpr std::chrono::milliseconds kStreamRetryTime(100);
constexpr std::chrono::seconds kJavaRetryTime(1);

// Go's client repeats these methods after a timeout, too, so they outlast a long outage.
constexpr std::array<std::string_view, 12> kRepeatableMethods = {
    "Alarm",      "Authenticate", "LeaseGrant", "LeaseLeases", "LeaseRevoke", "LeaseTimeToLive",
    "MemberList", "Range",        "RoleGet",    "RoleList",    "UserGet",     "UserList"};

bool is_repeatable(const rpc::CallInfo& call) {
  return std::ranges::find(kRepeatableMethods, call.method->name) != kRepeatableMethods.end();
}

std::uint64_t key_of_try(std::string_view client, const rpc::CallInfo& call,
                         std::string_view request) {
  const std::hash<std::string_view> hash;
  return (hash(client) + call.method->index) * 31 + hash(request);
}

}  // namespace

Redirector::Redirector(Context& context, Finish finish)
    : context_(context),
      finish_(std::move(finish)),
      retries_(kTimeoutsOfMemory * Duration(context.options.election_timeout_ns)) {
  for (const auto& lane : context.lanes.all())
    held_[lane.get()].timer.set_callback([this, &lane = *lane] { release(lane); });
}

// A call that comes from the node's threads has waited there, and needs no hold.
void Redirector::send_away(rpc::UnaryCall call, const Error& reason) {
  const rpc::CallInfo& info = call.info();
  const ClientKind kind = kind_of_client(info.metadata);
  const Duration now(context_.clock.monotonic_ns());
  Lane* const lane = context_.lanes.find_here();
  const node::Outage outage = (lane != nullptr ? lane->status() : context_.node.status()).outage;
  const std::uint64_t key = key_of_try(info.client().host, info, call.request().view());
  rpc::GrpcStatus status = status_that_moves(kind, text_of(reason));
  Duration wait{};
  if (kind == ClientKind::kOther) {
    status.asks_to_reconnect = true;
  } else if (kind != ClientKind::kJava) {
    const auto step = static_cast<std::uint64_t>(Duration(info.deadline_ns) / kDeadlineStep);
    const Duration age = retries_.age_of(key + step, now) - kDeadlineStep;
    status.asks_to_reconnect = age > Duration();
    if (outage != node::Outage::kFenced) wait = std::min(age, longest_hold(info));
  } else if (retries_.was_refused(key, kJavaRetryTime, now)) {
    status.refuses_stream = false;
    status.asks_to_reconnect = true;
    // jetcd itself repeats reads after an error.
    const Options& options = context_.options;
    if (!node::will_last(outage))
      wait =
          Duration(is_repeatable(info) ? options.election_timeout_ns : options.request_timeout_ns);
  }
  if (lane == nullptr || wait < std::chrono::milliseconds(1) || is_stopped_)
    return finish(std::move(call), std::move(status));
  hold(*lane, {std::move(call), std::move(status), now + wait});
}

Redirector::Duration Redirector::longest_hold(const rpc::CallInfo& call) const {
  const Duration for_write = Duration(context_.options.request_timeout_ns) / kTriesOfGoClient;
  if (!is_repeatable(call)) return for_write;
  const Duration part = Duration(call.deadline_ns - call.started_ns) / kPartsOfDeadline;
  return std::max(for_write, std::min(part, Duration(context_.options.election_timeout_ns)));
}

// gRPC's own retry takes the next connection without a new login. The client's retry would log in
// at one of two members and open the stream at the other, for ever.
std::optional<rpc::GrpcStatus> Redirector::judge_stream(const rpc::CallInfo& call,
                                                        const Error& reason) {
  rpc::GrpcStatus status = to_status(reason);
  status.refuses_stream =
      kind_of_client(call.metadata) != ClientKind::kOther &&
      !retries_.was_refused(key_of_try(call.peer->address, call, {}), kStreamRetryTime,
                            Duration(context_.clock.monotonic_ns()));
  status.asks_to_reconnect = !status.refuses_stream;
  if (!status.refuses_stream && !node::will_last(context_.lanes.here().status().outage))
    return std::nullopt;
  context_.metrics.calls_sent_away.add();
  return status;
}

void Redirector::hold(Lane& lane, Held held) {
  HeldCalls& of_lane = held_.at(&lane);
  of_lane.calls.push_back(std::move(held));
  if (of_lane.timer.started()) return;
  rpc::Loop& loop = lane.loop();
  loop.timers().start(of_lane.timer, loop.now_ns() + Duration(kHeldPollInterval).count());
}

void Redirector::release(Lane& lane) {
  const bool has_recovered =
      !obstacle_to(Needs::kLog, lane.status()) && !obstacle_to(Needs::kLeader, lane.status());
  for (Held& held : std::exchange(held_.at(&lane).calls, {})) {
    const bool is_over = held.call.is_cancelled() || is_stopped_;
    if (has_recovered && !is_over) {
      const auto& handler = std::get<rpc::UnaryHandler>(held.call.info().method->handler);
      handler(std::move(held.call));
    } else if (is_over || Duration(lane.loop().now_ns()) >= held.until) {
      finish(std::move(held.call), std::move(held.status));
    } else {
      hold(lane, std::move(held));
    }
  }
}

void Redirector::finish(rpc::UnaryCall call, rpc::GrpcStatus status) const {
  context_.metrics.calls_sent_away.add();
  finish_(std::move(call), std::move(status));
}

}  // namespace etcd::api
