// DiskStage: the only writer of WAL and .snap files. One fdatasync makes all writes durable that
// have gathered. Only after it are the messages sent that depend on these writes, is a leader's
// snapshot installed, does the replica count the entries as persisted, and may their effects go to
// the db.
//
// Owner: the disk's thread. A write or sync that fails ends the process (STYLE.md, Errors): after
// it, the state of the log on the disk is unknown. So it allocates space first. If there is none,
// the write waits, as it would for a disk that hangs.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "node/board.h"
#include "node/disk_space/reserve.h"
#include "node/inboxes.h"
#include "node/maintenance/io_budget.h"
#include "node/metrics.h"
#include "node/storage/slow_disk_log.h"
#include "node/transport.h"
#include "wal/wal.h"

namespace etcd::node {

class DiskStage {
 public:
  struct Options {
    std::string snap_folder;
    std::string spare_log = {};    // see make_room()
    LogIndex snapshot_index = {};  // of the newest snapshot that the WAL names
    LogIndex db_index = {};        // of the record of that snapshot, see wal::Snapshot
    MemberId member = {};          // Log lines name it.
  };
  struct Outlets {
    Inboxes& inboxes;
    Transport& transport;
    // A leader's snapshot is durable, and its db has been received. Called after the replica has
    // been told that the log is durable.
    std::function<void(const raft::Snapshot&)> install;
    Board& board;
    IoBudget& budget;  // It learns how long each sync takes.
    Reserve* reserve = nullptr;
  };

  DiskStage(base::FileSystem& files, std::unique_ptr<wal::Wal> wal, Options options,
            Outlets outlets, const DiskMetrics& metrics, base::Clock& clock, base::Logger& logger);

  // Handles the inbox. Blocks for the disk.
  void step();
  // If it is true, step() has to be called again after a while.
  bool waits_for_space() const { return !waiting_.empty(); }
  // From now on a write that finds no space ends the process. Any thread may call it.
  void stop() { stopping_.store(true); }
  // For the disk's thread, between two steps.
  wal::Wal& wal() { return *wal_; }
  // Logs a write that hangs. Call it now and then from one other thread.
  void report_stall(std::chrono::nanoseconds now) { slow_disk_.report_stall(now); }
  std::uint64_t wal_bytes_written() const { return wal_bytes_written_.load(std::memory_order_relaxed); }
  // Returns a place up to which the WAL is durable. Any thread may call it.
  wal::Position durable_end() const;

 private:
  void publish_durable_end();
  bool finds_space(const std::function<Status()>& allocate, const char* failure);
  bool prepare(const raft::PersistBatch& batch);
  void postpone_from(std::size_t first);
  bool write_batches();
  bool write_unwritten();
  void must_write(const Status& saved, const char* failure);
  void append(const raft::PersistBatch& batch);
  void begin_log_at(const raft::PersistBatch& batch);
  void begin_anew(const raft::Snapshot& snapshot);
  void sync();
  void confirm();
  bool save_snapshot(const SaveSnapshot& save);
  bool write_snap_file(const raft::Snapshot& snapshot);
  void record_snapshot(const raft::Snapshot& snapshot, LogIndex db_index, std::uint64_t digest = 0);
  void remove_received_dbs();
  // Ends the process with `failure` as its log line unless `status` is success.
  void must(const Status& status, const char* failure);

  base::FileSystem& files_;
  std::unique_ptr<wal::Wal> wal_;
  Options options_;
  Outlets outlets_;
  DiskMetrics metrics_;
  base::Clock& clock_;
  base::Logger& logger_;
  SlowDiskLog slow_disk_{options_.member, logger_};
  std::vector<DiskInput> drained_;
  std::vector<DiskInput> waiting_;  // These wait for space.
  bool has_logged_wait_ = false;
  std::atomic<bool> stopping_{false};
  bool must_sync_ = false;
  std::uint64_t appended_batch_ = 0;  // The WAL has this batch, which may still wait for its sync.
  std::string segment_;      // that the WAL appends to
  LogIndex snapshot_index_;  // of the newest snapshot in the log
  std::atomic<std::uint64_t> wal_bytes_written_{0};
  mutable std::mutex mutex_;  // It guards durable_end_.
  wal::Position durable_end_;
};

}  // namespace etcd::node
