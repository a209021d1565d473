// StreamGuard: ends the open streams that would stay silent on this member.
//
// A stream that insists on a leader ends with kNoLeader after three election timeouts without one,
// as in etcd. Other watches end on a full disk, where etcd would exit. Renewals end once when the
// member loses its leader, so that their client tries another member. Api ends all streams of a
// fenced member.
//
// Owner: Gate. Its public functions run on any loop, and the checks on the first loop.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <vector>

#include "api/context.h"
#include "api/redirect/needs.h"
#include "rpc/call.h"
#include "rpc/timer_wheel.h"

namespace etcd::api {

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

  // Returns whether a new call or stream gets kNoLeader at once. On the call's loop.
  bool lacks_required_leader(const rpc::CallInfo& call) const;
  LeaderWatch watch(const rpc::StreamCall& call, Needs needs);

 private:
  friend class LeaderWatch;
  using Duration = std::chrono::nanoseconds;
  struct Watched {
    rpc::StreamCall call;
    Needs needs;
    std::function<void(rpc::GrpcStatus)> leave = {};
  };
  using Filter = std::function<bool(const Watched&)>;

  void start(rpc::Timer& timer, Duration after) const;
  void check_leader();
  void check_outage();
  void send_away_if(const Error& reason, node::Outage outage, const Filter& leaves);
  std::vector<Watched> take_if(const Filter& is_taken);
  void forget(std::uint64_t number);

  Context& context_;
  const Duration election_timeout_;
  rpc::Timer leader_timer_{[this] { check_leader(); }};
  rpc::Timer outage_timer_{[this] { check_outage(); }};
  std::atomic<int> checks_without_leader_ = 0;
  int checks_without_entries_ = 0;
  std::atomic<Duration> grace_ends_{};  // Until then, the last leader still counts.
  bool reaches_leader_ = true;          // As the last check has found.

  std::mutex mutex_;  // It guards what follows.
  std::map<std::uint64_t, Watched> watched_;
  std::uint64_t watches_made_ = 0;
};

}  // namespace etcd::api
