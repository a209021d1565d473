// Fence: keeps a member whose state differs out of its cluster until a person has decided which
// history is the right one. The member neither sends nor takes raft's messages, so its files stay
// as they are.
//
// Owner: Caretaker. Nothing in the files shows a difference, so the note carries the fence across
// restarts. The note also brings the consent of `etcdutl rejoin`. The fence is lifted if a majority
// of the voters reaches the member's state, as when their own disks return. After a rollback, an
// equal state does not lift the fence, since the other voter lacks the same writes.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "policy/repair/repair_task.h"
#include "policy/running_member.h"

namespace etcd::policy {

class Fence {
 public:
  explicit Fence(const RunningMember& member) : member_(member) {}

  // Integrity has fenced the member. Any thread may call it; only the first call counts.
  void on_fenced(const node::Fault& fault);

 private:
  void watch_note(const node::Fault& fault);
  Status update_note(const node::Fault& fault) const;
  void look_for_majority();
  void lift_if_hashes_agree(const node::HashKvResult& own, std::vector<std::string> urls);
  void lift();

  const RunningMember& member_;
  std::atomic<bool> has_begun_ = false;
  bool has_failed_ = false;
};

}  // namespace etcd::policy
