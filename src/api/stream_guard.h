// StreamGuard: ends the open streams that would stay silent on this member.
//
// A stream that insists on a leader ends with kNoLeader after three election timeouts without one,
// as in etcd. Other watches and renewals end with a status after which their client resumes them on
// another member.
//
// Owner: Gate. watch() runs on any loop, and the checks on the first loop.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>

#include "api/context.h"
#include "api/redirect/needs.h"
#include "rpc/call.h"
#include "rpc/timer_wheel.h"

namespace etcd::api {

// Returns whether the call insists on a leader, and this member cannot offer what that promises.
bool lacks_required_leader(const rpc::CallInfo& call, Needs needs, const node::NodeStatus& status);

class StreamGuard;

// Keeps a streaming call under watch for as long as it lives. Any thread.
class LeaderWatch {
 public:
  LeaderWatch() = default;
  LeaderWatch(LeaderWatch&& other) noexcept;
  LeaderWatch& operator=(LeaderWatch&& other) noexcept;
  ~LeaderWatch();

  // `leave` then ends the call if its client is to resume it elsewhere. It runs on the first loop.
  void on_leave(std::function<void(rpc::GrpcStatus)> leave);

 private:
  friend class StreamGuard;
  LeaderWatch(StreamGuard* guard, std::uint64_t number) : guard_(guard), number_(number) {}

  StreamGuard* guard_ = nullptr;
  std::uint64_t number_ = 0;
};

class StreamGuard {
 public:
  // `context` must outlive it. Before the loops run.
  explicit StreamGuard(Context& context);

  LeaderWatch watch(const rpc::StreamCall& call, Needs needs);

 private:
  friend class LeaderWatch;
  using Duration = std::chrono::nanoseconds;
  struct Watched {
    rpc::StreamCall call;
    Needs needs;
    std::function<void(rpc::GrpcStatus)> leave = {};
  };

  void start(rpc::Timer& timer, Duration after) const;
  void check_leader();
  void check_outage();
  bool should_move(const Watched& stream, node::Outage outage, Duration now) const;
  void end_if(const std::function<std::optional<Error>(const Watched&)>& reason_to_end);
  void forget(std::uint64_t number);

  Context& context_;
  const Duration election_timeout_;
  rpc::Timer leader_timer_{[this] { check_leader(); }};
  rpc::Timer outage_timer_{[this] { check_outage(); }};
  int checks_without_leader_ = 0;
  int checks_without_entries_ = 0;
  Duration served_at_{};  // When a check last found no obstacle.

  std::mutex mutex_;  // It guards what follows.
  std::map<std::uint64_t, Watched> watched_;
  std::uint64_t watches_made_ = 0;
};

}  // namespace etcd::api
