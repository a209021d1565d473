// What a member does with entries, heartbeats and snapshots from the leader of its term (thesis 3.5, 5.1).

#include <algorithm>

#include "base/check.h"
#include "base/plant.h"
#include "raft/core.h"

namespace etcd::raft {

namespace {

// Consecutive after (prev, prev_term), terms never falling and none after `limit`.
bool is_well_formed(const AppendRequest& request, Term limit) {
  EntryId before{request.prev_term, request.prev_index};
  for (const Entry& entry : request.entries) {
    if (before.index.value == kUnlimited || entry.index != before.index.next() || entry.term < before.term || entry.term == Term(0)) return false;
    before = {entry.term, entry.index};
  }
  return before.term <= limit;
}

}  // namespace

void Raft::Core::handle_append(MemberId from, const AppendRequest& request) {
  if (!is_well_formed(request, term_)) {
    return note(kWarn, "{} ignored a malformed MsgApp from {}", config_.id, from);
  }
  if (request.prev_index < committed_) return send_after_persist(term_, from, AppendAccepted{committed_});
  if (!log_.has({request.prev_term, request.prev_index})) {
    note(kDebug, "{} [logterm: {}, index: {}] rejected MsgApp [logterm: {}, index: {}] from {}",
         config_.id, log_.term(request.prev_index).value_or(Term(0)), request.prev_index,
         request.prev_term, request.prev_index, from);
    EntryId hint = log_.guess_match(std::min(request.prev_index, log_.last()), request.prev_term);
    return send_after_persist(term_, from, AppendRejected{request.prev_index, hint.index, hint.term});
  }
  append_from_leader(request);
  LogIndex last(request.prev_index.value + request.entries.size());
  if (!commit_to(std::min(request.commit, last))) return;
  if (PLANTED(acknowledges_entries_before_they_are_durable)) return send(from, AppendAccepted{last});
  send_after_persist(term_, from, AppendAccepted{last});
}

// The caller has seen that request.prev_index >= committed. Takes over the entries from the first one that is new or differs; what we have is never cut for entries we have already.
void Raft::Core::append_from_leader(const AppendRequest& request) {
  for (const Entry& entry : request.entries) {
    if (entry.index <= log_.last()) {
      if (log_.has({entry.term, entry.index})) continue;
      note(kInfo, "found conflict at index {} [existing term: {}, conflicting term: {}]",
           entry.index, *log_.term(entry.index), entry.term);
      CHECK(entry.index > committed_, entry.index, committed_);
      note(kInfo, "{} the unstable entries {} index {}",
           entry.index <= log_.durable().next() ? "replace" : "truncate",
           entry.index <= log_.durable().next() ? "from" : "before", entry.index);
      log_.truncate(entry.index.prev());
      writes_.truncate(entry.index.prev());
    }
    log_.append(entry);
  }
}

void Raft::Core::handle_heartbeat(MemberId from, const Heartbeat& heartbeat) {
  if (commit_to(heartbeat.commit)) send(from, HeartbeatResponse{heartbeat.context});
}

// False if the leader commits what this member acknowledged and no longer has.
bool Raft::Core::commit_to(LogIndex index) {
  if (index > log_.last()) {
    out_.fatal = "tocommit(" + std::to_string(index.value) + ") is out of range [lastIndex(" + std::to_string(log_.last().value) +
                 ")]. Was the raft log corrupted, truncated, or lost?";
    return false;
  }
  committed_ = std::max(committed_, index);
  return true;
}

void Raft::Core::handle_snapshot(MemberId from, const InstallSnapshot& message) {
  const SnapshotMetadata& metadata = message.snapshot.metadata;
  bool restored = restore(message.snapshot);
  note(kInfo, "{} [commit: {}] {} snapshot [index: {}, term: {}]", config_.id, committed_,
       restored ? "restored" : "ignored", metadata.index, metadata.term);
  send_after_persist(term_, from, AppendAccepted{restored ? log_.last() : committed_});
}

// False if the snapshot is not needed or makes no sense.
bool Raft::Core::restore(const Snapshot& snapshot) {
  const SnapshotMetadata& metadata = snapshot.metadata;
  if (metadata.index <= committed_ || metadata.term == Term(0) || metadata.term > term_ || metadata.index.value == kUnlimited) return false;
  Result<Members> members = restore_members(metadata.conf_state, {metadata.index, new_progress().inflights});
  if (!members) {
    note(kError, "unable to restore config {}: {}", metadata.conf_state, members.error().detail);
    return false;
  }
  if (!members->is_voter(config_.id) && !members->is_learner(config_.id)) {
    note(kWarn,
         "{} attempted to restore snapshot but it is not in the ConfState {}; should never happen",
         config_.id, metadata.conf_state);
    return false;
  }
  EntryId last = log_.last_id();
  if (log_.has({metadata.term, metadata.index})) {
    note(kInfo,
         "{} [commit: {}, lastindex: {}, lastterm: {}] fast-forwarded commit to snapshot [index: "
         "{}, term: {}]",
         config_.id, committed_, last.index, last.term, metadata.index, metadata.term);
    committed_ = metadata.index;
    return false;
  }

  note(kInfo,
       "log [committed={}, applied={}, applying={}, unstable.offset={}, "
       "unstable.offsetInProgress={}, len(unstable.Entries)={}] starts to restore snapshot [index: "
       "{}, term: {}]",
       committed_, applied_, applying_, log_.durable().next(), log_.handed().next(),
       log_.last().value - log_.durable().value, metadata.index, metadata.term);
  log_.reset({metadata.term, metadata.index});
  writes_.truncate(LogIndex(0));
  committed_ = metadata.index;
  installing_.push_back({metadata.index, metadata.conf_state});
  applying_weight_ = 0;
  snapshot_ = snapshot;
  hand_over_snapshot_ = true;
  end_hold();
  switch_to(std::move(*members));
  note(kInfo,
       "{} [commit: {}, lastindex: {}, lastterm: {}] restored snapshot [index: {}, term: {}]",
       config_.id, committed_, metadata.index, metadata.term, metadata.index, metadata.term);
  return true;
}

}  // namespace etcd::raft
