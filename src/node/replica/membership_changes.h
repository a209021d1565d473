// MembershipChanges: proposes the changes of the membership that callers of Node ask for.
//
// Owner: LocalNode. Any thread may call it.
#pragma once

#include <cstdint>

#include "base/clock.h"
#include "base/log.h"
#include "node/inboxes.h"
#include "node/proposer.h"
#include "node/waiters.h"

namespace etcd::node {

class MembershipChanges {
 public:
  // The references must outlive the object.
  struct Dependencies {
    MemberId member;
    std::int64_t timeout_ns;
    RequestIds& ids;
    Waiters& waiters;
    Inbox<ReplicaInput>& replica;
    base::Clock& clock;
    base::Logger& logger;
  };

  explicit MembershipChanges(const Dependencies& dependencies) : with_(dependencies) {}

  // See Node::change_membership() and Node::check_learner().
  void propose(raft::ConfChange change, std::int64_t deadline_ns,
               base::UniqueFunction<void(Status)> done);
  void check_learner(MemberId learner, base::UniqueFunction<void(Status)> done);

 private:
  void log_membership_changed(raft::ConfChangeType type, MemberId id);

  const Dependencies with_;
};

}  // namespace etcd::node
