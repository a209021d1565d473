#include "api/admission/stream_guard.h"

#include <utility>
#include <vector>

#include "api/auth/callers.h"
#include "api/client_kind.h"
#include "api/errors.h"
#include "rpc/service.h"

namespace etcd::api {

namespace {

constexpr int kChecksWithoutLeader = 3;
constexpr std::chrono::milliseconds kOutageCheckInterval(200);

bool insists_on_leader(const rpc::CallInfo& call) {
  return call.metadata.find("hasleader") == "true";
}

// Go's client logs in before it reopens a stream. Without a quorum that login fails, and the
// application would never get etcd's "no leader". So check_outage() gives that answer instead.
bool moves_renewals(const rpc::CallInfo& call, node::Outage outage) {
  if (outage == node::Outage::kNoLeader && token_of(call.metadata)) return false;
  return leaves_at_obstacle(requester_of(call), outage);
}

}  // namespace

LeaderWatch::LeaderWatch(LeaderWatch&& other) noexcept
    : guard_(std::exchange(other.guard_, nullptr)), number_(other.number_) {}

LeaderWatch& LeaderWatch::operator=(LeaderWatch&& other) noexcept {
  if (this != &other) {
    if (guard_ != nullptr) guard_->forget(number_);
    guard_ = std::exchange(other.guard_, nullptr);
    number_ = other.number_;
  }
  return *this;
}

LeaderWatch::~LeaderWatch() {
  if (guard_ != nullptr) guard_->forget(number_);
}

void LeaderWatch::on_leave(std::function<void(rpc::GrpcStatus)> leave) {
  if (guard_ == nullptr) return;
  const std::lock_guard lock(guard_->mutex_);
  const auto found = guard_->watched_.find(number_);
  if (found != guard_->watched_.end()) found->second.leave = std::move(leave);
}

StreamGuard::StreamGuard(Context& context)
    : context_(context), election_timeout_(context.options.election_timeout_ns) {
  start(leader_timer_, election_timeout_);
  start(outage_timer_, kOutageCheckInterval);
}

void StreamGuard::start(rpc::Timer& timer, Duration after) const {
  rpc::Loop& loop = context_.lanes.first().loop();
  loop.timers().start(timer, loop.now_ns() + after.count());
}

LeaderWatch StreamGuard::watch(const rpc::StreamCall& call, Needs needs) {
  if (needs == Needs::kNothing && !insists_on_leader(call.info())) return {};
  const std::lock_guard lock(mutex_);
  watched_.emplace(++watches_made_, Watched{call, needs});
  return {this, watches_made_};
}

bool StreamGuard::lacks_required_leader(const rpc::CallInfo& call) const {
  const node::NodeStatus& status = context_.lanes.here().status();
  const bool has_leader = status.leader != MemberId();
  if ((has_leader && !node::is_behind(status.stall)) || !insists_on_leader(call)) return false;
  const rpc::Method& method = *call.method;
  // Watchers and probes insist on a leader to avoid a member that misses events.
  if (has_leader) return method.name == "Watch" || method.service == "grpc.health.v1.Health";
  // We notice a dead leader at once. etcd's followers admit calls for another election timeout.
  if (status.outage == node::Outage::kNone) return Duration(call.started_ns) >= grace_ends_.load();
  // The renewals that check_outage() has sent away come back as new streams. They must not get
  // kNoLeader sooner than if they had stayed.
  const bool may_have_come_back =
      method.name == "LeaseKeepAlive" && moves_renewals(call, status.outage);
  return !may_have_come_back || checks_without_leader_ >= kChecksWithoutLeader;
}

void StreamGuard::check_leader() {
  start(leader_timer_, election_timeout_);
  const node::NodeStatus status = context_.node.status();
  const bool has_leader = status.leader != MemberId();
  const bool gets_entries =
      has_leader && !node::is_behind(status.stall) && status.outage == node::Outage::kNone;
  checks_without_leader_ = has_leader ? 0 : checks_without_leader_ + 1;
  checks_without_entries_ = gets_entries ? 0 : checks_without_entries_ + 1;
  if (checks_without_entries_ < kChecksWithoutLeader) return;
  const auto ends = [&](const Watched& stream) {
    return insists_on_leader(stream.call.info()) &&
           (stream.needs != Needs::kLeader || checks_without_leader_ >= kChecksWithoutLeader);
  };
  for (Watched& stream : take_if(ends)) stream.call.finish(to_status(Error{Errc::kNoLeader}));
}

void StreamGuard::check_outage() {
  start(outage_timer_, kOutageCheckInterval);
  const node::NodeStatus status = context_.node.status();
  if (status.leader != MemberId())
    grace_ends_ = Duration(context_.clock.monotonic_ns()) + election_timeout_;
  if (status.outage == node::Outage::kDiskFull) {
    send_away_if(node::error_of(status.outage), status.outage, [](const Watched& stream) {
      return stream.needs == Needs::kLog && !insists_on_leader(stream.call.info());
    });
  }
  // Renewals are sent away only when the obstacle appears, so a stream that comes back stays.
  const std::optional<Error> obstacle = obstacle_to(Needs::kLeader, status);
  if (std::exchange(reaches_leader_, !obstacle) && obstacle) {
    send_away_if(*obstacle, status.outage, [&](const Watched& stream) {
      return stream.needs == Needs::kLeader && moves_renewals(stream.call.info(), status.outage);
    });
    send_away_if(Error{Errc::kNoLeader}, status.outage, [](const Watched& stream) {
      const rpc::CallInfo& call = stream.call.info();
      return stream.needs == Needs::kLeader && insists_on_leader(call) &&
             requester_of(call) == node::Requester::kMovingClient;
    });
  }
}

void StreamGuard::send_away_if(const Error& reason, node::Outage outage, const Filter& leaves) {
  rpc::GrpcStatus status = to_status(reason);
  status.asks_to_reconnect = outage != node::Outage::kNoLeader;
  for (Watched& stream : take_if(leaves)) {
    context_.metrics.calls_sent_away.add();
    stream.leave ? stream.leave(status) : stream.call.finish(status);
  }
}

std::vector<StreamGuard::Watched> StreamGuard::take_if(const Filter& is_taken) {
  std::vector<Watched> taken;
  const std::lock_guard lock(mutex_);
  std::erase_if(watched_, [&](const auto& entry) {
    if (!is_taken(entry.second)) return false;
    taken.push_back(entry.second);
    return true;
  });
  return taken;
}

// The call is released outside the lock.
void StreamGuard::forget(std::uint64_t number) {
  std::map<std::uint64_t, Watched>::node_type gone;
  const std::lock_guard lock(mutex_);
  gone = watched_.extract(number);
}

}  // namespace etcd::api
