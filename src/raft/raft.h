// Raft: one member of the consensus, pure - events in, Outputs out; no I/O, clock, thread or random source of its own.
//
// Owner: the replica stage; one thread at a time. Follows the Raft thesis as etcd-io/raft does, bit for bit in what other members see.
// Invariants (raft/invariants.h checks them):
//   compacted <= snapshot;   compacted <= durable <= last;   applied <= applying <= committed <= last
//   term and commit never fall; a vote changes only with the term; at most one leader a term; a leader's own log only grows.
// Errors: bad recovered state is an Error of create(); bad messages are dropped with a note; misuse by the caller (Applied beyond what was handed
// out, Persisted of an unknown batch, Compact beyond the snapshot) is a CHECK.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "base/result.h"
#include "base/rng.h"
#include "raft/config.h"
#include "raft/input.h"
#include "raft/output.h"
#include "raft/status.h"

namespace etcd::raft {

class Raft {
 public:
  // A follower in the recovered term. `rng` draws election timeouts. kInvalid: bad config. kCorrupt: the recovered parts cannot belong together -
  // commit beyond the log, gaps or falling terms in the entries, applied outside [snapshot, last]. A commit index below `applied`, the snapshot or the
  // last membership change but one is raised to them (the commit index need not be durable), and a term below that of the last entry to it (then nothing
  // was promised in it). The first Output may already carry committed entries above `applied`.
  static Result<Raft> create(const Config& config, Recovered recovered, base::Rng rng);
  ~Raft();
  Raft(Raft&&) noexcept;
  Raft& operator=(Raft&&) noexcept;

  // feed() and then flush(): for a single event.
  Output step(Input input);

  // Takes in one event. Feed all that have gathered, then flush() once: so batches form.
  void feed(Input input);
  // Would flush() return anything to do?
  bool has_output() const;
  // Everything to do since the last flush; empty() if there is nothing.
  Output flush();

  // The shorter questions, as of the last feed().
  Term term() const;
  MemberId leader() const;
  Role role() const;
  // Where it is false, proposals are dropped: no leader, one that was removed, or a transfer.
  bool takes_proposals() const;
  // Where it is true, this member leads and would replace a membership change by an empty entry: an
  // earlier one may not be applied yet.
  bool has_unapplied_conf_change() const;
  // See RaftStatus::is_alone.
  bool is_alone() const;
  // Where it is true, this member is alone, and would replace the change by an empty entry.
  bool needs_other_voter(const ConfChange& change) const;
  LogIndex committed() const;
  Term committed_term() const;
  LogIndex last_index() const;
  // The member's own log is on disk up to this index.
  LogIndex durable() const;
  // The weight of the committed entries after durable(); see Config::max_apply_ahead_bytes.
  std::uint64_t unpersisted_committed_bytes() const;
  // The weight of all entries in memory. It takes time for each MiB of them.
  std::uint64_t log_bytes() const;
  // The payload that this leader has appended, and not handed out to apply yet.
  std::uint64_t uncommitted_bytes() const;
  // A copy of everything an observer may want; some microseconds.
  RaftStatus status() const;

 private:
  class Core;
  friend class Inspector;  // tests
  explicit Raft(std::unique_ptr<Core> core);

  std::unique_ptr<Core> core_;
};

}  // namespace etcd::raft
