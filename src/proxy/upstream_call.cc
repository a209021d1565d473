#include "proxy/upstream_call.h"

#include <algorithm>
#include <utility>

namespace etcd::proxy {

namespace {

constexpr int kMaxAttempts = 100;
constexpr std::chrono::milliseconds kRetryBackoff{25};

}  // namespace

// An event keeps the state alive, because its handler may destroy the UpstreamCall.
class UpstreamCall::State final : public Members::Observer,
                                  public std::enable_shared_from_this<State> {
 public:
  State(Members& members, Request request, Events events)
      : members_(members), request_(std::move(request)), events_(std::move(events)) {}

  void start() {
    id_ = members_.add(*this);
    rpc::Loop& loop = members_.loop();
    if (request_.deadline) loop.timers().start(deadline_, request_.deadline->count());
    if (request_.delay.count() == 0 && !is_too_large()) return attempt();
    start_timer(loop, backoff_, request_.delay);
  }

  void stop() {
    members_.remove(id_);
    deadline_.cancel();
    backoff_.cancel();
    abandon_attempt();
  }

  rpc::GrpcCall* call() { return call_.get(); }

 private:
  bool is_too_large() const { return request_.message.size() > members_.max_request_bytes(); }
  bool is_on_current_member() const { return member_ == members_.current(); }
  bool may_retry() const { return !has_response_ && attempts_ < kMaxAttempts; }

  void attempt() {
    if (is_too_large()) {
      return finish(
          {{rpc::GrpcCode::kResourceExhausted,
            "trying to send message larger than max (" + std::to_string(request_.message.size()) +
                " vs. " + std::to_string(members_.max_request_bytes()) + ")"}});
    }
    rpc::GrpcConnection* const connection = members_.current()->connection();
    if (connection == nullptr) return members_.wait_for_connection(id_);
    member_ = members_.current();
    disconnects_ = member_->disconnects();
    ++attempts_;
    call_ = connection->start(wire_request(), attempt_events());
  }

  rpc::GrpcConnection::Request wire_request() const {
    rpc::GrpcConnection::Request request{.path = std::string(request_.method.path),
                                         .metadata = {{"client-api-version", "3.7"}},
                                         .message = request_.message,
                                         .is_stream = request_.is_bidirectional};
    request.metadata.emplace_back(client::kRetriesUnsent);
    const Caller& caller = request_.caller;
    if (caller.requires_leader) request.metadata.emplace_back("hasleader", "true");
    if (!caller.token.empty()) request.metadata.emplace_back("token", caller.token);
    if (request_.deadline) {
      request.limit_ns = std::max(*request_.deadline - now(members_.loop()), Time(1)).count();
    }
    return request;
  }

  // An abandoned attempt may stay open for a moment, and its events are dropped.
  rpc::GrpcCallEvents attempt_events() {
    const auto if_active = [weak = weak_from_this(), attempt = attempts_] {
      std::shared_ptr<State> self = weak.lock();
      return self && self->call_ && self->attempts_ == attempt ? self : nullptr;
    };
    return {.on_message =
                [if_active](base::SharedBytes message) {
                  if (const auto self = if_active()) self->on_message(std::move(message));
                },
            .on_end =
                [if_active](rpc::GrpcEnd end) {
                  if (const auto self = if_active()) self->on_end(std::move(end));
                }};
  }

  void abandon_attempt() {
    if (call_ && !has_response_) members_.cancel_later(std::move(call_));
    call_.reset();
  }

  void on_message(base::SharedBytes message) {
    has_response_ = true;
    events_.on_message(std::move(message));
  }

  void on_end(rpc::GrpcEnd end) {
    call_.reset();
    const bool is_unready = client::is_from_unready_member(end.status);
    const bool is_stopping = end.status.message == client::kServerStopped;
    // A sound member also stops a stream whose user has lost a permission. The streams of other
    // users must not move then, because their tokens may have expired.
    if (is_unready && !(is_stopping && has_response_)) members_.note_unready(*member_);
    // A learner executes nothing, and the probes will soon find another member.
    const bool is_learner = end.status.message == client::kNotForLearner && members_.size() > 1;
    const bool had_no_effect = is_learner || client::is_sent_away(end.status);
    const bool is_interruption = client::is_connection_failure(end.status) || is_stopping ||
                                 had_no_effect || (is_unready && !is_on_current_member());
    const bool is_safe = request_.method.is_repeatable || !end.was_processed || had_no_effect;
    if (!is_interruption || !is_safe || !may_retry()) {
      return finish({std::move(end.status), is_interruption});
    }
    start_timer(members_.loop(), backoff_, is_on_current_member() ? kRetryBackoff : Time());
  }

  void on_members_changed() override {
    const auto alive = shared_from_this();
    if (!call_) {
      if (!backoff_.started()) attempt();
      return;
    }
    if (member_->disconnects() != disconnects_) {
      return on_end({{rpc::GrpcCode::kUnavailable, "the member does not answer"}});
    }
    const bool can_move =
        request_.is_bidirectional || (request_.method.is_repeatable && may_retry());
    if (is_on_current_member() || !can_move) return;
    abandon_attempt();
    on_end({{rpc::GrpcCode::kUnavailable, "the proxy has switched to another member"}});
  }

  void finish(End end) {
    const auto alive = shared_from_this();
    stop();
    events_.on_end(std::move(end));
  }

  Members& members_;
  const Request request_;
  Events events_;
  Members::ObserverId id_ = 0;
  std::shared_ptr<Member> member_;  // The latest attempt went to this member.
  std::uint64_t disconnects_ = 0;
  std::unique_ptr<rpc::GrpcCall> call_;
  int attempts_ = 0;
  bool has_response_ = false;
  rpc::Timer backoff_{[this] { attempt(); }};
  rpc::Timer deadline_{[this] {
    finish({{rpc::GrpcCode::kDeadlineExceeded, "context deadline exceeded"}});
  }};
};

UpstreamCall::UpstreamCall(Members& members, Request request, Events events)
    : state_(std::make_shared<State>(members, std::move(request), std::move(events))) {
  state_->start();
}

UpstreamCall::~UpstreamCall() {
  state_->stop();
}

void UpstreamCall::send(std::string_view message) {
  if (rpc::GrpcCall* const call = state_->call()) call->send(message);
}

void UpstreamCall::hold_responses(bool is_held) {
  if (rpc::GrpcCall* const call = state_->call()) call->hold_answers(is_held);
}

}  // namespace etcd::proxy
