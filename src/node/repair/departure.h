// Departure: takes a running member with a fault out of service, for a repair at its next start.
//
// Owner: Caretaker. Invariant: a member that can continue leaves only if a quorum remains. It first
// shows `leaving` and then asks the others, so of two that try together at least one sees the
// other.
#pragma once

#include <atomic>
#include <chrono>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/rng.h"
#include "node/repair/running_member.h"

namespace etcd::node {

class Departure {
 public:
  explicit Departure(const RunningMember& member)
      : member_(member), rng_(member.site.options.process) {}

  // Any thread may call these two. For a fatal fault, the first returns only if no repair is
  // possible.
  void on_fault(const Fault& fault);
  // Writes the note and restarts the process. It returns only if that is not possible.
  Status leave(RepairKind kind, const Fault& fault);

 private:
  using Reports = std::vector<MemberReport>;

  void note_difference(const Fault& fault);
  Status write_pending(RepairKind kind, const Fault& fault);
  void begin_round();
  void consider_leaving(const Reports& reports);
  void leave_if_quorum_remains(const Reports& reports);
  bool hand_over_leadership(const Reports& reports);
  Status check_source(const Reports& reports) const;
  Status check_own_source(const RepairNote& note) const;
  void retry(const std::string& reason);

  const RunningMember& member_;
  base::Rng rng_;
  std::atomic<bool> has_begun_ = false;
  std::mutex note_mutex_;
  int transfers_ = 0;  // It counts the latest attempts in a row to hand the leadership over.
  std::optional<std::chrono::nanoseconds> fenced_since_;
  std::string wait_reason_;
};

}  // namespace etcd::node
