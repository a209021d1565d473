// Redirector: sends a call to another member if this member cannot serve it (node::Outage).
//
// The first tries of a call are answered at once. A client that comes back has probably only this
// member, and must not use up its tries sooner than it would time out. So later tries are held for
// a while, and are served if the member recovers. docs/internals/clients.md has the figures.
//
// Owner: Api. Any thread; a call is held only on its loop.
// Invariant: only calls that have had no effect get here, so a held call may start over.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <optional>
#include <unordered_map>
#include <vector>

#include "api/context.h"
#include "api/redirect/retries.h"
#include "base/error.h"
#include "rpc/call.h"
#include "rpc/timer_wheel.h"

namespace etcd::api {

class Redirector {
 public:
  using Finish = std::function<void(rpc::UnaryCall, rpc::GrpcStatus)>;

  // `context` must outlive it. Before the loops run.
  Redirector(Context& context, Finish finish);

  // `reason` has the code kCannotServe.
  void send_away(rpc::UnaryCall call, const Error& reason);
  // Returns the status that ends a new stream, or nothing if the stream had better stay and wait.
  std::optional<rpc::GrpcStatus> judge_stream(const rpc::CallInfo& call, const Error& reason);
  // Holds no call from here on.
  void stop() { is_stopped_ = true; }

 private:
  using Duration = std::chrono::nanoseconds;
  struct Held {
    rpc::UnaryCall call;
    rpc::GrpcStatus status;
    Duration until;
  };
  struct HeldCalls {
    std::vector<Held> calls;
    rpc::Timer timer;
  };

  Duration longest_hold(const rpc::CallInfo& call) const;
  void hold(Lane& lane, Held held);
  void release(Lane& lane);
  void finish(rpc::UnaryCall call, rpc::GrpcStatus status) const;

  Context& context_;
  const Finish finish_;
  Retries retries_;
  std::unordered_map<const Lane*, HeldCalls> held_;  // Each entry belongs to its lane's thread.
  std::atomic<bool> is_stopped_ = false;
};

}  // namespace etcd::api
