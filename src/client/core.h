// Core: what all requests of one client share: connections, the login, and the exchanges that wait
// for them. Exchange: one request of any kind on its way, through repetitions, to its end.
//
// Owner: a Client, on its loop's thread. Nothing blocks. Repetitions follow etcd's own client: what
// may be repeated goes on while the server is unavailable, all else only if no server has begun
// with it. If a member hangs, a read is also sent to another member, and the first answer wins. A
// stream ends with kUnavailable, so that its owner opens it elsewhere. A write stays where it is.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/unique_function.h"
#include "client/connections.h"
#include "client/error.h"
#include "client/lease_clock.h"
#include "client/messages.h"

namespace etcd::client {

class Core;

class Exchange : public std::enable_shared_from_this<Exchange> {
 public:
  enum class Kind : std::uint8_t { kUnary, kAnswerStream, kTwoStreams };
  struct Spec {
    Method method;
    std::string message = {};
    Kind kind = Kind::kUnary;
    std::int64_t until_ns = 0;  // monotonic; 0: no limit
    bool needs_leader = false;  // a member without a leader ends the stream
    bool is_login = false;
    bool is_watch = false;          // The server sends messages unasked.
    bool is_idempotent = false;     // A second execution changes nothing, however late it is.
    bool may_be_abandoned = false;  // If its member hangs, it ends with an unknown outcome.
  };
  struct Events {
    base::UniqueFunction<void(base::SharedBytes message)> on_message;
    base::UniqueFunction<void(std::optional<Error> error)> on_end;  // once, the last event
  };

  Exchange(Core& core, Spec spec, Events events);

  // Events never come from within; a handler may drop the exchange, which gives it up.
  void begin();
  void send(std::string_view message);  // only for kTwoStreams, once the first answer is there
  // The server has ended a stream, or a watch on it, with `message`. Returns true if that was due
  // to the login: then the next exchange begins with a new one.
  bool renew_login_after(std::string_view message);
  // When the last message was sent.
  LeaseClock::time_point sent_at() const { return sent_at_; }
  // True if the request was in flight on two members at once, so that both may execute it.
  bool was_duplicated() const { return was_duplicated_; }
  // True if it has ended because its member hangs, and another member can take over at once.
  bool has_left_member() const { return has_left_member_; }
  // As GrpcCall, for answers that are read slowly.
  void hold_answers(bool held_up) {
    for (const Attempt& attempt : in_flight_) attempt.call->hold_answers(held_up);
  }

 private:
  friend class Core;

  // The request on one connection.
  struct Attempt {
    Attempt(const std::shared_ptr<HealthMonitor>& monitor, HealthMonitor::Entry::Kind kind,
            rpc::Timer& on_trouble)
        : health(monitor, kind, on_trouble) {}

    HealthMonitor::Entry health;
    std::unique_ptr<rpc::GrpcCall> call;
    std::string token;
    LeaseClock::time_point sent_at = LeaseClock::now();
  };

  void start_timeout();
  void attempt();
  void start_on(rpc::GrpcConnection& connection);
  void on_message(Attempt& attempt, base::SharedBytes message);
  void on_end(Attempt& attempt, const rpc::GrpcEnd& end);
  void note_answer(Attempt& attempt);
  void avoid_unhealthy_member();
  bool may_duplicate() const;
  bool should_leave(const HealthMonitor::Entry& health);
  bool is_worth_repeating(const rpc::GrpcEnd& end) const;
  void pause_and_repeat();
  void end(std::optional<Error> error);
  void end_soon(Error error);

  Core& core_;
  const Spec spec_;
  std::int64_t until_ns_ = spec_.until_ns;
  std::int64_t postponed_at_ns_ = 0;  // Since then it has waited for the first connection.
  Events events_;
  rpc::Timer trouble_{[this] { avoid_unhealthy_member(); }};
  std::list<Attempt> in_flight_;  // At most one for each member; only one after the first answer.
  std::string token_;             // that the last answered call was sent with
  LeaseClock::time_point sent_at_;
  rpc::Timer limit_;
  rpc::Timer pause_;
  std::optional<Error> failure_;  // what pause_ ends it with
  std::string last_trouble_;
  bool has_answer_ = false;
  bool was_duplicated_ = false;
  bool has_left_member_ = false;
  std::size_t attempts_ = 0;
};

class Core {
 public:
  struct Login {
    std::string user = {};
    std::string password = {};
    std::string token = {};  // ready-made; instead of the two
  };
  Core(rpc::Loop& loop, Connections::Settings connections, Login login,
       std::size_t max_request_bytes);
  // See Client.
  std::unique_ptr<Core> with_token(std::string token) const;

  // Begins at once. The exchange lives as long as the answer of this is held.
  std::shared_ptr<Exchange> start(Exchange::Spec spec, Exchange::Events events);
  // Asks for a token. `on_end` gets the error of a login that has failed. Requests that wait for a
  // login go on after any that succeeds.
  void log_in(std::int64_t until_ns, base::UniqueFunction<void(std::optional<Error>)> on_end);

  // There is a user, but no token yet.
  bool needs_login() const {
    return !login_.user.empty() && !login_.password.empty() && !has_token_;
  }

  // It is empty before the login, and if the server needs none.
  const std::string& token() const { return login_.token; }
  // The server has refused `token`: exchanges wait for a new one. False if there is none to be had.
  bool renew(std::string_view token);

  rpc::Loop& loop() { return loop_; }
  const Connections& connections() const { return connections_; }

 private:
  friend class Exchange;

  void on_connections_changed();
  void start_postponed_timeouts();
  void wait(Exchange& exchange);
  void wait_for_login(Exchange& exchange);
  void end_wait_for_login(const std::optional<Error>& error, bool has_time_limit);
  void resume(std::vector<std::weak_ptr<Exchange>>& waiting);

  rpc::Loop& loop_;
  Login login_;
  const std::size_t max_request_bytes_;
  bool has_token_ = false;                        // or the server needs none
  std::list<std::shared_ptr<Exchange>> logins_;   // under way
  std::vector<std::weak_ptr<Exchange>> waiting_;  // for a connection
  std::vector<std::weak_ptr<Exchange>> waiting_for_login_;
  std::vector<std::weak_ptr<Exchange>> postponed_;  // Their timeouts have not begun yet.
  Connections connections_;
};

}  // namespace etcd::client
