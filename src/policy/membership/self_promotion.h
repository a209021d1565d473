// SelfPromotion: a learner with --join proposes its own promotion once it keeps up with the leader.
//
// Owner: Caretaker, on the worker's thread. The promotion cannot cost the quorum, since the new
// voter is running.
#pragma once

#include <chrono>
#include <optional>

#include "policy/running_member.h"

namespace etcd::policy {

class SelfPromotion {
 public:
  explicit SelfPromotion(const RunningMember& member) : member_(member) {}

  // Call it about twice a second.
  void step();

 private:
  bool is_candidate() const;
  void take_barrier(std::chrono::nanoseconds asked, const Status& passed);

  const RunningMember& member_;
  bool is_waiting_ = false;  // A read barrier or the promotion is under way.
  std::optional<std::chrono::nanoseconds> keeps_up_since_;
};

}  // namespace etcd::policy
