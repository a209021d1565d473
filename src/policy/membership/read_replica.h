// ReadReplica: keeps a learner with --replica from promoting itself, and measures its lag.
//
// The file member/replica records the choice, so that a lost variable promotes no member.
// Owner: Caretaker. It runs on the worker's thread.
#pragma once

#include <chrono>
#include <optional>

#include "policy/running_member.h"

namespace etcd::policy {

class ReadReplica {
 public:
  explicit ReadReplica(const RunningMember& member) : member_(member) {}

  // Call it once, as a job.
  void begin();
  bool forbids_promotion() const { return forbids_promotion_; }

 private:
  void record_choice();
  void tick();
  std::chrono::nanoseconds real_time() const;

  const RunningMember& member_;
  bool forbids_promotion_ = false;
  bool is_recorded_ = false;
  bool is_reading_ = false;
  // The member has all writes from before this time. It is unknown until a leader has confirmed it.
  std::optional<std::chrono::nanoseconds> confirmed_at_;
  base::Gauge lag_seconds_;
  base::Gauge lag_entries_;
};

}  // namespace etcd::policy
