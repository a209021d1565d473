// Redirector: sends a call to another member if this member cannot serve it (node::Outage).
//
// The first tries of a call are answered at once. A client that comes back has probably no member
// that serves, and must not fail sooner than with etcd. So later tries are held for
// a while, and are served if the member recovers. docs/internals/clients.md has the figures.
//
// Owner: Api. Any thread; a call is held only on its loop.
// Invariant: only calls that have had no effect get here, so a held call may start over.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <string_view>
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
  // Ends a new stream and returns true, unless the stream had better stay and wait. On its loop.
  bool sends_away(rpc::StreamCall& call, const Error& reason, std::string_view request = {});
  // Notes the try of a new stream, and returns whether it follows a refusal. Returns false if the
  // outage will last, because such a member sends every try away. On the stream's loop.
  bool has_come_back(const rpc::CallInfo& call, std::string_view request);
  // Ends a new stream that cannot stay. On its loop.
  void send_away(rpc::StreamCall& call, const Error& reason);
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

  // The answer to one try, and how long the try first waits for the member to recover.
  struct Verdict {
    rpc::GrpcStatus status;
    Duration hold{};
  };

  Verdict judge(const rpc::UnaryCall& call, const Error& reason, node::Outage outage);
  Verdict judge_one_of_many_tries(const rpc::UnaryCall& call, rpc::GrpcStatus status,
                                  node::Outage outage);
  Duration now() const { return Duration(context_.clock.monotonic_ns()); }
  void hold(Lane& lane, Held held);
  void release(Lane& lane);
  void finish(rpc::UnaryCall call, rpc::GrpcStatus status) const;

  Context& context_;
  const Finish finish_;
  const Duration election_timeout_;
  const Duration request_timeout_;
  // With this hold, 100 tries last about as long as with etcd, although the first are not held.
  const Duration max_hold_ = request_timeout_ + election_timeout_;
  const Duration return_time_ = election_timeout_ / 2;  // See Retries.
  Retries retries_;
  std::unordered_map<const Lane*, HeldCalls> held_;  // Each entry belongs to its lane's thread.
  std::atomic<bool> is_stopped_ = false;
};

}  // namespace etcd::api
