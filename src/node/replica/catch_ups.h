// CatchUps: the members that a snapshot is on its way to, or that have had one and still need the entries after it. While there are any, the log keeps
// its entries: what a snapshot's sending took long enough to let go of would have to be made good by another snapshot, and so on without end.
//
// Owner: Replica, on its thread.
// Limits: a member that has had its snapshot holds the log as long as it gets on, and kPatienceNs longer (in etcd: so long in all); one that a snapshot
// could not be sent to, not at all; and nobody for more than most_held_bytes(), or all together for twice that. Who is let go and lacks entries gets another
// snapshot.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "raft/entries.h"
#include "raft/input.h"
#include "raft/status.h"

namespace etcd::node {

class CatchUps {
 public:
  static constexpr std::int64_t kPatienceNs = 30'000'000'000;
  static constexpr std::size_t kLeastHeldBytes = std::size_t{1} << 30;
  static constexpr std::size_t kMostHeldBytes = std::size_t{4} << 30;

  // What may be committed until a member has caught up to which a db of that size was sent. More, and entries come in about as fast as the snapshot goes
  // out: then the next one would not bring it nearer either.
  static std::size_t most_held_bytes(std::size_t db_bytes) { return std::clamp(db_bytes, kLeastHeldBytes, kMostHeldBytes); }

  // A snapshot of this term goes out to the member, with a db of `db_bytes`.
  void sending(MemberId to, Term term, std::size_t db_bytes);
  void sent(const raft::ReportSnapshot& report, std::int64_t now_ns);
  // The log has grown by these.
  void committed(const raft::Entries& entries);
  // Lets go of those that need no entry up to `compact_to`, that are no member, that have been waited for long enough or that the log holds too much for, and
  // of all if this member does not lead any more. True if there were some and none is left.
  bool settle(const raft::RaftStatus& status, LogIndex compact_to, std::int64_t now_ns);

  bool empty() const { return under_way_.empty(); }

 private:
  struct CatchUp {
    MemberId member;
    Term term;  // of its snapshot
    std::size_t most_bytes = 0;
    std::size_t begun_at_bytes = 0;  // of held_bytes_
    LogIndex match = {};             // at the last look
    std::optional<std::int64_t> got_on_ns = {};  // last; none until the snapshot has arrived
  };
  std::vector<CatchUp> under_way_;
  std::size_t held_bytes_ = 0;  // committed since there are any
};

}  // namespace etcd::node
