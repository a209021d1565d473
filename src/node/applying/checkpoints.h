// Checkpoints: decides when applied state goes to the db, becomes a raft snapshot, or yields to a
// leader's snapshot. The flush stage does the writing. Applied state may be ahead of the member's
// WAL, so each flush goes there by way of the disk stage (see WriteFlush).
//
// Owner: ApplyStage, on its thread.
// Invariants: flushed <= applied; at most one flush or installation is under way; a raft snapshot
// names only an index that the db holds durably. The metadata of every snapshot is the machine's
// log_position(), which is not above applied(), the index of the state itself.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <limits>
#include <optional>
#include <variant>
#include <vector>

#include "apply/state_machine.h"
#include "base/log.h"
#include "node/board.h"
#include "node/inboxes.h"
#include "node/maintenance/index_keeper.h"
#include "node/maintenance/index_verifier.h"
#include "node/transport.h"

namespace etcd::node {

// The raft snapshot of a state: its data is etcd's JSON of the members.
raft::Snapshot make_snapshot(const raft::SnapshotMetadata& metadata, const cluster::View& members);

class Checkpoints {
 public:
  struct Options {
    std::int64_t flush_interval_ns = 100'000'000;  // --backend-batch-interval
    // A flush does not wait for the interval once so many bytes or revisions have gathered:
    // --backend-batch-limit.
    std::size_t flush_bytes = 8 << 20;
    std::int64_t flush_revisions = std::numeric_limits<std::int64_t>::max();
    std::int64_t compaction_pause_ns = 10'000'000;  // --compaction-sleep-interval, see Pace
    std::uint64_t snapshot_count = 10'000;          // --snapshot-count
    // A raft snapshot is also due after so many bytes of entries: a start reads them all.
    std::uint64_t snapshot_bytes = std::uint64_t{256} << 20;
    std::uint64_t found_bytes = 0;  // of entries that the log had at the start, and the db as well
    std::uint64_t catchup_entries = 5'000;  // --snapshot-catchup-entries
    // Entries leave memory so many at a time. etcd's interval is 100; one batch is often larger.
    std::uint64_t forget_interval = 1'000;
  };
  // All must outlive the object.
  struct Parts {
    apply::StateMachine& machine;
    Inboxes& inboxes;
    Transport& transport;
    Board& board;
    base::Logger& logger;
    MemberId member;  // this one, for log lines
    // Gets the changes since the last delta before each flush, and in between while flushes are
    // rare or held up. None: deltas are not wanted.
    apply::DeltaSink* archive = nullptr;
    IndexKeeper* index = nullptr;       // none: the db names no index file
    IndexVerifier* verifier = nullptr;  // none: the db needs no verification
  };
  // A compaction removes its records from the db in many small flushes with pauses between them,
  // even when a client waits for it: they share the disk with the fsyncs of the WAL.
  enum class Pace : std::uint8_t { kUsual, kCompacting };

  // `snapshot_index`: of the newest raft snapshot on disk.
  Checkpoints(const Options& options, LogIndex snapshot_index, const Parts& parts);

  void on(WantDb want) { wanted_.emplace_back(std::move(want)); }
  // Sends the message with the state and the db of the next flush.
  void on(SendSnapshot snapshot) { wanted_.emplace_back(std::move(snapshot)); }
  // An entry of so many bytes was applied.
  void count_entry(std::uint64_t bytes) {
    log_bytes_ += bytes;
    unforgotten_bytes_ += bytes;
  }
  // The installation begins when no flush is under way.
  void on(InstallSnapshot install) { installs_.push_back(std::move(install)); }
  void on(FlushDone done, std::int64_t now_ns);
  void on(DbInstalled done);

  // Starts an installation or a flush if one is due.
  void step(std::int64_t now_ns, Pace pace);
  // When step() has to be called again if no message arrives.
  std::int64_t next_step_ns(Pace pace) const;
  // At the end, when nothing is under way: flushes what is not in the db yet; false if there is
  // nothing to flush.
  bool start_last_flush(std::int64_t now_ns);

  // The replica knows that entries up to `applied` are applied. Lets it forget those that no member
  // is likely to need.
  void forget_entries(LogIndex applied);
  // Saves a raft snapshot of an index not below `index`, however few entries there are since the
  // last one.
  void force_snapshot(LogIndex index) { forced_snapshot_ = std::max(forced_snapshot_, index); }
  bool has_saved_forced_snapshot() const {
    return parts_.board.saved_snapshot.load() >= forced_snapshot_.value;
  }

  bool is_flushing() const { return flushing_.has_value() || installing_; }
  // A leader's snapshot waits for its installation, or is being installed.
  bool has_installs() const { return !installs_.empty(); }

 private:
  // The state that a flush makes durable.
  struct Cut {
    raft::SnapshotMetadata metadata;
    std::shared_ptr<const cluster::View> members;
    std::uint64_t log_bytes = 0;  // see log_bytes_
    std::uint64_t digest = 0;     // It is 0 if the state is ahead of `metadata`.
  };

  void install_if_due();
  bool may_hand_out_db() const;
  bool flush_is_due(std::int64_t now_ns, Pace pace) const;
  std::int64_t next_flush_ns(Pace pace) const;
  void start_flush(std::int64_t now_ns);
  std::size_t max_compaction_places() const;
  void hand_out_delta(std::int64_t now_ns);
  std::int64_t next_delta_ns() const;
  bool snapshot_is_due(LogIndex index, std::uint64_t log_bytes) const;
  void save_snapshot_if_due(const Cut& cut);
  void send(raft::Message message, const bolt::ReadTx& db, const Cut& cut);
  void take_members(std::string_view v2_store);
  void follow_lowered_version();

  Options options_;
  Parts parts_;
  LogIndex snapshot_index_;               // of the last raft snapshot on disk
  std::uint64_t log_bytes_;               // of the entries applied since that snapshot
  LogIndex forced_snapshot_;              // a snapshot as new as this is wanted
  LogIndex forgotten_to_;                 // `applied` when the replica last forgot entries
  std::uint64_t unforgotten_bytes_;       // The bytes applied after forgotten_to_.
  std::optional<Cut> flushing_;           // set while a flush is under way
  std::deque<InstallSnapshot> installs_;  // the first is under way if installing_
  bool installing_ = false;
  std::int64_t flush_begun_ns_ = std::numeric_limits<std::int64_t>::min() / 2;
  std::int64_t flush_ended_ns_ = std::numeric_limits<std::int64_t>::min() / 2;
  std::int64_t delta_ns_ = 0;  // when the archive got the last delta
  using WantsFlush = std::variant<WantDb, SendSnapshot>;
  std::vector<WantsFlush> wanted_;           // wait for the next flush
  std::vector<WantsFlush> wanted_flushing_;  // wait for the flush that is under way
};

}  // namespace etcd::node
