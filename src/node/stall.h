// Stall: why a member that knows a leader still cannot serve its clients.
#pragma once

#include <cstdint>
#include <string_view>

namespace etcd::node {

enum class Stall : std::uint8_t {
  kNone,
  kLeaderUnreachable,  // Raft uses the leader's connections, but renewals of leases need its port.
  kLosesLargePackets,  // So large writes through this member fail.
  kNoAnswer,
  kNoEntries,
  kNotApplying,
  kDiskFull,
  kDbStalled,  // The tail is full and does not drain.
};

// Whether the member's watches may miss changes.
constexpr bool is_behind(Stall stall) {
  return stall == Stall::kNoAnswer || stall == Stall::kNoEntries || stall == Stall::kNotApplying ||
         stall == Stall::kDiskFull || stall == Stall::kDbStalled;
}

constexpr std::string_view reason_of(Stall stall) {
  switch (stall) {
    case Stall::kNone: return "";
    case Stall::kLeaderUnreachable: return "this member cannot connect to the leader's peer URL";
    case Stall::kLosesLargePackets:
      return "the link to the leader loses large packets; check the MTU";
    case Stall::kNoAnswer: return "this member hears the leader, but gets no answers from it";
    case Stall::kNoEntries: return "this member is behind, and the leader's entries do not arrive";
    case Stall::kNotApplying: return "this member is behind, and applies no entries";
    case Stall::kDiskFull: return "this member takes no entries, since its disk is full";
    case Stall::kDbStalled:
      return "this member takes no entries, since its database is not being written";
  }
  return "";
}

}  // namespace etcd::node
