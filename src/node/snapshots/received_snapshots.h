// ReceivedSnapshots: decides whether the database of a leader's snapshot may replace this member's.
// That is step 1 in snapshots.md. SnapshotReceiver writes and reads the file, and calls the guards
// of this class in the order in which they are declared.
//
// Owner: LocalNode. One thread at a time receives snapshots, and it blocks for the disk.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "node/board.h"
#include "node/db_purpose.h"
#include "node/disk_space/reserve.h"
#include "node/inboxes.h"
#include "node/replica/snapshot_refusals.h"
#include "node/snapshots/snapshot_receiver.h"

namespace etcd::node {

class ReceivedSnapshots {
 public:
  struct Options {
    std::string snap_folder;
    bolt::Options db;
    ReceivedDbMetrics metrics;
  };
  // All must outlive the object.
  struct Dependencies {
    base::FileSystem& files;
    apply::StateMachine& machine;
    Board& board;
    Inbox<FlushInput>& flush;
    Reserve& reserve;
    base::Clock& clock;
    base::Logger& logger;
  };

  ReceivedSnapshots(Options options, const Dependencies& dependencies)
      : options_(std::move(options)), with_(dependencies) {}

  // Raft may get the snapshot's message once the receiver has finished. The object must outlive the
  // receiver. Errors: kUnhealthy if the member is fenced; those of the disk.
  Result<std::unique_ptr<SnapshotReceiver>> begin(const raft::SnapshotMetadata& metadata,
                                                  ForSnapshot sent);

 private:
  Status check_not_fenced() const;
  bool is_leader_replaced(Term term) const;
  Result<apply::StateMachine::StatePtr> read_whole_state(const bolt::ReadTx& db);
  Status check_history(const apply::StateMachine::State& received);
  bool accept_first_copy(LogIndex snapshot, LogIndex db);

  void hand_to_flush_stage(LogIndex snapshot, apply::ReceivedDb received);
  void make_space_after(const Error& error);
  void note_outcome(LogIndex snapshot, const Status& outcome);

  const Options options_;
  const Dependencies with_;
  SnapshotRefusals refusals_{with_.board, with_.logger};
  std::atomic<std::uint64_t> receptions_ = 0;
  Result<datadir::Permit> permit_ = fail(Errc::kNotExist);  // For the db that was read last.
  std::set<LogIndex> complete_;  // The snapshots whose databases are durable under their names.
};

}  // namespace etcd::node
