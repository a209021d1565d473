// How a member behaves (Config) and what it starts from (Recovered).
#pragma once

#include <cstdint>
#include <limits>
#include <vector>

#include "raft/types.h"

namespace etcd::raft {

inline constexpr std::uint64_t kUnlimited = std::numeric_limits<std::uint64_t>::max();

// Constant while the member runs. The defaults are etcd's.
struct Config {
  MemberId id;  // not 0, and not one of the two highest numbers: etcd gives them to its storage

  // Ticks without a leader before an election, drawn from [n, 2n); > heartbeat_tick.
  std::uint32_t election_tick = 10;
  bool pre_vote = true;  // ask before raising the term (thesis 9.6)

  // Entries in one AppendRequest; a single larger entry is sent all the same.
  std::uint64_t max_message_bytes = 1024 * 1024;
  // Payload on the way to one member; >= max_message_bytes.
  std::uint64_t max_inflight_bytes = kUnlimited;
  // Payload proposed and not yet handed out to apply; an empty log takes any proposal.
  std::uint64_t max_uncommitted_bytes = kUnlimited;

  // Committed entries are handed out to apply before they are durable here, up to this weight. A
  // membership change, and all that follows it, waits until it is durable. 0: all entries wait.
  std::uint64_t max_apply_ahead_bytes = 0;

  // A leader (of more than one voter) whose oldest write is not Persisted for this many ticks steps
  // down. 0: never.
  std::uint32_t disk_stall_ticks = 0;
  // A leader that steps down for want of a quorum or of its disk asks the voter with the longest
  // log to take over at once: the others may have heard it all the while, and would wait out an
  // election timeout.
  bool names_successor = false;
  // A leader answers a follower's ReadIndex at once if the two are a quorum. See reads.cc.
  bool counts_the_asker = false;
  // A leader repeats an unanswered probe after a pause, which doubles up to an election timeout.
  // Otherwise each answer to a heartbeat repeats it, and every linearizable read is a heartbeat.
  bool paces_probes = false;

  // Only tests and benchmarks set the fields below; the product runs with these defaults.

  std::uint32_t heartbeat_tick = 1;  // ticks between a leader's heartbeats; > 0
  // A leader steps down if no quorum answers it; voters ignore candidates while they hear a leader.
  bool check_quorum = true;
  std::uint32_t max_inflight_messages = 512;  // AppendRequests on the way to one member; > 0
  // Entries handed out to apply and not yet Applied; at least one entry is always handed out.
  std::uint64_t max_applying_bytes = kUnlimited;
  // A leader replaces a change that cannot follow the current configuration by an empty entry.
  bool validate_conf_changes = true;
  // A leader that applies its own removal or demotion becomes a follower.
  bool step_down_on_removal = false;
  // Hand out all committed entries before they are durable here, as etcd does: without a limit,
  // and membership changes too.
  bool apply_before_persisted = false;
  // Also make the notes that etcd logs at level debug (some for each message).
  bool debug_notes = false;
};

// What the disk said at start. Nothing of it is trusted: Raft::create checks how the parts fit.
struct Recovered {
  HardState hard_state;
  // The snapshot that the log goes on from, also the one offered to members who need one; index 0 for none.
  Snapshot snapshot;
  // The entries after it, consecutive from snapshot.metadata.index + 1.
  std::vector<Entry> entries;
  // The state machine holds everything up to here; >= snapshot.metadata.index.
  LogIndex applied;
  // The configuration as of `applied`.
  ConfState conf_state;
};

}  // namespace etcd::raft
