#include "node/storage/flush_stage.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

#include "apply/snapshot.h"
#include "base/failpoint.h"
#include "base/plant.h"
#include "node/db_lines.h"
#include "node/maintenance/db_exchange.h"
#include "node/maintenance/spare_log.h"
#include "node/report_damage.h"

namespace etcd::node {

namespace {

// How often the stage checks whether the readers of a replaced db are gone.
constexpr std::int64_t kLookAgainNs = 1'000'000'000;
constexpr std::int64_t kNothingLeft = std::numeric_limits<std::int64_t>::max();
// A flush waits for the free pages only while the tail is below this part of its limit.
constexpr double kMostPressureOfWaiting = 0.5;

// Each attempt builds the whole transaction.
constexpr std::int64_t kSpaceRetryNs = 500'000'000;
constexpr std::uint64_t kTightGrowthBytes = std::uint64_t{256} << 10;

// etcd removes the records of a compaction with several commits. Here each flush removes a part.
struct CompactionPart {
  explicit CompactionPart(const apply::Flush& flush)
      : begins(flush.revisions && flush.revisions->begins_compaction()),
        ends(flush.revisions && flush.revisions->ends_compaction()),
        removes_some(!ends && flush.revisions && flush.revisions->deletes() > 0) {}

  bool begins;
  bool ends;
  bool removes_some;
};

// The places where etcd's tests let a commit fail; nothing in other builds.
void about_to_commit(const apply::Flush& flush) {
  const CompactionPart part(flush);
  if (part.begins) FAILPOINT(compactBeforeCommitScheduledCompact);
  if (part.removes_some) FAILPOINT(compactBeforeCommitBatch);
  FAILPOINT(beforeCommit);
}

void committed(const apply::Flush& flush) {
  const CompactionPart part(flush);
  FAILPOINT(afterCommit);
  if (part.begins) FAILPOINT(compactAfterCommitScheduledCompact);
  if (part.removes_some) FAILPOINT(compactAfterCommitBatch);
  if (part.ends) FAILPOINT(compactAfterSetFinishedCompact);
}

// With this callback, a commit writes in portions and waits for the disk after each. A sync of the
// WAL then waits for one portion at most. A flush must keep up with the clients, so it draws
// nothing from the budget.
void between_portions() {}

LoggedDb logged(const apply::DbSize& sizes) {
  return {static_cast<std::uint64_t>(sizes.total), static_cast<std::uint64_t>(sizes.in_use)};
}

}  // namespace

FlushStage::FlushStage(base::FileSystem& files, std::unique_ptr<bolt::Db> db, Options options,
                       Outlets outlets, const DbMetrics& metrics, base::Clock& clock,
                       base::Logger& logger)
    : files_(files),
      options_(std::move(options)),
      outlets_(std::move(outlets)),
      metrics_(metrics),
      clock_(clock),
      logger_(logger),
      index_file_(options_.index_file),
      search_(clock, logger, outlets_.board.integrity),
      shrinker_(options_.space,
                {.budget = outlets_.budget,
                 .clock = clock,
                 .logger = logger,
                 .integrity = outlets_.board.integrity,
                 .commit = [this](bolt::WriteTx& tx) { return commit_moved_pages(tx); },
                 .reserve = outlets_.reserve}),
      filler_(
          {.budget = outlets_.budget,
           .clock = clock,
           .logger = logger,
           .integrity = outlets_.board.integrity,
           .commit =
               [this](bolt::WriteTx& tx) {
                 Status done = commit_moved_pages(tx);
                 shrinker_.on_other_commit();
                 return done;
               },
           .is_near_quota = [this](const bolt::Db& of) { return shrinker_.is_near_quota(of); }}),
      db_(std::move(db)) {
  search_.begin(*db_);
  follow_disk();
}

std::int64_t FlushStage::step() {
  if (!search_.is_finished()) search_free_pages();
  outlets_.inboxes.flush.drain(drained_);
  for (FlushInput& input : drained_) {
    if (!std::holds_alternative<Garbage>(input)) waiting_.push_back(std::move(input));
  }
  drained_.clear();
  if (defragmentation_) continue_defragment();
  follow_disk();
  while (!defragmentation_ && !waiting_.empty() && handle(waiting_.front())) waiting_.pop_front();
  auto due = defragmentation_ ? defragmentation_->copy.due() : shrinker_.step(*db_);
  if (!search_.is_finished()) due = std::min(due, search_.due());
  if (bolt::Db* const db = idle_db()) due = std::min(due, filler_.step(*db));
  if (retry_ns_ != 0) due = std::min(due, std::chrono::nanoseconds(retry_ns_));
  follow_disk();
  metrics_.unsummed_bytes.set(static_cast<double>(db_->unsummed_bytes()));
  return std::min(due.count(), let_go_of_replaced());
}

// The db file grows in small allocations on a nearly full disk, which cannot spare space that may
// stay unused. It also does on btrfs, which frees an extent only when no part of it is in use.
void FlushStage::follow_disk() {
  DiskState& disk = outlets_.board.disk;
  const std::uint64_t usual = options_.db.growth_bytes;
  const std::int64_t movable = disk.movable_bytes.load();
  const bool copies_on_write = movable != DiskState::kUnlimited;
  const bool grows_little = disk.is_tight.load() || copies_on_write;
  db_->set_growth_bytes(grows_little ? std::min(usual, kTightGrowthBytes) : usual);
  shrinker_.set_disk(
      {.is_low = disk.is_low.load(), .movable_bytes = static_cast<std::uint64_t>(movable)});
  const apply::DbSize size = db_size();
  disk.db_in_use_bytes.store(size.in_use);
  disk.db_free_bytes.store(search_.is_finished()
                               ? size.total - size.in_use -
                                     static_cast<std::int64_t>(db_->awaiting_bytes())
                               : DiskState::kUnknown);
  disk.flush_waits.store(retry_ns_ != 0);
}

// Returns false if the input has to wait for space.
bool FlushStage::handle(FlushInput& input) {
  if (retry_ns_ != 0 && clock_.monotonic_ns() < retry_ns_ && !stopping_.load()) return false;
  if (auto* job = std::get_if<WriteFlush>(&input)) return write(*job);
  if (auto* job = std::get_if<Defragment>(&input)) begin_defragment(*job);
  if (auto* job = std::get_if<InstallDb>(&input)) return install(*job);
  if (auto* job = std::get_if<KeepReceivedDb>(&input)) keep(*job);
  return true;
}

// At the end of the search, apply learns how much of the db is free.
void FlushStage::search_free_pages() {
  search_.step(*db_);
  if (!search_.is_finished()) return;
  if (std::exchange(options_.was_there, false)) log_recovered(logged(db_size()), logger_);
  outlets_.inboxes.apply.push(DbMoved{db_->begin_read(), db_size()});
}

// Until the free pages are known, the file grows with each write. A file that is close to its quota
// would reach it that way though there is room, and the alarm NOSPACE would stop all writes.
bool FlushStage::waits_for_free_pages() const {
  return !search_.is_finished() && shrinker_.is_near_quota(*db_) &&
         pressure() < kMostPressureOfWaiting && !stopping_.load();
}

// Old segments go first, then the reserve.
Status FlushStage::commit_with_all_space(const WriteFlush& job) {
  Status done = commit(job);
  // A full disk may have space in the file, in free pages that are not known yet.
  if (only_lacks_space(done, *db_) && !search_.is_finished()) {
    while (!search_.is_finished()) search_free_pages();
    done = commit(job);
  }
  if (make_room(done, files_, options_.spare_log, logger_)) done = commit(job);
  if (outlets_.reserve == nullptr || !only_lacks_space(done, *db_)) return done;
  return outlets_.reserve->retry(std::move(done), [&] { return commit(job); });
}

// Returns false, so that the input stays in its place.
bool FlushStage::wait_for_space(const Error& error) {
  if (retry_ns_ == 0) logger_.warn("the database waits for disk space", {base::LogField(error)});
  retry_ns_ = clock_.monotonic_ns() + kSpaceRetryNs;
  return false;
}

bool FlushStage::write(WriteFlush& job) {
  while (waits_for_free_pages()) search_free_pages();
  const Status done = commit_with_all_space(job);
  if (only_lacks_space(done, *db_) && !stopping_.load()) return wait_for_space(done.error());
  retry_ns_ = 0;
  if (!done) {
    if (lacks_space(done) && outlets_.reserve != nullptr) outlets_.reserve->release_all();
    report_fatal_damage(outlets_.board.integrity, Finder::kFlush, done.error());
    logger_.fatal("failed to commit to the database", {base::LogField(done.error())});
  }
  index_file_ = job.index_file;
  shrinker_.on_flush();
  const LogIndex index = job.flush.index;
  outlets_.inboxes.apply.push(FlushDone{std::move(job.flush), db_->begin_read(), db_size()});
  // Raft has not taken the snapshots up to there, and will not: the log has brought their entries.
  if (!received_.empty() && received_.begin()->first <= index) {
    remove_received_dbs_below(index.next());
  }
  return true;
}

Status FlushStage::commit(const WriteFlush& job) {
  const std::int64_t start_ns = clock_.monotonic_ns();
  if (PLANTED(index_committed_before_its_effects)) {
    TRY_ASSIGN(bolt::WriteTx early, db_->begin_write());
    const apply::Flush index{.revisions = {},
                             .others = {},
                             .index = job.flush.index,
                             .term = job.flush.term,
                             .conf_state = job.flush.conf_state,
                             .storage_version = job.flush.storage_version};
    TRY(index.write_to(early));
    TRY(early.commit());
  }
  FAILPOINT(beforeStartDBTxn);
  TRY_ASSIGN(bolt::WriteTx tx, db_->begin_write());
  FAILPOINT(afterStartDBTxn);
  TRY(job.flush.write_to(tx));
  TRY(name_index_file(tx, job.index_file));
  about_to_commit(job.flush);
  const std::int64_t commit_ns = clock_.monotonic_ns();
  bolt::CommitTimer timer{clock_};
  TRY(tx.commit(&timer, between_portions));
  committed(job.flush);
  const std::int64_t end_ns = clock_.monotonic_ns();
  metrics_.committed(seconds_between(commit_ns, end_ns), timer);
  if (job.flush.revisions && job.flush.revisions->deletes() > 0) {
    metrics_.compaction_pause_ms.observe(seconds_between(start_ns, end_ns) * 1e3);
  }
  return {};
}

Status FlushStage::commit_moved_pages(bolt::WriteTx& tx) {
  TRY(name_index_file(tx, index_file_));
  TRY(tx.commit(nullptr, between_portions));
  outlets_.inboxes.apply.push(DbMoved{db_->begin_read(), db_size()});
  return {};
}

Status FlushStage::name_index_file(mvcc::IndexFileId id) {
  TRY_ASSIGN(bolt::WriteTx tx, db_->begin_write());
  TRY(name_index_file(tx, id));
  TRY(tx.commit());
  index_file_ = id;
  return {};
}

Status FlushStage::name_index_file(bolt::WriteTx& tx, mvcc::IndexFileId id) const {
  return options_.names_index_files ? mvcc::name_index_file(tx, id) : Status();
}

void FlushStage::begin_defragment(Defragment& job) {
  const std::int64_t start_ns = clock_.monotonic_ns();
  // Another Defragment may have run before this one.
  if (job.deadline_ns != 0 && job.deadline_ns <= start_ns) {
    return job.done(fail(Errc::kDeadlineExceeded));
  }
  const apply::DbSize before = db_size();
  log_defragmenting(db_path(), logged(before), logger_);
  std::optional<std::chrono::nanoseconds> deadline;
  if (job.deadline_ns != 0) deadline.emplace(job.deadline_ns);
  const DbPlace place{files_, logger_, options_.snap_folder, options_.db};
  defragmentation_.emplace(Defragmentation{
      .job = std::move(job),
      .begun_ns = start_ns,
      .before = before,
      .copy = {
          {place, *db_, outlets_.budget, clock_, outlets_.board.integrity}, deadline, pressure()}});
  continue_defragment();
}

void FlushStage::continue_defragment() {
  Defragmenter& copy = defragmentation_->copy;
  auto outcome = stopping_.load() ? copy.cancel(Error{Errc::kStopped}) : copy.step(pressure());
  if (!outcome) return;
  Defragmentation ended = std::move(*defragmentation_);
  defragmentation_.reset();
  if (*outcome) {
    if (Status synced = files_.sync_directory(options_.snap_folder); !synced) {
      logger_.fatal("failed to sync the snapshot folder", {base::LogField(synced.error())});
    }
    use(std::move(**outcome));
  }
  const std::int64_t end_ns = clock_.monotonic_ns();
  metrics_.defragment_s.observe(seconds_between(ended.begun_ns, end_ns));
  if (!*outcome) {
    logger_.warn("failed to defragment", {base::LogField(outcome->error())});
    return ended.job.done(fail(outcome->error()));
  }
  const apply::DbSize after = db_size();
  log_defragmented({.path = db_path(),
                    .before = logged(ended.before),
                    .after = logged(after),
                    .took_ns = end_ns - ended.begun_ns},
                   logger_);
  outlets_.inboxes.apply.push(DbMoved{db_->begin_read(), after});
  ended.job.done({});
}

void FlushStage::keep(KeepReceivedDb& job) {
  for (auto& [index, earlier] : received_) earlier.received = {};
  const LogIndex snapshot = job.snapshot;
  received_.insert_or_assign(snapshot, std::move(job));
}

bool FlushStage::install(const InstallDb& job) {
  if (job.present >= job.metadata.index) {
    remove_received_dbs_below(job.metadata.index.next());
    outlets_.inboxes.apply.push(DbInstalled{job.metadata, nullptr});
    return true;
  }
  FAILPOINT(applyBeforeOpenSnapshot);
  CHECK(received_.contains(job.metadata.index), job.metadata.index);
  KeepReceivedDb& kept = received_.at(job.metadata.index);
  auto installed = apply::install_received_db({.files = files_,
                                               .log = logger_,
                                               .snap_folder = options_.snap_folder,
                                               .db_options = options_.db,
                                               .metadata = job.metadata,
                                               .load = outlets_.load,
                                               .replace_db = exchange_for_snapshot(kept.permit)},
                                              std::move(kept.received));
  // On btrfs a rename needs space. If the file has its old name, no sync has failed.
  const std::string received = apply::received_db_path(options_.snap_folder, job.metadata.index);
  if (!installed && installed.error().code == Errc::kNoSpace && files_.exists(received)) {
    (void)make_room(fail(installed.error()), files_, options_.spare_log, logger_);
    if (outlets_.reserve != nullptr) outlets_.reserve->release_all();
    if (!stopping_.load()) return wait_for_space(installed.error());
  }
  retry_ns_ = 0;
  if (!installed) {
    const bool is_damaged = installed.error().code == Errc::kCorrupt;
    logger_.fatal(is_damaged ? "failed to read the database of the leader's snapshot"
                             : "failed to open snapshot backend",
                  {base::LogField(installed.error())});
  }
  FAILPOINT(applyAfterOpenSnapshot);
  use(std::move(installed->db));
  index_file_ = 0;
  remove_received_dbs_below(job.metadata.index.next());
  outlets_.inboxes.apply.push(DbInstalled{job.metadata, std::move(installed->state)});
  return true;
}

void FlushStage::remove_received_dbs_below(LogIndex index) {
  received_.erase(received_.begin(), received_.lower_bound(index));
  const Status removed = apply::remove_received_dbs_below(files_, options_.snap_folder, index);
  if (!removed)
    logger_.warn("failed to remove old received databases", {base::LogField(removed.error())});
}

// The old file has no name any more. This thread closes it once its last reader is gone: to unmap a
// large file takes up to a second.
void FlushStage::use(std::unique_ptr<bolt::Db> db) {
  shrinker_.on_new_db();
  filler_.on_new_db();
  db_->end_writing();
  std::unique_lock lock(mutex_);
  db_.swap(db);
  lock.unlock();
  replaced_.push_back(std::move(db));
  search_.begin(*db_);
}

// Returns when to look again.
std::int64_t FlushStage::let_go_of_replaced() {
  std::erase_if(replaced_, [](const std::unique_ptr<bolt::Db>& db) { return !db->is_read(); });
  return replaced_.empty() ? kNothingLeft : clock_.monotonic_ns() + kLookAgainNs;
}

// How urgently the apply stage needs its next flush. 0: not at all; 1: entries are being held back.
double FlushStage::pressure() const {
  return outlets_.board.tail_load();
}

apply::DbSize FlushStage::db_size() const {
  std::lock_guard lock(mutex_);
  return {static_cast<std::int64_t>(db_->size_bytes()), static_cast<std::int64_t>(db_->in_use_bytes())};
}

bolt::ReadTx FlushStage::begin_read() const {
  std::lock_guard lock(mutex_);
  return db_->begin_read();
}

std::string FlushStage::db_path() const { return apply::db_path(options_.snap_folder); }

}  // namespace etcd::node
