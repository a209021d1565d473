// UpstreamCall: one call from the proxy to the cluster, with its retries.
//
// The call waits for a connection to the current member. Until its first response, it is retried if
// no member can have executed it, or if its method is repeatable and the member has failed. All
// other errors are the member's own answer, and are passed on unchanged.
//
// Owner: its creator, on the proxy's loop. Events never come from within a call by the owner, and
// each may destroy the call. Destroying it cancels it without an event.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/unique_function.h"
#include "client/messages.h"
#include "proxy/caller.h"
#include "proxy/members.h"
#include "proxy/timing.h"
#include "rpc/status.h"

namespace etcd::proxy {

class UpstreamCall {
 public:
  struct Request {
    client::Method method;
    std::string message = {};
    Caller caller = {};
    std::optional<Time> deadline = {};
    // More messages follow with send(). Such a call is interrupted when the proxy switches members.
    bool is_bidirectional = false;
    std::chrono::nanoseconds delay{0};  // The call starts after this backoff.
  };
  struct End {
    rpc::GrpcStatus status;
    // The connection broke or the proxy switched members, so a new call may well succeed.
    bool is_interruption = false;
  };
  struct Events {
    base::UniqueFunction<void(base::SharedBytes message)> on_message;
    base::UniqueFunction<void(End)> on_end;  // This is the last event.
  };

  UpstreamCall(Members& members, Request request, Events events);
  ~UpstreamCall();
  UpstreamCall(const UpstreamCall&) = delete;
  UpstreamCall& operator=(const UpstreamCall&) = delete;

  // Sends another message. Call it only after the first response, since a retry would lose it.
  void send(std::string_view message);
  // While responses are held, the member sends at most one more flow-control window.
  void hold_responses(bool is_held);

 private:
  class State;
  std::shared_ptr<State> state_;
};

}  // namespace etcd::proxy
