// Caller: the metadata of a client's call that the proxy forwards. Members may answer different
// callers differently, so only calls of equal callers share an answer.
#pragma once

#include <compare>
#include <string>

#include "rpc/call.h"

namespace etcd::proxy {

struct Caller {
  std::string token = {};        // It is empty if the client has not logged in.
  bool requires_leader = false;  // A member without a leader rejects the call.

  friend auto operator<=>(const Caller&, const Caller&) = default;
};

inline Caller caller_of(const rpc::CallInfo& info) {
  auto token = info.metadata.find("token");
  if (!token) token = info.metadata.find("authorization");
  return {.token = std::string(token.value_or("")),
          .requires_leader = info.metadata.find("hasleader") == "true"};
}

}  // namespace etcd::proxy
