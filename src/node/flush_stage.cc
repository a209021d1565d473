#include "node/flush_stage.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "apply/snapshot.h"
#include "base/failpoint.h"
#include "base/plant.h"
#include "bolt/compacted_copy.h"
#include "node/copy_pace.h"
#include "node/db_exchange.h"
#include "node/db_lines.h"
#include "node/spare_log.h"

namespace etcd::node {

namespace {

// At the gentle pace, a Defragment copies this many bytes and writes them to the disk. Then it
// rests for three times as long, which leaves the disk to the WAL.
constexpr std::uint64_t kGentleBytes = 64 << 10;
constexpr std::int64_t kRestPerWork = 3;
// At the hasty pace, the disk writes one step while the next is copied.
constexpr std::uint64_t kHastyBytes = 1 << 20;

// A commit leaves the disk and the core to the WAL for so long between two pieces of its work.
constexpr std::int64_t kCommitRestNs = 1'000'000;

// A flush moves 160 pages. While no client writes, the stage commits by itself and moves more.
constexpr std::uint64_t kPagesWithAFlush = 160;
constexpr std::uint64_t kPagesAlone = 1024;
// Where flushes come faster than usual, as during a compaction, only some of them move pages.
constexpr std::int64_t kMoveEveryNs = 80'000'000;
// Between flushes the file loses a slice at a time: the WAL's syncs wait while the disk frees it.
constexpr std::uint64_t kCutAtOnce = 128 << 10;
constexpr std::int64_t kBetweenCutsNs = 4'500'000;
// If there was no flush for so long, the stage commits by itself to give space back.
constexpr std::int64_t kQuietNs = 200'000'000;
static_assert(CopyGuard::kMaxAgeNs < kQuietNs, "a copy must meet one such commit at most");
// How often the stage checks whether readers of old versions are gone.
constexpr std::int64_t kLookAgainNs = 1'000'000'000;
constexpr std::int64_t kNothingLeft = std::numeric_limits<std::int64_t>::max();
// A flush that comes meanwhile waits until so many pages have been looked at, but not much longer
// than this time: the system may read megabytes around each.
constexpr int kPagesToSearch = 64;
constexpr std::int64_t kSearchNs = 5'000'000;
// A flush waits for the free pages only while the tail is below this part of its limit.
constexpr double kMostPressureOfWaiting = 0.5;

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
      space_(options_.space),
      copy_guard_(logger),
      db_(std::move(db)) {
  begin_search();
}

std::int64_t FlushStage::step() {
  std::int64_t again_ns = search_free_pages();
  outlets_.inboxes.flush.drain(drained_);
  for (FlushInput& input : drained_) {
    if (auto* job = std::get_if<WriteFlush>(&input)) write(*job);
    if (auto* job = std::get_if<Defragment>(&input)) defragment(*job);
    if (auto* job = std::get_if<InstallDb>(&input)) install(*job);
    if (auto* job = std::get_if<KeepReceivedDb>(&input)) keep(*job);
  }
  drained_.clear();
  if (again_ns == kNothingLeft && !is_searched_) again_ns = clock_.monotonic_ns();  // another db
  again_ns = std::min(again_ns, let_go_of_replaced());
  again_ns = std::min(again_ns, give_space_back());
  return std::min(again_ns, cut_file());
}

// Before the first flush, which would have to wait for the whole search otherwise.
void FlushStage::begin_search() {
  is_searched_ = false;
  (void)db_->search_free_pages(0);  // the next call says what is wrong
}

// The search reads every page in use, and rests half of the time. Returns when to go on.
std::int64_t FlushStage::search_free_pages() {
  if (is_searched_) return kNothingLeft;
  const std::int64_t begun_ns = clock_.monotonic_ns();
  std::int64_t ended_ns = begun_ns;
  Result<bool> found = false;
  for (int i = 0; i < kPagesToSearch && !*found && ended_ns < begun_ns + kSearchNs; ++i) {
    found = db_->search_free_pages(1);
    if (!found) {
      logger_.fatal("failed to find the free pages of the database",
                    {base::LogField(found.error())});
    }
    ended_ns = clock_.monotonic_ns();
  }
  if (!*found) return ended_ns + (ended_ns - begun_ns);
  is_searched_ = true;
  if (std::exchange(options_.was_there, false)) log_recovered(logged(db_size()), logger_);
  outlets_.inboxes.apply.push(DbMoved{db_->begin_read(), db_size()});
  return kNothingLeft;
}

// Until the free pages are known, the file grows with each write. A file that is close to its quota
// would reach it that way though there is room, and the alarm NOSPACE would stop all writes.
bool FlushStage::waits_for_free_pages() const {
  return !is_searched_ && space_.is_nearly_full(db_->size_bytes()) &&
         pressure() < kMostPressureOfWaiting && !stopping_.load();
}

void FlushStage::write(WriteFlush& job) {
  while (waits_for_free_pages()) (void)search_free_pages();
  const std::int64_t start_ns = clock_.monotonic_ns();
  std::int64_t commit_ns = start_ns;
  std::int64_t rested_ns = 0;
  bolt::CommitTimer timer{clock_};
  auto commit = [&](std::optional<std::uint64_t> cut_bytes) -> Status {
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
    if (cut_bytes) TRY(move_pages(tx, *cut_bytes, kPagesWithAFlush));
    about_to_commit(job.flush);
    commit_ns = clock_.monotonic_ns();
    TRY(tx.commit(&timer, [&] { rested_ns += rest(); }));
    committed(job.flush);
    return {};
  };
  auto cut_bytes = start_ns < next_move_ns_ ? std::nullopt : space_.cut(look_at_space());
  if (cut_bytes && !may_shrink()) cut_bytes.reset();
  if (cut_bytes) next_move_ns_ = start_ns + kMoveEveryNs;
  Status done = commit(cut_bytes);
  // To move pages takes free space, and there may be too little: then commit without moving any. A
  // full disk may also have room in the file, in free pages that are not known yet.
  if (!done && done.error().code == Errc::kNoSpace && (cut_bytes || !is_searched_)) {
    while (!is_searched_) (void)search_free_pages();
    done = commit(std::nullopt);
  }
  if (make_room(done, files_, options_.spare_log, logger_)) done = commit(std::nullopt);
  if (!done) logger_.fatal("failed to commit to the database", {base::LogField(done.error())});
  index_file_ = job.index_file;
  const std::int64_t end_ns = committed_ns_ = clock_.monotonic_ns();
  timer.write_ns -= rested_ns;  // alerts take these times for those of the disk
  metrics_.committed(seconds_between(commit_ns + rested_ns, end_ns), timer);
  if (job.flush.revisions && job.flush.revisions->deletes() > 0) {
    metrics_.compaction_pause_ms.observe(seconds_between(start_ns, end_ns) * 1e3);
  }
  const LogIndex index = job.flush.index;
  outlets_.inboxes.apply.push(FlushDone{std::move(job.flush), db_->begin_read(), db_size()});
  // Raft has not taken the snapshots up to there, and will not: the log has brought their entries.
  if (!received_.empty() && received_.begin()->first <= index) {
    remove_received_dbs_below(index.next());
  }
}

// Returns how long it took.
std::int64_t FlushStage::rest() {
  const std::int64_t begun_ns = clock_.monotonic_ns();
  outlets_.sleep(kCommitRestNs);
  return clock_.monotonic_ns() - begun_ns;
}

SpaceKeeper::Look FlushStage::look_at_space() {
  return {.now_ns = clock_.monotonic_ns(),
          .size = db_->size_bytes(),
          .in_use = db_->in_use_bytes(),
          .awaiting = db_->awaiting_bytes()};
}

// Near the quota, a torn copy is the lesser evil: the alarm NOSPACE would stop all writes.
bool FlushStage::may_shrink() {
  return space_.is_nearly_full(db_->size_bytes()) ||
         !copy_guard_.is_copied(*db_, clock_.monotonic_ns());
}

Status FlushStage::move_pages(bolt::WriteTx& tx, std::uint64_t cut_bytes, std::uint64_t pages) {
  TRY_ASSIGN(const std::uint64_t found, tx.sink(cut_bytes, pages, place_));
  space_.searched(found, place_.bucket.empty(), clock_.monotonic_ns());
  return {};
}

// Moves pages and frees the end of the file with commits of its own while there are no flushes that
// could do it. Returns when to look again.
std::int64_t FlushStage::give_space_back() {
  const SpaceKeeper::Look now = look_at_space();
  const auto cut_bytes = space_.cut(now);
  if (!cut_bytes && (db_->spare_bytes() > 0 || !db_->has_end_to_cut())) {
    const bool may_come = now.awaiting > 0 || space_.is_moving();
    return may_come ? now.now_ns + kLookAgainNs : kNothingLeft;
  }
  if (now.now_ns < committed_ns_ + kQuietNs) return committed_ns_ + kQuietNs;
  if (!may_shrink()) return now.now_ns + kLookAgainNs;
  const Status done = commit_space(cut_bytes);
  // A file that cannot grow does no harm. A write that finds the disk full does.
  if (!done && (done.error().code != Errc::kNoSpace || !db_->begin_write())) {
    logger_.fatal("failed to commit to the database", {base::LogField(done.error())});
  }
  committed_ns_ = clock_.monotonic_ns();
  if (done) outlets_.inboxes.apply.push(DbMoved{db_->begin_read(), db_size()});
  return committed_ns_ + kQuietNs;
}

Status FlushStage::commit_space(std::optional<std::uint64_t> cut_bytes) {
  TRY_ASSIGN(bolt::WriteTx tx, db_->begin_write());
  TRY(name_index_file(tx, index_file_));
  bolt::SinkPlace anywhere;
  if (cut_bytes) {
    TRY(move_pages(tx, *cut_bytes, kPagesAlone));
  } else {
    TRY(tx.sink(db_->size_bytes(), 0, anywhere));
  }
  return tx.commit(nullptr, [this] { rest(); });
}

// Returns when to go on.
std::int64_t FlushStage::cut_file() {
  if (db_->spare_bytes() == 0) return kNothingLeft;
  if (!may_shrink()) return clock_.monotonic_ns() + kLookAgainNs;
  if (clock_.monotonic_ns() >= next_cut_ns_) {
    db_->cut_file(kCutAtOnce);
    next_cut_ns_ = clock_.monotonic_ns() + kBetweenCutsNs;
  }
  return next_cut_ns_;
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

void FlushStage::defragment(Defragment& job) {
  const std::int64_t start_ns = clock_.monotonic_ns();
  // Another Defragment may have run before this one.
  if (job.deadline_ns != 0 && job.deadline_ns <= start_ns) {
    return job.done(fail(Errc::kDeadlineExceeded));
  }
  const apply::DbSize before = db_size();
  log_defragmenting(db_path(), logged(before), logger_);
  Status exchanged = exchange_db(job.deadline_ns);
  const std::int64_t end_ns = clock_.monotonic_ns();
  metrics_.defragment_s.observe(seconds_between(start_ns, end_ns));
  if (!exchanged) {
    logger_.warn("failed to defragment", {base::LogField(exchanged.error())});
    return job.done(std::move(exchanged));
  }
  const apply::DbSize after = db_size();
  log_defragmented({.path = db_path(),
                    .before = logged(before),
                    .after = logged(after),
                    .took_ns = end_ns - start_ns},
                   logger_);
  outlets_.inboxes.apply.push(DbMoved{db_->begin_read(), after});
  job.done({});
}

Status FlushStage::exchange_db(std::int64_t deadline_ns) {
  TRY_ASSIGN(auto copy, exchange_for_copy({files_, logger_, options_.snap_folder, options_.db}, *db_, [&](const std::string& path) -> Status {
               TRY(copy_db(path, deadline_ns));
               FAILPOINT(defragBeforeRename);
               return {};
             }));
  if (Status synced = files_.sync_directory(options_.snap_folder); !synced) {
    logger_.fatal("failed to sync the snapshot folder", {base::LogField(synced.error())});
  }
  use(std::move(copy));
  return {};
}

void FlushStage::keep(KeepReceivedDb& job) {
  for (auto& [snapshot, earlier] : received_) earlier = {};
  received_[job.snapshot] = std::move(job.received);
}

void FlushStage::install(const InstallDb& job) {
  if (job.present >= job.metadata.index) {
    remove_received_dbs_below(job.metadata.index.next());
    return outlets_.inboxes.apply.push(DbInstalled{job.metadata, nullptr});
  }
  FAILPOINT(applyBeforeOpenSnapshot);
  auto installed = apply::install_received_db({.files = files_,
                                               .log = logger_,
                                               .snap_folder = options_.snap_folder,
                                               .db_options = options_.db,
                                               .metadata = job.metadata,
                                               .load = outlets_.load},
                                              std::move(received_[job.metadata.index]));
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
  place_ = {};
  db_->end_writing();
  std::unique_lock lock(mutex_);
  db_.swap(db);
  lock.unlock();
  replaced_.push_back(std::move(db));
  begin_search();
}

// Returns when to look again.
std::int64_t FlushStage::let_go_of_replaced() {
  std::erase_if(replaced_, [](const std::unique_ptr<bolt::Db>& db) { return !db->is_read(); });
  return replaced_.empty() ? kNothingLeft : clock_.monotonic_ns() + kLookAgainNs;
}

Status FlushStage::copy_db(const std::string& path, std::int64_t deadline_ns) {
  FAILPOINT_ERROR(defragOpenFileError, Errc::kIo);
  TRY_ASSIGN(auto copy, bolt::CompactedCopy::start(files_, path, db_->begin_read()));
  FAILPOINT(defragBeforeCopy);
  FAILPOINT_ERROR(defragdbFail, Errc::kIo);
  std::uint64_t copied = 0;
  const auto look = [&] { return CopyPace::Look{clock_.monotonic_ns(), copied, pressure()}; };
  CopyPace pace(db_->in_use_bytes(), deadline_ns, look());
  while (!stopping_.load()) {
    const CopyPace::Step step = pace.next(look());
    if (step == CopyPace::Step::kGiveUp) return fail(Errc::kTooManyRequests, "given up, since so much is written meanwhile");
    const std::uint64_t bytes = step == CopyPace::Step::kGentle ? kGentleBytes : kHastyBytes;
    const std::int64_t began_ns = clock_.monotonic_ns();
    TRY_ASSIGN(const bool finished, copy->step(bytes));
    if (finished) return copy->finish();
    copied += bytes;
    TRY(step == CopyPace::Step::kGentle ? copy->write_back() : copy->keep_writing_back());
    if (step == CopyPace::Step::kGentle) outlets_.sleep(kRestPerWork * (clock_.monotonic_ns() - began_ns));
  }
  return fail(Errc::kStopped);
}

// How urgently the apply stage needs its next flush. 0: not at all; 1: proposals are being refused.
double FlushStage::pressure() const {
  const std::int64_t tail_bytes = outlets_.board.tail_bytes.load(std::memory_order_relaxed);
  return static_cast<double>(tail_bytes) / static_cast<double>(options_.max_tail_bytes);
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
