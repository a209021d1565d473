// Who should lead instead of the present leader, by what the members say of themselves. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "node/peers/member_state.h"

namespace etcd::node {

// A voter that answers the leader's heartbeats.
struct Candidate {
  MemberId id;
  LogIndex match = {};
  bool is_blocked = false;      // The leader's entries do not arrive.
  bool is_unconnected = false;  // It cannot connect to the leader.
  bool loses_large_packets = false;
  // It is missing for Go's members, and if the question was not answered.
  std::optional<MemberState> state = {};
};

struct LeaderInTrouble {
  MemberId id;
  Term term;
  LogIndex applied = {};
  bool is_applying = true;
  std::size_t voters = 0;
  std::vector<Candidate> candidates = {};
};

enum class Trouble : std::uint8_t {
  kNone,
  kCannotCommit,
  kLosesLargePackets,
  kUnreachable,
  kNotApplying
};

// Returns kNone, too, if the leader only misses heartbeats, which is raft's matter.
Trouble trouble_of(const LeaderInTrouble& leader);

// Returns a voter that would have a quorum, and do better. Without one, a new election would only
// end the reads and the renewals that still work.
const Candidate* choose_successor(const LeaderInTrouble& leader);

// Returns the member that should lead by its priority, or 0 if `leader` should stay. `states` are
// those of the voters that have answered; a member without one has the priority 0.
MemberId highest_priority(MemberId leader, std::size_t voters,
                          const std::vector<MemberState>& states);

}  // namespace etcd::node
