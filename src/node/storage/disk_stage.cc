#include "node/storage/disk_stage.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "apply/snapshot.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "base/go_text.h"
#include "base/plant.h"
#include "node/maintenance/spare_log.h"
#include "wal/snap_file.h"

namespace etcd::node {

namespace {

constexpr std::int64_t kSlowSyncNs = 1'000'000'000;
// These are upper bounds of what the WAL writes: beside an entry's data, and beside the entries.
constexpr std::uint64_t kEntryFrameBytes = 64;
constexpr std::uint64_t kOtherRecordsBytes = 1024;

}  // namespace

DiskStage::DiskStage(base::FileSystem& files, std::unique_ptr<wal::Wal> wal, Options options,
                     Outlets outlets, const DiskMetrics& metrics, base::Clock& clock,
                     base::Logger& logger)
    : files_(files),
      wal_(std::move(wal)),
      options_(std::move(options)),
      outlets_(std::move(outlets)),
      metrics_(metrics),
      clock_(clock),
      logger_(logger),
      segment_(wal_->segment_path()),
      snapshot_index_(options_.snapshot_index) {
  outlets_.board.saved_snapshot.store(snapshot_index_.value);
  outlets_.board.disk.first_needed_segment.store(wal_->first_sequence());
  publish_durable_end();
}

wal::Position DiskStage::durable_end() const {
  const std::lock_guard lock(mutex_);
  return durable_end_;
}

void DiskStage::publish_durable_end() {
  const std::lock_guard lock(mutex_);
  durable_end_ = wal_->durable_end().value_or(durable_end_);
}

void DiskStage::step() {
  if (!outlets_.inboxes.disk.drain(drained_) && waiting_.empty()) return;
  drained_.insert(drained_.begin(), std::move_iterator(waiting_.begin()),
                  std::move_iterator(waiting_.end()));
  waiting_.clear();
  const auto is_batch = [](const DiskInput& input) {
    return std::holds_alternative<raft::PersistBatch>(input);
  };
  if (std::ranges::any_of(drained_, is_batch) && !write_batches()) {
    waiting_ = std::exchange(drained_, {});
    return;
  }
  // Snapshots come last, so that no entry waits for them.
  for (DiskInput& input : drained_) {
    if (auto* flush = std::get_if<WriteFlush>(&input))
      outlets_.inboxes.flush.push(std::move(*flush));
    if (const auto* save = std::get_if<SaveSnapshot>(&input); save && !save_snapshot(*save))
      waiting_.emplace_back(*save);
    if (std::holds_alternative<BeginSegment>(input)) {
      const std::string before = wal_->segment_path();
      must(wal_->begin_segment(), "failed to sync the WAL");
      if (wal_->segment_path() == before) waiting_.emplace_back(BeginSegment{});
    }
  }
  publish_durable_end();
  drained_.clear();
  if (waiting_.empty()) has_logged_wait_ = false;
  if (wal_->segment_path() != segment_) {
    segment_ = wal_->segment_path();
    logger_.info("created a new WAL segment", {{"path", segment_}});
  }
  if (!wal_->wants_next_segment()) return;
  Status prepared = wal_->prepare_next_segment();
  if (make_room(prepared, files_, options_.spare_log, logger_))
    prepared = wal_->prepare_next_segment();
  if (!prepared) logger_.warn("failed to preallocate space when creating a new WAL", {base::LogField(prepared.error())});
}

// Old segments go first, then the reserve.
bool DiskStage::finds_space(const std::function<Status()>& allocate, const char* failure) {
  Status done = allocate();
  if (make_room(done, files_, options_.spare_log, logger_)) done = allocate();
  if (outlets_.reserve != nullptr) done = outlets_.reserve->retry(std::move(done), allocate);
  if (!lacks_space(done) || stopping_.load()) {
    must(done, failure);
    return true;
  }
  if (!std::exchange(has_logged_wait_, true))
    logger_.warn("the WAL waits for disk space", {base::LogField(done.error())});
  return false;
}

// Returns false if the batch has to wait. It leaves space for the record of a raft snapshot, which
// may free segments.
bool DiskStage::prepare(const raft::PersistBatch& batch) {
  std::uint64_t bytes = 2 * kOtherRecordsBytes;
  for (const raft::Entry& entry : batch.append) bytes += entry.data.size() + kEntryFrameBytes;
  const auto allocate = [this, bytes] { return wal_->make_space(bytes); };
  if (!finds_space(allocate, "failed to save Raft hard state and entries")) return false;
  if (!batch.snapshot || PLANTED(leaders_snapshot_is_not_recorded)) return true;
  FAILPOINT(raftBeforeSaveSnap);
  return write_snap_file(*batch.snapshot);
}

// A flush must not pass the entries before it. A raft snapshot may: its entries are written.
void DiskStage::postpone_from(std::size_t first) {
  std::vector<DiskInput> inputs = std::exchange(drained_, {});
  for (std::size_t i = 0; i < inputs.size(); ++i) {
    const bool waits = i >= first && !std::holds_alternative<SaveSnapshot>(inputs[i]);
    (waits ? waiting_ : drained_).push_back(std::move(inputs[i]));
  }
}

// Returns false if the WAL has records in memory that it cannot write. Then nothing can be synced,
// and all inputs have to wait.
bool DiskStage::write_batches() {
  if (!write_unwritten()) return false;
  const std::int64_t start_ns = clock_.monotonic_ns();
  slow_disk_.begin(std::chrono::nanoseconds(start_ns));
  for (std::size_t i = 0; i < drained_.size(); ++i) {
    const auto* const batch = std::get_if<raft::PersistBatch>(&drained_[i]);
    if (batch == nullptr || batch->number <= appended_batch_) continue;
    if (!prepare(*batch)) {
      postpone_from(i);
      break;
    }
    append(*batch);
    if (!write_unwritten()) {
      slow_disk_.end(std::chrono::nanoseconds(clock_.monotonic_ns()), false);
      return false;
    }
  }
  metrics_.wal_write_s.observe(seconds_between(start_ns, clock_.monotonic_ns()));
  const bool syncs = std::exchange(must_sync_, false) && !PLANTED(acknowledges_before_fsync);
  if (syncs) sync();
  slow_disk_.end(std::chrono::nanoseconds(clock_.monotonic_ns()), syncs);
  FAILPOINT(raftAfterSave);
  wal_bytes_written_.store(wal_->bytes_written(), std::memory_order_relaxed);
  confirm();
  return true;
}

// On a file system that copies on write, even a write into allocated blocks may find no space.
bool DiskStage::write_unwritten() {
  if (!wal_->has_unwritten()) return true;
  const char* const failure = "failed to save Raft hard state and entries";
  const auto write = [&] {
    const Status written = wal_->write_unwritten();
    if (!wal_->has_unwritten()) must(written, failure);  // The WAL cannot repeat this write.
    return written;
  };
  return finds_space(write, failure);
}

// For the steps around a snapshot, which cannot wait in the middle.
void DiskStage::must_write(const Status& saved, const char* failure) {
  if (!wal_->has_unwritten()) return must(saved, failure);
  must(write_unwritten() ? wal_->sync() : saved, failure);
}

void DiskStage::append(const raft::PersistBatch& batch) {
  if (batch.snapshot && !PLANTED(leaders_snapshot_is_not_recorded)) begin_log_at(batch);
  const Status saved = wal_->save(batch.hard_state, batch.append);
  if (!wal_->has_unwritten()) must(saved, "failed to save Raft hard state and entries");
  appended_batch_ = batch.number;
  must_sync_ = must_sync_ || (batch.must_sync && !(PLANTED(votes_without_fsync) && batch.append.empty()));
}

// The record of the snapshot counts only once the log has a commit index that covers it. Entries
// behind a record that does not count would follow a gap. So the record and the commit index are
// durable before the first entry behind them is written.
void DiskStage::begin_log_at(const raft::PersistBatch& batch) {
  CHECK(batch.hard_state, batch.number);
  // When the record is read, the db is at most as new as this: it came with this snapshot, or with
  // one that was received before.
  const LogIndex received(
      PLANTED(the_index_of_a_received_db_is_lost) ? 0 : outlets_.board.received_db.load());
  options_.db_index = std::max(options_.db_index, received);
  record_snapshot(*batch.snapshot, options_.db_index);
  FAILPOINT(raftAfterSaveSnap);
  raft::HardState state = *batch.hard_state;
  state.commit = batch.snapshot->metadata.index;
  must_write(wal_->save(state, {}), "failed to save Raft hard state and entries");
  must(wal_->sync(), "failed to sync the WAL");
}

void DiskStage::sync() {
  outlets_.budget.begin_sync();
  const std::int64_t start_ns = clock_.monotonic_ns();
  must(wal_->sync(), "failed to sync the WAL");
  const std::int64_t took_ns = clock_.monotonic_ns() - start_ns;
  metrics_.wal_fsync_s.observe(static_cast<double>(took_ns) / 1e9);
  outlets_.budget.record_sync(std::chrono::nanoseconds(took_ns));
  if (took_ns > kSlowSyncNs) {
    logger_.warn("slow fdatasync", {{"took", base::format_duration(base::Duration(took_ns))},
                                    {"expected-duration", "1s"}});
  }
}

// The batches are durable: sends the messages that depend on them, and notifies the replica.
void DiskStage::confirm() {
  std::uint64_t last = 0;
  std::vector<raft::Message> messages;
  for (DiskInput& input : drained_) {
    auto* batch = std::get_if<raft::PersistBatch>(&input);
    if (batch == nullptr) continue;
    if (!batch->then_send.empty()) FAILPOINT(raftBeforeFollowerSend);  // a leader's messages need not wait for the disk
    std::ranges::move(batch->then_send, std::back_inserter(messages));
    last = batch->number;
  }
  if (!messages.empty()) outlets_.transport.send(std::move(messages));
  if (last != 0) outlets_.inboxes.replica.push(raft::Persisted{last});
  // The installation comes last: the replica must learn that the snapshot is persisted before it
  // learns that it is applied. Raft hands no entries to apply meanwhile.
  for (const DiskInput& input : drained_) {
    if (const auto* batch = std::get_if<raft::PersistBatch>(&input); batch != nullptr && batch->snapshot) begin_anew(*batch->snapshot);
  }
}

// Returns false if the snapshot has to wait for space.
bool DiskStage::write_snap_file(const raft::Snapshot& snapshot) {
  const std::int64_t start_ns = clock_.monotonic_ns();
  const std::string content = wal::encode_snap_file(snapshot);
  const std::int64_t encoded_ns = clock_.monotonic_ns();
  const auto write = [&] {
    return wal::write_snap_file(files_, options_.snap_folder, snapshot.metadata, content);
  };
  if (!finds_space(write, "failed to save Raft snapshot")) return false;
  const std::int64_t written_ns = clock_.monotonic_ns();
  metrics_.snap_encode_s.observe(seconds_between(start_ns, encoded_ns));
  metrics_.snap_write_s.observe(seconds_between(encoded_ns, written_ns));
  metrics_.snap_total_s.observe(seconds_between(start_ns, written_ns));
  return true;
}

// The file must be written first: the WAL must never name a snapshot without a file.
void DiskStage::record_snapshot(const raft::Snapshot& snapshot, LogIndex db_index,
                                std::uint64_t digest) {
  snapshot_index_ = snapshot.metadata.index;
  FAILPOINT(raftBeforeWALSaveSnaphot);
  const raft::SnapshotMetadata& metadata = snapshot.metadata;
  const Status saved = wal_->save_snapshot({.index = metadata.index,
                                            .term = metadata.term,
                                            .conf_state = metadata.conf_state,
                                            .db_index = db_index,
                                            .digest = digest});
  must_write(saved, "failed to save Raft snapshot");
}

// The db holds the state of the snapshot, so the log before it is not needed any more. While the db
// was written, a newer snapshot may have come from the leader. Then the log already begins there,
// and no older record may follow. Returns false if the snapshot has to wait for space.
bool DiskStage::save_snapshot(const SaveSnapshot& save) {
  const raft::Snapshot& snapshot = save.snapshot;
  if (snapshot.metadata.index <= snapshot_index_) return true;
  const auto allocate = [this] { return wal_->make_space(kOtherRecordsBytes); };
  if (!finds_space(allocate, "failed to save Raft snapshot") || !write_snap_file(snapshot))
    return false;
  record_snapshot(snapshot, LogIndex(0), save.digest);
  publish_durable_end();  // It must not name a segment that may be purged.
  wal_->release_to(snapshot.metadata.index);
  outlets_.board.disk.first_needed_segment.store(wal_->first_sequence());
  FAILPOINT(raftAfterWALRelease);
  outlets_.board.saved_snapshot.store(snapshot.metadata.index.value);
  logger_.info("saved snapshot to disk", {{"snapshot-index", snapshot.metadata.index}});
  remove_received_dbs();
  return true;
}

// Removes the received dbs of older snapshots. No installation can need them any more: this state
// is committed, and raft ignores a leader's snapshot at or below its commit index.
void DiskStage::remove_received_dbs() {
  const Status removed =
      apply::remove_received_dbs_below(files_, options_.snap_folder, snapshot_index_);
  if (!removed)
    logger_.warn("failed to remove old received databases", {base::LogField(removed.error())});
}

// Older segments stay until the member takes a snapshot of its own: the state machine has not
// installed this one yet.
void DiskStage::begin_anew(const raft::Snapshot& snapshot) {
  logger_.info("saved the leader's snapshot to disk", {{"snapshot-index", snapshot.metadata.index}});
  outlets_.board.saved_snapshot.store(snapshot.metadata.index.value);
  FAILPOINT(raftBeforeApplySnap);
  outlets_.install(snapshot);
  logger_.info("applied incoming Raft snapshot", {{"snapshot-index", snapshot.metadata.index}});
  FAILPOINT(raftAfterApplySnap);
}

void DiskStage::must(const Status& status, const char* failure) {
  if (status || PLANTED(ignores_failed_writes)) return;
  (void)make_room(status, files_, options_.spare_log, logger_);  // for the next start
  if (lacks_space(status) && outlets_.reserve != nullptr) outlets_.reserve->release_all();
  logger_.fatal(failure, {base::LogField(status.error())});
}

}  // namespace etcd::node
