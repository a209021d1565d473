#include "api/stream_guard.h"

#include <utility>
#include <vector>

#include "api/client_kind.h"
#include "api/errors.h"
#include "rpc/service.h"

namespace etcd::api {

namespace {

constexpr int kChecksWithoutLeader = 3;
constexpr std::chrono::milliseconds kOutageCheckInterval(200);
// A stream that has come back during an outage tries another member after so many election
// timeouts.
constexpr int kTimeoutsBetweenMoves = 5;

bool insists_on_leader(const rpc::CallInfo& call) {
  return call.metadata.find("hasleader") == "true";
}

}  // namespace

// Clients insist on a leader so that they do not wait for events that this member misses. A renewal
// reads no local state, so it passes a member that is behind.
bool lacks_required_leader(const rpc::CallInfo& call, Needs needs, const node::NodeStatus& status) {
  const bool is_behind = needs != Needs::kLeader && node::is_behind(status.stall);
  return (status.leader == MemberId() || is_behind) && insists_on_leader(call);
}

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

void StreamGuard::check_leader() {
  start(leader_timer_, election_timeout_);
  const node::NodeStatus status = context_.node.status();
  const bool has_leader = status.leader != MemberId();
  const bool gets_entries =
      has_leader && !node::is_behind(status.stall) && status.outage == node::Outage::kNone;
  checks_without_leader_ = has_leader ? 0 : checks_without_leader_ + 1;
  checks_without_entries_ = gets_entries ? 0 : checks_without_entries_ + 1;
  if (checks_without_entries_ < kChecksWithoutLeader) return;
  end_if([&](const Watched& stream) {
    const bool ends =
        insists_on_leader(stream.call.info()) &&
        (stream.needs != Needs::kLeader || checks_without_leader_ >= kChecksWithoutLeader);
    return ends ? std::optional(Error{Errc::kNoLeader}) : std::nullopt;
  });
}

void StreamGuard::check_outage() {
  start(outage_timer_, kOutageCheckInterval);
  const node::NodeStatus status = context_.node.status();
  const Duration now(context_.clock.monotonic_ns());
  if (!obstacle_to(Needs::kLog, status) && !obstacle_to(Needs::kLeader, status)) {
    served_at_ = now;
    return;
  }
  end_if([&](const Watched& stream) {
    std::optional<Error> obstacle = obstacle_to(stream.needs, status);
    if (!obstacle || !should_move(stream, status.outage, now)) return std::optional<Error>();
    context_.metrics.calls_sent_away.add();
    return obstacle;
  });
}

// Watches stay during a long election, when no member has events.
bool StreamGuard::should_move(const Watched& stream, node::Outage outage, Duration now) const {
  const rpc::CallInfo& call = stream.call.info();
  const Duration started(call.started_ns);
  if (started > served_at_ + kOutageCheckInterval &&
      now - started < kTimeoutsBetweenMoves * election_timeout_)
    return false;
  const bool is_known = kind_of_client(call.metadata) != ClientKind::kOther;
  if (stream.needs == Needs::kLeader) return is_known;
  if (insists_on_leader(call)) return false;
  if (node::will_last(outage)) return true;
  return is_known && call.method->name == "Watch" &&
         (outage != node::Outage::kNoLeader ||
          now - served_at_ >= kChecksWithoutLeader * election_timeout_);
}

void StreamGuard::end_if(const std::function<std::optional<Error>(const Watched&)>& reason_to_end) {
  std::vector<std::pair<Watched, Error>> ended;
  {
    const std::lock_guard lock(mutex_);
    std::erase_if(watched_, [&](const auto& entry) {
      const std::optional<Error> reason = reason_to_end(entry.second);
      if (reason) ended.emplace_back(entry.second, *reason);
      return reason.has_value();
    });
  }
  for (auto& [stream, reason] : ended) {
    rpc::GrpcStatus status = to_status(reason);
    status.asks_to_reconnect = reason.code == Errc::kCannotServe;
    if (status.asks_to_reconnect && stream.leave) {
      stream.leave(std::move(status));
    } else {
      stream.call.finish(std::move(status));
    }
  }
}

// The call is released outside the lock.
void StreamGuard::forget(std::uint64_t number) {
  std::map<std::uint64_t, Watched>::node_type gone;
  const std::lock_guard lock(mutex_);
  gone = watched_.extract(number);
}

}  // namespace etcd::api
