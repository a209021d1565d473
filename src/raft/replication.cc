// The leader's side of replication: its own log, what it sends to each member, and what their answers tell (thesis 3.5, 3.6.2).

#include "base/check.h"
#include "base/plant.h"
#include "raft/core.h"

namespace etcd::raft {

// False if that would be more uncommitted bytes than allowed; an empty entry always goes, and so does anything while nothing is uncommitted.
bool Raft::Core::append_own(std::vector<ProposedEntry> entries) {
  std::uint64_t bytes = 0;
  for (const ProposedEntry& entry : entries) bytes += entry.data.size();
  std::uint64_t allowed = config_.max_uncommitted_bytes;
  if (leading_.uncommitted_bytes > 0 && bytes > 0 &&
      (leading_.uncommitted_bytes > allowed || bytes > allowed - leading_.uncommitted_bytes)) {
    note(kWarn,
         "{} appending new entries to log would exceed uncommitted entry size limit; dropping "
         "proposal",
         config_.id);
    return false;
  }
  leading_.uncommitted_bytes += bytes;
  for (ProposedEntry& entry : entries) log_.append({term_, log_.last().next(), entry.type, std::move(entry.data)});
  return true;
}

// The own entries count once they are on disk.
void Raft::Core::own_log_persisted() {
  Progress* own = role_ == Role::kLeader ? progress_of(config_.id) : nullptr;
  if (own && log_.durable() > own->match()) handle_accepted(config_.id, *own, log_.durable());
}

// Only an entry of the own term is committed by counting; those before it follow (thesis figure 3.7).
bool Raft::Core::maybe_commit() {
  const ConfState& conf = quorum_conf();
  LogIndex reached(joint_reached(conf.voters, conf.voters_outgoing, [&](MemberId id) {
    if (PLANTED(counts_its_unsynced_entries) && id == config_.id) return log_.last().value;
    if (PLANTED(witness_counts_unsynced_entries) && is_alone()) return log_.last().value;
    const Progress* progress = progress_of(id);
    return progress ? progress->match().value : 0;
  }));
  if (reached <= committed_ || (log_.term(reached) != term_ && !PLANTED(commits_older_terms_by_counting))) return false;
  committed_ = reached;
  return true;
}

void Raft::Core::broadcast_append() {
  for (const auto& [id, progress] : members_.progress) {
    if (id != config_.id) send_append(id);
  }
}

// A heartbeat never tells of a commit that the member may not have: it would commit what it has in that place instead.
void Raft::Core::broadcast_heartbeat() {
  base::SharedBytes context = leading_.reads.context();
  for (auto& [id, progress] : members_.progress) {
    if (id == config_.id) continue;
    LogIndex commit = PLANTED(heartbeats_commit_what_may_differ) ? committed_ : std::min(progress.match(), committed_);
    send(id, Heartbeat{commit, context});
    progress.sent_commit(commit);
  }
}

// Sends what comes next for a member, one message's worth; without new entries only `if_empty` (it still carries the commit index). False if
// nothing was sent.
bool Raft::Core::maybe_send_append(MemberId to, bool if_empty) {
  Progress& progress = *progress_of(to);
  if (progress.paused()) return false;
  LogIndex prev = progress.next().prev();
  std::optional<Term> prev_term = log_.term(prev);
  if (!prev_term) return maybe_send_snapshot(to, progress);

  // With a full window only empty messages go, so that a member that lost all of them can still answer.
  bool throttled = progress.state() == ProgressState::kReplicate && progress.inflight_full();
  LogIndex last = prev;
  if (!throttled && prev < log_.last()) last = std::max(log_.fit(prev.next(), log_.last(), config_.max_message_bytes), prev.next());
  if (last == prev && !if_empty) return false;

  send(to, AppendRequest{prev, *prev_term, committed_, log_.range(prev.next(), last)});
  progress.sent_entries(last.value - prev.value, log_.payload_of(prev, last));
  progress.sent_commit(committed_);
  return true;
}

bool Raft::Core::maybe_send_snapshot(MemberId to, Progress& progress) {
  if (!progress.recent_active) {
    note(kDebug, "ignore sending snapshot to {} since it is not recently active", to);
    return false;
  }
  const SnapshotMetadata& metadata = snapshot_.metadata;
  CHECK(metadata.index >= log_.compacted() && !snapshot_.empty(), metadata.index, log_.compacted());
  note(kDebug, "{} [firstindex: {}, commit: {}] sent snapshot[index: {}, term: {}] to {} [{}]",
       config_.id, log_.compacted().next(), committed_, metadata.index, metadata.term, to,
       progress_status(to));
  progress.become_snapshot(metadata.index);
  note(kDebug, "{} paused sending replication messages to {} [{}]", config_.id, to,
       progress_status(to));
  send(to, InstallSnapshot{snapshot_});
  return true;
}

void Raft::Core::handle_accepted(MemberId from, Progress& progress, LogIndex match) {
  progress.recent_active = true;
  if (match > log_.last()) {
    return note(kWarn, "{} ignored an acknowledgement of unknown entries from {}", config_.id,
                from);
  }
  bool probe_answered = progress.match() == match && progress.state() == ProgressState::kProbe;
  if (!progress.acknowledge(match) && !probe_answered) return;

  switch (progress.state()) {
    case ProgressState::kProbe: progress.become_replicate(); break;
    case ProgressState::kReplicate: progress.free_inflights(match); break;
    case ProgressState::kSnapshot:
      // Whatever the snapshot was: the log can go on from where the member is now.
      if (progress.match() < log_.compacted()) break;
      note(kDebug,
           "{} recovered from needing snapshot, resumed sending replication messages to {} [{}]",
           config_.id, from, progress_status(from));
      progress.become_probe();
      progress.become_replicate();
      break;
  }

  if (maybe_commit()) {
    release_postponed_reads();
    broadcast_append();
  } else if (from != config_.id && progress.can_bump_commit(committed_)) {
    send_append(from);
  }
  if (from == config_.id) return;
  while (maybe_send_append(from, false)) {
  }
  if (from == leading_.transferee && progress.match() == log_.last()) {
    note(kInfo, "{} sent MsgTimeoutNow to {} after received MsgAppResp", config_.id, from);
    send(from, TimeoutNow{});
  }
}

// The member's hint names a place and the term it has there; no entry of ours with a later term can match at or before it, so one probe for
// each term of our log is enough, however long the logs differ.
void Raft::Core::handle_rejected(MemberId from, Progress& progress, const AppendRejected& rejected) {
  progress.recent_active = true;
  note(kDebug, "{} received MsgAppResp(rejected, hint: (index {}, term {})) from {} for index {}",
       config_.id, rejected.hint, rejected.hint_term, from, rejected.rejected);
  LogIndex hint = rejected.hint;
  if (rejected.hint_term > Term(0)) hint = log_.guess_match(hint, rejected.hint_term).index;
  if (!progress.reject(rejected.rejected, hint)) return;
  note(kDebug, "{} decreased progress of {} to [{}]", config_.id, from, progress_status(from));
  if (progress.state() == ProgressState::kReplicate) progress.become_probe();
  send_append(from);
}

void Raft::Core::handle_heartbeat_response(MemberId from, Progress& progress, const HeartbeatResponse& response) {
  progress.recent_active = true;
  const bool is_paced = config_.paces_probes && progress.awaits_probe();
  if (!is_paced || progress.may_repeat_probe(ticks_, config_.election_tick)) progress.resume_flow();
  if (progress.match() < log_.last() || progress.state() == ProgressState::kProbe) send_append(from);
  std::optional<std::uint64_t> position = ReadQueue::position(response.context);
  if (!position) return;
  leading_.reads.acknowledge(from, *position);
  answer_confirmed_reads();
}

void Raft::Core::on(ReportUnreachable event) {
  Progress* progress = role_ == Role::kLeader ? progress_of(event.member) : nullptr;
  if (!progress) return;
  // Of the messages that follow each other without waiting, one is probably lost.
  if (progress->state() == ProgressState::kReplicate) progress->become_probe();
  note(kDebug, "{} failed to send message to {} because it is unreachable [{}]", config_.id,
       event.member, progress_status(event.member));
}

// Sent: wait for the member's acknowledgement. Failed: wait for its next heartbeat answer.
void Raft::Core::on(ReportSnapshot event) {
  Progress* progress = role_ == Role::kLeader && event.term == term_ ? progress_of(event.member) : nullptr;
  if (!progress || progress->state() != ProgressState::kSnapshot) return;
  if (!event.sent) progress->snapshot_failed();
  progress->become_probe();
  note(kDebug, "{} snapshot {}, resumed sending replication messages to {} [{}]", config_.id,
       event.sent ? "succeeded" : "failed", event.member, progress_status(event.member));
  progress->pause_flow();
}

}  // namespace etcd::raft
