// Redirector: sends a call to another member if this member cannot serve it (node::Outage).
//
// The first tries of a call are answered at once. A client that comes back has probably no member
// that serves, and must not fail sooner than with etcd. So later tries are held for
// a while, and are served if the member recovers. README.md has the rules.
//
// Owner: Api. Each function but stop() runs on the call's loop.
// Invariant: only calls that have had no effect get here, so a held call may start over.
#pragma once

#include <atomic>
#include <chrono>
#include <optional>
#include <string_view>

#include "api/context.h"
#include "api/redirect/retries.h"
#include "base/error.h"
#include "rpc/call.h"

namespace etcd::api {

class Redirector {
 public:
  // `context` must outlive it.
  explicit Redirector(Context& context) : context_(context) {}

  // Returns the answer to this try, or nothing if the member has recovered while it held the call.
  // `reason` has the code kCannotServe.
  rpc::Task<std::optional<rpc::GrpcStatus>> send_away(const rpc::UnaryCall& call, Error reason);
  // Ends a new stream and returns true, unless the stream had better stay and wait.
  bool sends_away(rpc::StreamCall& call, const Error& reason, std::string_view request = {});
  // Notes the try of a new stream, and returns whether it follows a refusal. Returns false if the
  // outage will last, because such a member sends every try away.
  bool has_come_back(const rpc::CallInfo& call, std::string_view request);
  // Ends a new stream that cannot stay.
  void send_away(rpc::StreamCall& call, const Error& reason);
  // Holds no call from here on.
  void stop() { is_stopped_ = true; }

 private:
  using Duration = std::chrono::nanoseconds;

  // The answer to one try, and how long the try first waits for the member to recover.
  struct Verdict {
    rpc::GrpcStatus status;
    Duration hold{};
  };

  Verdict judge(const rpc::UnaryCall& call, const Error& reason, node::Outage outage);
  Verdict judge_one_of_many_tries(const rpc::UnaryCall& call, rpc::GrpcStatus status,
                                  node::Outage outage, Retries::Tries& tries) const;
  bool is_retry(const rpc::CallInfo& call, std::string_view request, node::Outage outage);
  Duration now() const { return Duration(context_.clock.monotonic_ns()); }

  Context& context_;
  const Duration election_timeout_{context_.options.election_timeout_ns};
  const Duration request_timeout_{context_.options.request_timeout_ns};
  // With this hold, 100 tries last about as long as with etcd, although the first are not held.
  const Duration max_hold_ = request_timeout_ + election_timeout_;
  // A call that no member holds comes back within this time, even from far away.
  const Duration max_round_trips_ = 2 * election_timeout_;
  Retries retries_;
  std::atomic<bool> is_stopped_ = false;
};

}  // namespace etcd::api
