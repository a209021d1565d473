#include "client/core.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/rng.h"
#include "client/encoding.h"

namespace etcd::client {

namespace {

constexpr std::int64_t kMillisecondNs = 1'000'000;
constexpr std::size_t kMostAttempts = 100;
// A watch is moved later than a request, because a move is not free: a cache lists its keys again,
// and a quiet watch may find its revision compacted.
constexpr std::chrono::seconds kMoveWatchAfter{2};

// These writes are retried after a failure, as in Go's client, but never while they are in flight.
constexpr std::array kRetriedWrites = {LeaseGrantRequest::kMethod.path,
                                       LeaseRevokeRequest::kMethod.path, AlarmRequest::kMethod.path,
                                       MoveLeaderRequest::kMethod.path};

Error error_of(const rpc::GrpcStatus& status) {
  return {static_cast<Code>(status.code), status.message};
}

constexpr std::string_view kOldRevision = "etcdserver: revision of auth store is old";

// Watches are refused with the status before it: "rpc error: code = Unauthenticated desc = ...".
bool speaks_of_a_stale_token(std::string_view message) {
  return message.ends_with("etcdserver: invalid auth token") || message.ends_with(kOldRevision) ||
         message.ends_with("etcdserver: user name is empty");
}

}  // namespace

Exchange::Exchange(Core& core, Spec spec, Events events)
    : core_(core),
      spec_(std::move(spec)),
      events_(std::move(events)),
      limit_([this] {
        end(Error{Code::kDeadlineExceeded, "context deadline exceeded"});
      }),
      pause_([this] { failure_ ? end(std::exchange(failure_, {})) : attempt(); }) {}

void Exchange::begin() {
  start_timeout();
  if (spec_.message.size() > core_.max_request_bytes_) {
    return end_soon({Code::kResourceExhausted, "trying to send message larger than max (" +
                                                   std::to_string(spec_.message.size()) + " vs. " +
                                                   std::to_string(core_.max_request_bytes_) + ")"});
  }
  attempt();
}

void Exchange::start_timeout() {
  const std::int64_t connect_ns = core_.connections_.settings().connect_timeout_ns;
  if (connect_ns > 0 && !core_.connections_.has_ever_connected()) {
    const std::int64_t now_ns = core_.loop_.clock().monotonic_ns();
    postponed_at_ns_ = now_ns;
    std::erase_if(core_.postponed_, [](const auto& one) { return one.expired(); });
    core_.postponed_.push_back(weak_from_this());
    return core_.loop_.timers().start(limit_, now_ns + connect_ns);
  }
  limit_.cancel();
  if (until_ns_ != 0) core_.loop_.timers().start(limit_, until_ns_);
}

void Exchange::send(std::string_view message) {
  if (in_flight_.empty()) return;
  Attempt& attempt = in_flight_.front();
  sent_at_ = attempt.sent_at = LeaseClock::now();
  attempt.health.expect_answer();
  attempt.call->send(message);
}

bool Exchange::renew_login_after(std::string_view message) {
  // Users who are named by their certificate have no token to renew: asking again is enough.
  if (token_.empty() && message.ends_with(kOldRevision)) return true;
  return speaks_of_a_stale_token(message) && core_.renew(token_);
}

void Exchange::attempt() {
  if (!spec_.is_login && core_.needs_login()) return core_.wait_for_login(*this);
  rpc::GrpcConnection* const connection = core_.connections_.pick();
  if (connection != nullptr) return start_on(*connection);
  if (core_.connections_.is_hopeless()) {
    return end_soon({Code::kDeadlineExceeded, "context deadline exceeded"});
  }
  core_.wait(*this);
}

void Exchange::start_on(rpc::GrpcConnection& connection) {
  ++attempts_;
  rpc::GrpcConnection::Request request{.path = std::string(spec_.method.path),
                                       .message = spec_.message};
  request.is_stream = spec_.kind == Kind::kTwoStreams;
  request.metadata = {{"client-api-version", "3.7"}, kRetriesUnsent};
  if (spec_.needs_leader) request.metadata.emplace_back("hasleader", "true");
  using Monitored = HealthMonitor::Entry::Kind;
  Attempt& attempt =
      in_flight_.emplace_back(core_.connections_.monitor_of(connection),
                              spec_.is_watch ? Monitored::kWatch : Monitored::kRequest, trouble_);
  if (!spec_.is_login) attempt.token = core_.login_.token;
  if (!attempt.token.empty()) request.metadata.emplace_back("token", attempt.token);
  sent_at_ = attempt.sent_at;
  if (until_ns_ != 0) request.limit_ns = until_ns_ - core_.loop_.clock().monotonic_ns();
  attempt.call = connection.start(
      request,
      {[this, &attempt](base::SharedBytes message) { on_message(attempt, std::move(message)); },
       [this, &attempt](const rpc::GrpcEnd& end) { on_end(attempt, end); }});
}

void Exchange::note_answer(Attempt& attempt) {
  attempt.health.note_answer();
  if (has_answer_) return;
  token_ = std::move(attempt.token);
  sent_at_ = attempt.sent_at;
}

void Exchange::on_message(Attempt& attempt, base::SharedBytes message) {
  const auto alive = shared_from_this();
  note_answer(attempt);
  has_answer_ = true;
  in_flight_.remove_if([&](const Attempt& other) { return &other != &attempt; });
  events_.on_message(std::move(message));
}

void Exchange::on_end(Attempt& attempt, const rpc::GrpcEnd& end) {
  const auto alive = shared_from_this();
  note_answer(attempt);
  in_flight_.remove_if([&](const Attempt& other) { return &other == &attempt; });
  if (end.status.ok()) return this->end({});
  const bool may_repeat = !has_answer_ && attempts_ < kMostAttempts;
  if (may_repeat && renew_login_after(end.status.message)) {
    in_flight_.clear();
    return pause_and_repeat();
  }
  if (!may_repeat || !is_worth_repeating(end)) return this->end(error_of(end.status));
  last_trouble_ = end.status.message;
  core_.connections_.turn();
  if (in_flight_.empty()) pause_and_repeat();
}

// The earlier attempts stay in flight, because their members may only be slow.
void Exchange::avoid_unhealthy_member() {
  const auto has_trouble = [](const Attempt& attempt) { return attempt.health.has_trouble(); };
  if (in_flight_.empty() || !std::ranges::all_of(in_flight_, has_trouble)) return;
  if (has_answer_ || spec_.may_be_abandoned) {
    has_left_member_ = should_leave(in_flight_.front().health);
    if (has_left_member_) end(Error{Code::kUnavailable, "the member does not answer"});
    return;
  }
  rpc::GrpcConnection* const other = may_duplicate() ? core_.connections_.pick_healthy() : nullptr;
  if (other == nullptr) return;
  was_duplicated_ = true;
  start_on(*other);
}

bool Exchange::may_duplicate() const {
  if (attempts_ >= kMostAttempts || (!spec_.is_login && core_.needs_login())) return false;
  return spec_.is_idempotent ||
         (spec_.method.is_repeatable && std::ranges::count(kRetriedWrites, spec_.method.path) == 0);
}

// A member without a leader ends its watches itself.
bool Exchange::should_leave(const HealthMonitor::Entry& health) {
  if (spec_.may_be_abandoned) {
    return !has_answer_ && health.silence() >= HealthMonitor::kSilentAfter &&
           core_.connections_.verify_any();
  }
  if (spec_.kind != Kind::kTwoStreams) return false;
  if (spec_.is_watch) return health.silence() >= kMoveWatchAfter && core_.connections_.verify_any();
  return health.is_waiting() && core_.connections_.pick_healthy() != nullptr;
}

bool Exchange::is_worth_repeating(const rpc::GrpcEnd& end) const {
  const bool is_learner = end.status.message == kNotForLearner;
  if (is_learner) return core_.connections_.count() > 1;
  if (!end.was_processed || is_sent_away(end.status)) return true;
  return spec_.method.is_repeatable && end.status.code == rpc::GrpcCode::kUnavailable;
}

// Each quorum of endpoints is asked without a pause.
void Exchange::pause_and_repeat() {
  const std::size_t quorum = core_.connections_.count() / 2 + 1;
  const std::int64_t now_ns = core_.loop_.clock().monotonic_ns();
  base::Rng jitter(static_cast<std::uint64_t>(now_ns));
  const auto pause_ns =
      22 * kMillisecondNs + static_cast<std::int64_t>(jitter.below(5 * kMillisecondNs));
  core_.loop_.timers().start(pause_, attempts_ % quorum == 0 ? now_ns + pause_ns : now_ns);
}

void Exchange::end_soon(Error error) {
  failure_ = std::move(error);
  core_.loop_.timers().start(pause_, 0);
}

void Exchange::end(std::optional<Error> error) {
  const auto alive = weak_from_this().lock();
  limit_.cancel();
  pause_.cancel();
  in_flight_.clear();
  if (error && error->code == Code::kDeadlineExceeded && error->reason.empty()) {
    error->reason = last_trouble_.empty() ? core_.connections_.trouble() : last_trouble_;
  }
  auto told = std::exchange(events_.on_end, {});
  if (told) told(std::move(error));
}

Core::Core(rpc::Loop& loop, Connections::Settings connections, Login login,
           std::size_t max_request_bytes)
    : loop_(loop),
      login_(std::move(login)),
      max_request_bytes_(max_request_bytes),
      has_token_(!login_.token.empty()),
      connections_(loop, std::move(connections), [this] { on_connections_changed(); }) {}

void Core::on_connections_changed() {
  if (connections_.has_ever_connected()) start_postponed_timeouts();
  resume(waiting_);
}

void Core::start_postponed_timeouts() {
  for (const auto& one : std::exchange(postponed_, {})) {
    const auto exchange = one.lock();
    if (!exchange || !exchange->events_.on_end) continue;
    if (exchange->until_ns_ != 0)
      exchange->until_ns_ += loop_.clock().monotonic_ns() - exchange->postponed_at_ns_;
    exchange->start_timeout();
  }
}

std::unique_ptr<Core> Core::with_token(std::string token) const {
  Connections::Settings connections = connections_.settings();
  connections.uses_all = false;
  return std::make_unique<Core>(loop_, std::move(connections), Login{.token = std::move(token)},
                                max_request_bytes_);
}

std::shared_ptr<Exchange> Core::start(Exchange::Spec spec, Exchange::Events events) {
  auto exchange = std::make_shared<Exchange>(*this, std::move(spec), std::move(events));
  exchange->begin();
  return exchange;
}

void Core::wait(Exchange& exchange) {
  waiting_.push_back(exchange.weak_from_this());
}

void Core::resume(std::vector<std::weak_ptr<Exchange>>& waiting) {
  for (const auto& one : std::exchange(waiting, {})) {
    if (const auto exchange = one.lock(); exchange && exchange->events_.on_end) exchange->attempt();
  }
}

void Core::wait_for_login(Exchange& exchange) {
  waiting_for_login_.push_back(exchange.weak_from_this());
  if (logins_.empty()) log_in(0, [](const std::optional<Error>&) {});
}

void Core::end_wait_for_login(const std::optional<Error>& error, bool has_time_limit) {
  if (error && !logins_.empty()) return;  // another one may succeed
  // The time limit of a login is not that of the requests: they start another login.
  const bool is_too_late = error && error->code == Code::kDeadlineExceeded && has_time_limit;
  if (!error || is_too_late) return resume(waiting_for_login_);
  for (const auto& one : std::exchange(waiting_for_login_, {})) {
    if (const auto waiting = one.lock()) waiting->end(*error);
  }
}

void Core::log_in(std::int64_t until_ns, base::UniqueFunction<void(std::optional<Error>)> on_end) {
  const AuthenticateRequest request{login_.user, login_.password};
  const auto login = logins_.emplace(logins_.end());
  auto finish = [this, login, has_time_limit = until_ns != 0,
                 on_end = std::move(on_end)](std::optional<Error> error) mutable {
    logins_.erase(login);
    // Where users are not asked for there is nothing to log in to.
    if (error && error->message == "etcdserver: authentication is not enabled") error.reset();
    if (!error) has_token_ = true;
    end_wait_for_login(error, has_time_limit);
    on_end(std::move(error));
  };
  const auto take_token = [this](const base::SharedBytes& message) {
    AuthenticateResponse response;
    if (decode(message.view(), response)) login_.token = response.token;
  };
  Exchange::Spec spec{
      .method = AuthenticateRequest::kMethod, .message = encode(request), .until_ns = until_ns};
  spec.is_login = true;
  *login = start(std::move(spec), {take_token, std::move(finish)});
}

bool Core::renew(std::string_view token) {
  if (login_.user.empty() || login_.password.empty()) return false;
  if (token != login_.token) return true;  // somebody else has renewed it
  has_token_ = false;
  login_.token.clear();
  return true;
}

}  // namespace etcd::client
