// SlowLeader: decides when a leader hands over because its disk is far slower than the others'.
//
// It times one entry after the other: until the entry is durable here, and until it is committed.
// An entry is committed first only if the other members form a quorum without this one. So a slow
// disk counts only while another leader would do better.
//
// A follower times its disk in the same way, to know whether it should lead.
//
// Owner: Leadership. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "base/ids.h"

namespace etcd::node {

class SlowLeader {
 public:
  using Duration = std::chrono::nanoseconds;
  struct Options {
    Duration election_timeout = std::chrono::seconds(1);
    std::uint64_t max_apply_ahead_bytes = 0;  // This is the limit of raft::Config.
  };
  // The member's log at one moment.
  struct Log {
    Duration now;
    LogIndex last;
    LogIndex durable;
    LogIndex committed;
    std::uint64_t unpersisted_committed_bytes = 0;
    bool may_hand_over = true;  // It leads other voters, and no transfer is under way.
  };
  // How long the last timed entry took, or has taken so far.
  struct Timing {
    Duration local;
    Duration quorum;
  };

  static constexpr Duration kMinTimeBetweenTransfers = std::chrono::minutes(10);

  explicit SlowLeader(const Options& options) : options_(options) {}

  // Call it after each step. Returns the reason if the leader should hand over now.
  std::optional<Timing> observe(const Log& log);
  // Call it at the start of a term, which may replace the entry that is timed.
  void reset();
  // Whether most of the latest entries were slow, or the member has handed over lately.
  bool is_slow() const;
  // Whether one of the latest entries was slow.
  bool has_slow_entry() const { return score_ > 0; }

 private:
  struct TimedEntry {
    LogIndex index;
    Duration appended;
    std::optional<Duration> committed;
  };

  std::optional<Timing> judge(const Log& log);

  Options options_;
  std::optional<TimedEntry> timed_;
  // The score has been above 0 since `slow_since_`: most entries since then were slow here.
  int score_ = 0;
  Duration slow_since_{};
  std::optional<Duration> transferred_;  // It is forgotten after kMinTimeBetweenTransfers.
};

}  // namespace etcd::node
