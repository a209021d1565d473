// Needs: what a call needs of this member, and why the member cannot offer that. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/error.h"
#include "node/node.h"

namespace etcd::api {

enum class Needs : std::uint8_t {
  kNothing,  // The member's own state suffices, or the call finds out when it proposes or reads.
  kLog,      // The member must apply new entries, as for a watch.
  kLeader,   // The member only passes the call on to the leader, as a renewal.
};

// Returns an error with kCannotServe, or nothing if the member can serve such a call.
inline std::optional<Error> obstacle_to(Needs needs, const node::NodeStatus& status) {
  if (needs == Needs::kLeader && status.stall == node::Stall::kLeaderUnreachable)
    return Error{Errc::kCannotServe, "etcdserver: " + std::string(node::reason_of(status.stall))};
  const bool is_affected =
      needs == Needs::kLog ? status.outage != node::Outage::kNone
                           : needs == Needs::kLeader && status.outage == node::Outage::kNoLeader;
  return is_affected ? std::optional(node::error_of(status.outage)) : std::nullopt;
}

// Returns whether a call that meets an obstacle goes to another member. If there is no outage, the
// obstacle is the way to the leader, and the other members serve.
constexpr bool leaves_at_obstacle(node::Requester requester, node::Outage outage) {
  return outage == node::Outage::kNone ? requester != node::Requester::kWaitingClient
                                       : node::is_sent_away(requester, outage);
}

}  // namespace etcd::api
