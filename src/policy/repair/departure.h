// Departure: takes a running member with a damaged db out of service, for a repair at its next
// start.
//
// Owner: Caretaker. Invariants: a member that can continue leaves only if DbSupply has a way to a
// new db, and only if a quorum remains. It first shows `leaving` and then asks the others, so of
// two that try together at least one sees the other. A fenced member never leaves.
#pragma once

#include <atomic>
#include <mutex>
#include <string>
#include <vector>

#include "base/rng.h"
#include "policy/repair/db_supply.h"
#include "policy/repair/repair_task.h"
#include "policy/running_member.h"

namespace etcd::policy {

class Departure {
 public:
  explicit Departure(const RunningMember& member)
      : member_(member), rng_(member.site.options.process) {}

  // Any thread may call these two. For a fatal fault, the first returns only if no repair is
  // possible.
  void on_damage(const node::Fault& fault);
  // Writes the note and restarts the process. It returns only if that is not possible. `source`
  // names where a new db has come from, if one is ready.
  Status leave(RepairKind kind, const node::Fault& fault, const std::string& source = {});

  DbIntake& intake() { return supply_.intake(); }

 private:
  using Reports = std::vector<node::MemberReport>;

  void begin_round();
  void consider_leaving(const Reports& reports);
  bool hand_over_leadership(const Reports& reports);
  Status check_allowed() const;
  bool quorum_remains(const Reports& reports) const;
  void leave_without_quorum(const Reports& reports);
  void leave_or_retry(bool may_leave);
  void retry(const std::string& reason);

  const RunningMember& member_;
  base::Rng rng_;
  DbSupply supply_{member_, rng_};
  std::atomic<bool> has_begun_ = false;
  std::mutex note_mutex_;
  int transfers_ = 0;  // It counts the latest attempts in a row to hand the leadership over.
  std::string wait_reason_;
};

}  // namespace etcd::policy
