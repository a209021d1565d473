#include "node/snapshots/received_snapshots.h"

#include <functional>

#include "base/plant.h"
#include "node/containment.h"

namespace etcd::node {

Result<std::unique_ptr<SnapshotReceiver>> ReceivedSnapshots::begin(
    const raft::SnapshotMetadata& metadata, ForSnapshot sent) {
  using Self = ReceivedSnapshots;
  TRY(check_not_fenced());
  const SnapshotReceiver::Options options{
      .snap_folder = options_.snap_folder,
      .db = options_.db,
      .load = std::bind_front(&Self::read_whole_state, this),
      .number = receptions_.fetch_add(1),
      .metrics = options_.metrics,
      .is_outdated = std::bind_front(&Self::is_leader_replaced, this, sent.term),
      .wanted = std::bind_front(&Self::accept_first_copy, this, metadata.index),
      .keep = std::bind_front(&Self::hand_to_flush_stage, this, metadata.index),
      .write_failed = std::bind_front(&Self::make_space_after, this),
      .finished = std::bind_front(&Self::note_outcome, this, metadata.index)};
  auto receiver = SnapshotReceiver::begin(with_.files, options, metadata, with_.clock);
  if (!receiver) make_space_after(receiver.error());
  return receiver;
}

// A fenced member may have the only copy of some writes.
Status ReceivedSnapshots::check_not_fenced() const {
  return with_.board.integrity.check_may_replace_db();
}

// Raft would ignore the snapshot, and its database would take the space that the next one needs.
bool ReceivedSnapshots::is_leader_replaced(Term term) const {
  return with_.board.term.load() > term.value;
}

// Damage has to show while the member's own database is still in place.
Result<apply::StateMachine::StatePtr> ReceivedSnapshots::read_whole_state(const bolt::ReadTx& db) {
  TRY_ASSIGN(apply::StateMachine::StatePtr state, with_.machine.load(db));
  TRY(check_history(*state));
  return state;
}

// Fences the member if the snapshot contradicts its keys: raft would also obey a leader that has
// another history. A database that is behind the member's state is never installed.
Status ReceivedSnapshots::check_history(const apply::StateMachine::State& received) {
  Integrity& integrity = with_.board.integrity;
  const mvcc::ReadViewRef own = with_.machine.views().acquire();
  const LogIndex applied = with_.board.digests.newest_index();  // It is not below the view's.
  const bool replaces_state = applied != LogIndex(0) && received.applied >= applied;
  const Containment found = replaces_state && !PLANTED(any_snapshot_replaces_the_db)
                                ? compare_histories(*own, received.store->state())
                                : Containment::kUnknown;
  permit_ = datadir::judge_replacement(datadir::Cause::kLeaderSnapshot, found,
                                       datadir::consent_if(!integrity.may_fence()));
  if (!permit_) {
    integrity.report(
        {.kind = Fault::Kind::kDifferentState,
         .finder = Finder::kSnapshot,
         .detail = "the leader's snapshot contradicts this member's data up to revision " +
                   std::to_string(own->revision().value)});
  }
  return check_not_fenced();
}

// Publishes the database's index, from which the WAL records how far it may be ahead of the log. A
// second copy of the snapshot may be further ahead, so it must not replace the first.
bool ReceivedSnapshots::accept_first_copy(LogIndex snapshot, LogIndex db) {
  if (complete_.contains(snapshot)) return false;
  std::atomic<std::uint64_t>& published = with_.board.received_db;
  std::uint64_t newest = published.load();
  while (newest < db.value && !published.compare_exchange_weak(newest, db.value)) {
  }
  return true;
}

void ReceivedSnapshots::hand_to_flush_stage(LogIndex snapshot, apply::ReceivedDb received) {
  if (PLANTED(installs_a_db_before_it_reads_it))
    permit_ = datadir::judge_replacement(datadir::Cause::kLeaderSnapshot, Containment::kUnknown);
  with_.flush.push(KeepReceivedDb{snapshot, std::move(received), permit_.value()});
}

// The leader's next attempt gets the reserve: its database may be much smaller than the member's.
// SpaceMeter fills the reserve again as soon as the volume can spare the space.
void ReceivedSnapshots::make_space_after(const Error& error) {
  if (error.code == Errc::kNoSpace) with_.reserve.release_all();
}

void ReceivedSnapshots::note_outcome(LogIndex snapshot, const Status& outcome) {
  if (!outcome) {
    make_space_after(outcome.error());
    return refusals_.refused(outcome.error());
  }
  complete_.insert(snapshot);
  refusals_.received();
}

}  // namespace etcd::node
