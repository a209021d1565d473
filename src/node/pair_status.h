// PairStatus: what the witness needs to know of a replica, all from one moment.
#pragma once

#include <chrono>

#include "base/ids.h"
#include "raft/status.h"

namespace etcd::node {

struct PairStatus {
  raft::RaftStatus raft;
  MemberId partner;  // The other voter. It is 0 unless this member is one of exactly two voters.
  std::chrono::nanoseconds silence = {};  // The time since the partner's last message.
  bool is_gone = false;                   // Since that message, its port has refused a connection.
  bool has_pending_change = false;        // This member leads, and may be changing the members.
  bool is_hold_suspended = false;         // This member holds, but its log has a change of voters.
};

inline MemberId partner_in(const raft::RaftStatus& raft) {
  const std::vector<MemberId>& voters = raft.conf_state.voters;
  if (voters.size() != 2 || !raft.conf_state.voters_outgoing.empty()) return {};
  return voters[0] == raft.id ? voters[1] : voters[1] == raft.id ? voters[0] : MemberId();
}

}  // namespace etcd::node
