// What the log says when a member hears of another leader, or of none: the words of etcd's raft.
#pragma once

#include <string>

#include "base/ids.h"
#include "cluster/member.h"

namespace etcd::node {

struct LeaderChange {
  MemberId member;  // that hears of it
  MemberId before;  // 0: there was none
  MemberId now;     // 0: there is none
  Term term;
};

inline std::string leader_line(const LeaderChange& change) {
  const std::string head = "raft.node: " + cluster::to_hex(change.member);
  const std::string term = " at term " + std::to_string(change.term.value);
  const std::string before = cluster::to_hex(change.before), now = cluster::to_hex(change.now);
  if (change.now == MemberId(0)) return head + " lost leader " + before + term;
  if (change.before == MemberId(0)) return head + " elected leader " + now + term;
  return head + " changed leader from " + before + " to " + now + term;
}

}  // namespace etcd::node
