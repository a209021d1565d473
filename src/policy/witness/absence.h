// Absence: decides from the passing of time when a member should continue without its partner, and
// when it should wait for the partner again. Safety depends on none of this.
//
// Owner: Witness. Pure.
#pragma once

#include <chrono>
#include <optional>

#include "node/pair_status.h"

namespace etcd::policy {

class Absence {
 public:
  using Time = std::chrono::nanoseconds;

  Absence(Time election_timeout, Time now);

  void observe(const node::PairStatus& pair, Time now);
  // A member that stops wants to pair at once.
  void end_probation() { is_on_probation_ = false; }

  // Whether the partner has held up the cluster for long enough to claim the ticket.
  bool is_missing() const { return is_missing_; }
  // Whether the partner has been missing, and has not caught up and passed its probation since.
  bool wants_alone() const { return wants_alone_; }
  // Whether the partner has failed again soon after its return, and its wait is not over.
  bool is_on_probation() const { return is_on_probation_; }
  // Whether the partner follows this leader closely, or leads this member.
  bool is_in_step() const { return is_in_step_; }
  bool is_own_disk_stalled() const { return is_own_disk_stalled_; }

 private:
  bool follows_closely(const node::PairStatus& pair, Time now);
  void decide(const node::PairStatus& pair, Time now);

  const Time timeout_;
  Time had_leader_at_;
  bool has_led_ = false;  // It stays set if the partner's silence makes this member step down.
  LogIndex durable_;
  Time disk_moved_at_;
  LogIndex match_;
  Time match_moved_at_;
  LogIndex target_;  // The commit index at `target_at_`, which the partner is to reach.
  Time target_at_;
  bool reached_quickly_ = false;
  std::optional<Time> caught_up_at_;  // The first time since the last absence began.
  std::optional<Time> returned_at_;
  bool is_on_probation_ = false;
  bool is_restart_ = true;  // The last absence began with a process's end, or with this start.

  bool is_missing_ = false;
  bool wants_alone_ = true;  // A holder that restarts does not wait for a timeout first.
  bool is_in_step_ = false;
  bool is_own_disk_stalled_ = false;
};

}  // namespace etcd::policy
