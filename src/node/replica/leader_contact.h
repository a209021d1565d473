// LeaderContact: when the other members were last heard, and whether this member can still trust
// what it knows of its leader.
//
// The clock leaves out pauses of the process (base/running_clock.h). Silences include them, since
// the other members may have continued during a pause. The other durations do not.
//
// Owner: Replica. Pure.
// Invariant: each doubt ends once.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>

#include "base/ids.h"
#include "raft/types.h"

namespace etcd::node {

class LeaderContact {
 public:
  using Duration = std::chrono::nanoseconds;
  struct Options {
    MemberId self;
    Duration standstill;  // After a pause or silence of this length, another member may lead.
    Duration paused;      // The time that the clock has left out so far.
  };
  struct Step {
    Duration now;
    Duration paused;
    Duration due;  // When the step should have begun at the latest.
  };

  explicit LeaderContact(const Options& options)
      : self_(options.self), standstill_(options.standstill), paused_(options.paused) {}

  // Sets the time for all other calls. Returns true if the process has stood still.
  bool begin_step(const Step& step);
  Duration now_with_pauses() const { return now_ + paused_; }

  // Returns true if the message ends a long silence of that member.
  bool hear(MemberId member);
  // The member's port has refused a connection. That holds until the member is heard again.
  void note_gone(MemberId member) { gone_.insert(member); }
  bool is_gone(MemberId member) const { return gone_.contains(member); }
  // A member's first silence begins with the first call that asks for it.
  Duration silence_of(MemberId member) { return now_with_pauses() - heard_at(member); }
  Duration silence_of_quorum(const raft::ConfState& conf);

  // This member has heard its leader, or as the leader a quorum, that long ago.
  void note_contact(Duration ago);
  Duration time_without_contact() const { return now_ - contact_.value_or(now_); }

  // Returns true if the member had a leader until now.
  bool note_no_leader();
  // Returns true if the member was without a leader for long.
  bool note_leader();
  Duration time_without_leader() const { return now_ - leaderless_since_.value_or(now_); }

  // During a doubt, this member may have lost its leadership, or may lack entries that its leader
  // has. The answer of a quorum ends the doubt.
  void begin_doubt() { ++doubts_; }
  void end_doubt();
  bool is_unsure() const { return doubts_ > 0; }

 private:
  Duration heard_at(MemberId member);

  const MemberId self_;
  const Duration standstill_;
  Duration now_{};
  Duration paused_;
  std::map<MemberId, Duration> heard_;  // These times include the pauses.
  std::set<MemberId> gone_;
  std::optional<Duration> contact_;  // It is empty before the first step.
  std::optional<Duration> leaderless_since_;
  int doubts_ = 0;
};

}  // namespace etcd::node
