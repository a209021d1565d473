// Who should lead instead of the present leader, by what the members say of themselves. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "node/peers/member_state.h"
#include "node/peers/survey.h"

namespace etcd::node {

// A voter that answers the leader's heartbeats.
struct Candidate {
  MemberId id;
  LogIndex match = {};
  bool keeps_up = true;         // It has the committed entries, so a transfer to it is quick.
  bool is_blocked = false;      // The leader's entries do not arrive.
  bool is_unconnected = false;  // It cannot connect to the leader.
  bool loses_large_packets = false;
  bool is_reachable = false;         // It has answered a question at its peer URL.
  std::int64_t active_since_ns = 0;  // See Link.
  // It is missing for Go's members, and if the question was not answered.
  std::optional<MemberState> state = {};
};

// Returns the candidates that may lead, the best first. Every choice of a leader goes by this
// order: health, then priority, then the longest log, and last etcd's rule, the oldest connection.
std::vector<Candidate> rank_successors(std::vector<Candidate> candidates);

enum class Trouble : std::uint8_t {
  kNone,
  // The followers show these.
  kCannotCommit,
  kLosesLargePackets,
  kUnreachable,
  // The leader finds these in itself.
  kNotApplying,
  kDbStalled,
  kFullDisk,
  kSlowDisk,
};

struct LeaderInTrouble {
  MemberId id;
  Term term;
  LogIndex applied = {};
  Trouble own_trouble = Trouble::kNone;
  std::size_t voters = 0;
  std::vector<Candidate> candidates = {};
};

// Returns kNone, too, if the leader only misses heartbeats, which is raft's matter.
Trouble trouble_of(const LeaderInTrouble& leader);

// Returns a voter that would have a quorum and do better, or 0. Without such a voter, a new
// election would only end the reads and the renewals that still work.
MemberId choose_successor(const LeaderInTrouble& leader);

// Returns the member that should lead by its priority, or 0 if `leader` should stay. `states` are
// those of the voters that have answered; a member without one has the priority 0.
MemberId highest_priority(MemberId leader, std::size_t voters,
                          const std::vector<MemberState>& states);

// Returns whether the other voters are a quorum that takes entries and keeps up. `reports` are
// theirs. A member that does not answer does not count, and a member of Go's etcd does.
bool are_a_working_quorum(const std::vector<MemberReport>& reports, std::size_t voters);

}  // namespace etcd::node
