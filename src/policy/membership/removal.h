// Removal: examines the claim that this member is not part of its cluster any more.
//
// A peer that says so may have been forced to continue alone, while the members that it rejects
// are a quorum with newer writes. So the member believes it only if find_remover() accepts the
// answers of all peers, and the cluster's history does not contradict the member's own.
//
// Owner: Caretaker. It runs on the worker's thread.
#pragma once

#include <functional>
#include <vector>

#include "node/containment.h"
#include "node/peers/probe.h"
#include "policy/running_member.h"

namespace etcd::policy {

struct RemovalFacts {
  ClusterId cluster;
  MemberId self;
  std::vector<cluster::Member> members = {};  // The list that this member has applied.
  bool has_applied_removal = false;
  bool has_claimed_ticket = false;  // By the witness, it may have been a quorum by itself.
};

// Returns a probe whose list shows that a quorum has removed the member. Pure.
// Errors: kInvalid, with the reason, if there is none.
Result<const node::PeerProbe*> find_remover(const RemovalFacts& facts,
                                            const std::vector<node::PeerProbe>& probes);

class Removal {
 public:
  struct Confirmed {
    // The cluster removes members by itself, or the member has no data, or its own repair has
    // replaced it. Any other removal is the operator's decision.
    bool may_return = false;
  };
  using Done = std::function<void(Result<Confirmed>)>;

  explicit Removal(const RunningMember& member) : member_(member) {}

  // Any thread may call it.
  bool has_applied_removal() const;
  // `done` runs as a job, and gets the reason why the removal is not confirmed.
  void examine(Done done);

 private:
  void compare_histories(const node::PeerProbe& remover, Confirmed confirmed, Done done);
  Status judge(node::Containment containment, const node::PeerProbe& remover) const;

  const RunningMember& member_;
};

}  // namespace etcd::policy
