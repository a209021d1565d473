// OwnProgress: whether this member follows the cluster.
//
// A heartbeat names only the entries that a follower has acknowledged, so a follower that gets no
// entries takes the cluster for idle. It therefore asks the leader for its commit index once in an
// election timeout.
//
// Owner: Leadership. Pure.
#pragma once

#include <cstdint>
#include <deque>

#include "base/ids.h"
#include "node/progress/streak.h"
#include "node/stall.h"
#include "node/transport.h"
#include "raft/status.h"

namespace etcd::node {

inline bool follows(const raft::RaftStatus& raft) {
  return raft.leader != MemberId(0) && raft.leader != raft.id;
}

class OwnProgress {
 public:
  explicit OwnProgress(std::uint32_t election_ticks) : election_ticks_(election_ticks) {}

  // Returns true if the leader is to be asked for its commit index.
  // `tail_load` is Board::tail_load().
  bool tick(const raft::RaftStatus& raft, const Link& to_leader, double tail_load);
  void learn_commit(LogIndex index);

  Stall stall() const;
  // Whether the member has yet to apply entries that were committed several timeouts ago.
  bool is_far_behind() const;
  bool is_tail_full() const { return tail_load_ > 1; }
  // Whether the tail has been full for a while, and no flush has taken anything from it.
  bool is_db_stalled() const { return undrained_.ticks() >= kLinkTimeouts * election_ticks_; }
  // Whether the member may soon be far behind, or stalled. It is true before either is.
  bool is_falling_behind() const;
  // The same, or its tail is half full. Such a member is no help to another member.
  bool is_strained() const { return is_falling_behind() || 2 * tail_load_ > 1; }
  // For so many ticks, this member has stored and applied what its present leader had committed an
  // election timeout earlier.
  std::uint64_t kept_up_ticks() const { return kept_up_.ticks(); }
  void restart_keeping_up() { kept_up_.reset(); }

 private:
  // The leader's commit index at some tick.
  struct Commit {
    LogIndex index;
    std::uint64_t tick;
  };

  std::uint64_t lag_ticks() const { return unapplied_.empty() ? 0 : ticks_ - unapplied_[0].tick; }
  void forget_commits();

  std::uint64_t election_ticks_;
  std::uint64_t ticks_ = 0;
  Term term_;
  LogIndex applied_;
  LogIndex leaders_commit_;
  std::uint64_t received_bytes_ = 0;  // As of the last progress.
  bool is_answered_ = false;          // The leader has answered since the last question.
  bool keeps_up_ = false;
  Streak without_leaders_port_;
  Streak without_answer_;
  Streak without_entries_;
  Streak without_applying_;
  Streak kept_up_;
  std::deque<Commit> unapplied_;
  double tail_load_ = 0;
  Streak undrained_;
};

}  // namespace etcd::node
