// Inboxes: every message that one stage of a node sends to another, listed by receiver.
//
// Owner: LocalNode. Any thread may push; only the receiving stage drains.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "apply/flush.h"
#include "apply/snapshot.h"
#include "apply/state_machine.h"
#include "base/bytes.h"
#include "base/overloaded.h"
#include "base/result.h"
#include "base/unique_function.h"
#include "bolt/db.h"
#include "bolt/read_tx.h"
#include "cluster/version_policy.h"
#include "datadir/gate.h"
#include "mvcc/index_file.h"
#include "node/duties/duties.h"
#include "node/duties/lease_desk.h"
#include "node/inbox.h"
#include "node/index_files.h"
#include "node/outage.h"
#include "node/pair_status.h"
#include "node/peers/survey.h"
#include "node/read_barrier.h"
#include "raft/entries.h"
#include "raft/input.h"
#include "raft/output.h"
#include "raft/status.h"

namespace etcd::node {

using base::Overloaded;  // to handle each kind of message with its own function

// To Replica.

struct Proposed {
  base::SharedBytes entry;       // encoded
  std::uint64_t id = 0;          // of its waiter
  std::int64_t deadline_ns = 0;  // of the waiter
  Requester requester = Requester::kMember;
};

// Entries in the order in which they were proposed.
struct ProposedBatch {
  std::vector<Proposed> entries;
  Term leader_term = {};  // see Proposal
};

struct ProposedChange {
  raft::ConfChange change;
  std::int64_t deadline_ns = 0;
};

// The replica may offer `snapshot` to other members, and forget the entries up to `compact`.
struct SnapshotMade {
  raft::Snapshot snapshot;
  LogIndex compact;
};

// The transport could not deliver the last message to a member.
using raft::ReportUnreachable;
// The member's process has ended.
using raft::ReportGone;
// The transport has finished with a snapshot, or failed to send it.
using raft::ReportSnapshot;

struct TransferLeader {
  MemberId to;
  std::int64_t deadline_ns = 0;
  BarrierCallback done;
};

// Calls `look` with a copy of raft's state.
struct LookAtRaft {
  base::UniqueFunction<void(const raft::RaftStatus&)> look;
};

// Feeds `hold` to raft, and calls `done` with the status right after that.
struct SetHold {
  raft::Hold hold;
  base::UniqueFunction<void(PairStatus)> done;
};

// While it is set, one of two voters drops the other voter's messages.
struct IgnorePartner {
  bool is_set = false;
};

// A repairing member has asked for this member's db.
struct SendDb {
  MemberId to;
};

// The answers to Replica::Outlets::survey.
struct Surveyed {
  std::vector<MemberReport> reports;
};

using ReplicaInput =
    std::variant<ProposedBatch, ReadBarrier::Reader, raft::Persisted, raft::Applied,
                 raft::ApplyConfChange, ProposedChange, raft::Receive, SnapshotMade, TransferLeader,
                 ReportUnreachable, ReportGone, ReportSnapshot, LookAtRaft, SendDb, Surveyed,
                 SetHold, IgnorePartner>;

// To DiskStage.

// The db holds the state of `snapshot` durably. Write its .snap file and the WAL's record of it;
// then older segments may be removed.
struct SaveSnapshot {
  raft::Snapshot snapshot;
  std::uint64_t digest = 0;  // See wal::Snapshot.
};

// The disk stage passes a flush on to FlushStage once all earlier batches are in the WAL. These
// hold every entry that the flush has the effects of, so the db is never ahead of the WAL.
struct WriteFlush {
  apply::Flush flush;
  mvcc::IndexFileId index_file = 0;  // that the db names from then on; 0: none
};

// The WAL is damaged, and has to continue in a new segment.
struct BeginSegment {};

using DiskInput = std::variant<raft::PersistBatch, SaveSnapshot, WriteFlush, BeginSegment>;

// To FlushStage.

struct Defragment {
  std::int64_t deadline_ns = 0;  // monotonic; after it the caller no longer waits. 0: none
  base::UniqueFunction<void(Status)> done;
};

// Replaces the db by the one that was received with the snapshot, between a flush and a Defragment.
// The process ends if that fails. If the present db has all of the snapshot, it stays, and the
// received one is removed.
struct InstallDb {
  raft::SnapshotMetadata metadata;
  LogIndex present;  // of the state machine; if it has reached metadata.index, so has the db
};

// The db of a leader's snapshot, open and read, under the name that it waits with for its
// InstallDb.
struct KeepReceivedDb {
  LogIndex snapshot;
  apply::ReceivedDb received;
  datadir::Permit permit;  // From the comparison with this member's state.
};

// An object that takes long to free. The flush thread frees it with the message.
struct Garbage {
  std::shared_ptr<void> object;
};

using FlushInput = std::variant<WriteFlush, Defragment, InstallDb, KeepReceivedDb, Garbage>;

// To ApplyStage.

// From FlushStage. `db` reads the new state.
struct FlushDone {
  apply::Flush flush;
  bolt::ReadTx db;
  apply::DbSize db_size = {};
};
// From FlushStage: the same state has moved within the file, or to another file.
struct DbMoved {
  bolt::ReadTx db;
  apply::DbSize db_size = {};
};
// From FlushStage, the answer to InstallDb.
struct DbInstalled {
  raft::SnapshotMetadata metadata;
  apply::StateMachine::StatePtr state;  // null: the present state stays
};

// From DiskStage: the log begins with a leader's snapshot, durably. The state machine follows.
struct InstallSnapshot {
  raft::SnapshotMetadata metadata;
  base::SharedBytes v2_store = {};
};

// Calls `done` with a version of the db that holds all entries that are applied now.
struct WantDb {
  base::UniqueFunction<void(const bolt::ReadTx& db)> done;
};

// Calls `done` when the compactions that are under way have ended: their removals are in the db and
// their hashes are stored.
struct WantCompacted {
  base::UniqueFunction<void(Status)> done;
  std::int64_t deadline_ns = 0;  // Monotonic; `done` gets kDeadlineExceeded after it. 0: none.
};

// From Hashes: the hash is stored; none if it could not be computed.
struct CompactionHashed {
  Revision revision;
  std::optional<std::uint32_t> hash;
};

// From IndexKeeper's job.
struct IndexWritten {
  mvcc::IndexFileId id = 0;
  Result<IndexFile> file;
};

// From IndexVerifier's job: the index matches the db.
struct IndexVerified {};

// From WalRenewal and the witness: a raft snapshot is wanted, of this index or a later one.
struct WantSnapshot {
  LogIndex index;
};

// From Replica: the entries that follow were committed at this monotonic time.
struct CommitTime {
  std::int64_t ns = 0;
};

// From Replica: raft will never accept these proposals.
struct Rejected {
  std::vector<std::uint64_t> ids;
  Error error;
};

// From Replica: `message` is an InstallSnapshot that still needs its state and its db.
struct SendSnapshot {
  raft::Message message;
};

// From the other members; no versions if one of them did not answer.
struct MemberVersions {
  VersionsTold done;
  std::optional<cluster::VersionSpan> versions;
};

// From LocalNode: answer lease questions and waits for compactions with kStopped, from now on.
struct Stop {};

using ApplyInput =
    std::variant<CommitTime, raft::Entries, WantSnapshot, FlushDone, DbMoved, DbInstalled,
                 InstallSnapshot, WantDb, WantCompacted, CompactionHashed, IndexWritten,
                 IndexVerified, LeaseBatch, Rejected, SendSnapshot, MemberVersions, Stop>;

// The Wakeup of the thread that steps each stage.
struct NodeWakeups {
  Wakeup& replica;
  Wakeup& apply;
  Wakeup& disk;
  Wakeup& flush;
  Wakeup& worker;
};

struct Inboxes {
  explicit Inboxes(const NodeWakeups& wakeups)
      : replica(wakeups.replica), disk(wakeups.disk), flush(wakeups.flush), apply(wakeups.apply) {}

  Inbox<ReplicaInput> replica;
  Inbox<DiskInput> disk;
  Inbox<FlushInput> flush;
  Inbox<ApplyInput> apply;
};

}  // namespace etcd::node
