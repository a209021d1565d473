#include "archive/rebuild.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "apply/db_meta.h"
#include "archive/db_hash.h"
#include "archive/fetched_log.h"
#include "archive/other_buckets.h"
#include "archive/pruning.h"
#include "archive/time_stamp.h"
#include "archive/zstd.h"
#include "base/big_endian.h"
#include "base/data_files.h"
#include "base/sha256.h"
#include "bolt/all_sums.h"
#include "bolt/check.h"
#include "bolt/commit_group.h"
#include "bolt/compacted_copy.h"
#include "bolt/db.h"
#include "bolt/schema.h"
#include "cluster/member.h"
#include "mvcc/newest_revision.h"
#include "mvcc/record_scan.h"

namespace etcd::archive {

namespace {

namespace schema = bolt::schema;

constexpr std::size_t kMaxPartBytes = std::size_t{64} << 20;
// A db that has grown by less is not worth pruning.
constexpr std::uint64_t kMinPrunedBytes = std::uint64_t{1} << 20;
// The caller can look at the free space between two steps.
constexpr std::uint64_t kRebuildGrowthBytes = std::uint64_t{4} << 20;
// Pruning in a commit group can double the file. A larger copy waits for the end of the log file.
constexpr std::uint64_t kMaxPrunedInGroupBytes = std::uint64_t{64} << 20;
// A record takes about so much memory in a transaction, besides its value.
constexpr std::size_t kRecordOverheadBytes = 64;

// Where log files overlap, their changes are compared with the records of the database.
struct Overlaps {
  // For an index of the state, the oldest revision that was compared there.
  std::map<LogIndex, Revision> oldest;
  bool needs_second_run = false;  // Pruning may have removed such a record too early.
};

// Fails for each record that a starting server would reject.
Status scan_records(const bolt::ReadTx& db) {
  TRY_ASSIGN(const auto keys, db.bucket(schema::kKey));
  if (!keys) return {};
  for (mvcc::RecordScan scan(db, *keys);;) {
    TRY_ASSIGN(const bool has_record, scan.next());
    if (!has_record) return {};
  }
}

class Rebuild {
 public:
  Rebuild(const Rebuilding& wanted, const std::string& db_path, const Progress& progress,
          Overlaps& overlaps)
      : wanted_(wanted), db_path_(db_path), progress_(progress), overlaps_(overlaps) {}

  Result<Rebuilt> run() {
    TRY_ASSIGN(const BaseDescription description, fetch_description(wanted_.store, wanted_.base));
    base_bytes_ = pruned_bytes_ = description.bytes;
    if (!wanted_.is_begun) {
      find_files(wanted_.base.index);
      total_ += wanted_.base.size;
      TRY(fetch_base(description));
    }
    TRY(apply_log());
    if (wanted_.is_quick) return state_;
    TRY_ASSIGN(const auto file, wanted_.files.open(db_path_, base::OpenMode::kReadWrite));
    TRY(file->sync());
    return state_;
  }

 private:
  bool is_at_goal() const {
    const Goal& goal = wanted_.goal;
    if (delta_start_) return false;
    return is_within_delta_ ||
           (!goal.is_in_outage && state_.index >= goal.index && state_.revision >= goal.revision);
  }
  void find_files(LogIndex index);
  Status read_state(const bolt::ReadTx& db);
  Status fetch_base(const BaseDescription& description);
  Status check_pages_in_use(const BaseDescription& description) const;
  Status apply_log();
  Status apply_file(const LogFile& file);
  Status apply_delta(const Delta& delta);
  Status apply_changes(const Delta& delta);
  Status finish_delta(const Delta& delta);
  Status stop_within(const Delta& delta, Revision before);
  Result<bool> has_other_content(const bolt::Bucket& keys, const mvcc::Change& change);
  Status compare_other_writers(const LogFile& applied);
  Status note_member_state(bolt::Bucket& meta, const Delta& delta);
  Status begin_transaction();
  Status commit();
  Status commit_if_large();
  Revision pruning_limit() const;
  Status prune_if_grown();
  Status prune_history();
  Status shrink();
  Status advance(std::uint64_t bytes) { return progress_(done_ += bytes, total_); }

  const Rebuilding& wanted_;
  const std::string& db_path_;
  const Progress& progress_;
  Overlaps& overlaps_;
  std::unique_ptr<bolt::Db> db_;
  std::optional<bolt::WriteTx> tx_;
  std::size_t tx_bytes_ = 0;
  std::vector<const LogFile*> files_;
  std::uint64_t done_ = 0;
  std::uint64_t total_ = 0;
  std::uint64_t base_bytes_ = 0;
  std::uint64_t pruned_bytes_ = 0;  // So many were in use after the last pruning.
  Revision pruned_below_;           // The limit of this run's last pruning.
  Revision first_compacted_;        // The compact revision that the file had before this run.
  Revision compacted_;              // The cluster's compact revision at `state_`.
  Rebuilt state_;
  std::optional<Revision> delta_start_;  // The revision before a delta of which parts are to come.
  bool is_file_of_version_1_ = false;
  bool is_within_delta_ = false;
  WriterId writer_ = wanted_.base.writer;  // It has written the current file.
  WriterId last_writer_ = writer_;
};

void Rebuild::find_files(LogIndex index) {
  for (const LogFile* file : logs_from(wanted_.chain, index)) {
    files_.push_back(file);
    total_ += file->size;
    if (file->to > wanted_.goal.index || file->revision > wanted_.goal.revision) break;
  }
}

Status Rebuild::read_state(const bolt::ReadTx& db) {
  TRY_ASSIGN(const Revision revision, mvcc::newest_revision(db));
  state_.index = wanted_.base.index;
  state_.revision = std::max(revision, Revision(1));
  state_.time_ms = wanted_.base.time_ms;
  TRY_ASSIGN(first_compacted_, mvcc::scheduled_compaction(db));
  compacted_ = first_compacted_;
  if (!wanted_.is_begun && !wanted_.is_for_member) return {};
  TRY_ASSIGN(const apply::DbMeta meta, apply::read_db_meta(db));
  state_.term = meta.term;
  if (!wanted_.is_begun) return {};
  state_.index = std::max(state_.index, meta.index);
  for (const LogFile& file : wanted_.chain.logs) {
    if (file.to <= state_.index) state_.time_ms = std::max(state_.time_ms, file.time_ms);
  }
  return {};
}

Status Rebuild::fetch_base(const BaseDescription& description) {
  const Base& base = wanted_.base;
  TRY_ASSIGN(const auto db, wanted_.files.open(db_path_, base::OpenMode::kCreateNew));
  base::Sha256 digest;
  std::uint64_t offset = 0;
  std::string trailer;  // The db's digest follows the db.
  for (const std::string& name : base.parts) {
    TRY_ASSIGN(const std::string content, fetch_object(wanted_.store, name));
    for (Decompressor pieces(content, kMaxPartBytes);;) {
      const auto piece = pieces.next();
      if (!piece) return fail_at(name, piece.error());
      if (piece->empty()) break;
      const std::string_view pages = piece->substr(0, description.bytes - offset);
      trailer += piece->substr(pages.size(), description.sha256.size() + 1 - trailer.size());
      if (!wanted_.is_quick) digest.update(pages);
      TRY(db->pwrite(offset, pages));
      offset += pages.size();
    }
    TRY(advance(content.size()));
  }
  if (offset != description.bytes || (description.chain != 0 && trailer != description.sha256))
    return fail_at(base.folder, {Errc::kCorrupt, "the copy is damaged: a part is missing"});
  if (wanted_.is_quick || digest.finish() == description.sha256) return {};
  state_.has_other_digest = true;
  const Status sound = description.chain == 0 ? check_pages_in_use(description)
                                              : fail(Errc::kCorrupt, "a part has been replaced");
  if (sound || sound.error().code != Errc::kCorrupt) return sound;
  return fail_at(base.folder, {Errc::kCorrupt, "the copy is damaged: its digest differs, and " +
                                                   describe(sound.error())});
}

// The digest also covers pages that the db does not use, and in version 1 a member may have
// stored others of these than it had hashed. The checksum of each part says that the part is as the
// member stored it.
Status Rebuild::check_pages_in_use(const BaseDescription& description) const {
  TRY_ASSIGN(const bolt::CheckReport report, bolt::check_file(wanted_.files, db_path_));
  if (!report.faults.empty()) return fail(Errc::kCorrupt, report.faults.front());
  if (!description.hash) return {};  // the server had none
  return check_hash(wanted_.files, db_path_, description.revision, *description.hash, progress_);
}

Status Rebuild::apply_log() {
  // A new file needs no sync before it is whole. An earlier copy must survive a power loss.
  const bolt::Options options{.growth_bytes = kRebuildGrowthBytes, .no_sync = !wanted_.is_begun};
  TRY_ASSIGN(db_, bolt::Db::open_existing(wanted_.files, db_path_, options));
  if (!wanted_.is_begun) TRY(bolt::add_all_sums(*db_));
  TRY(read_state(db_->begin_read()));
  if (wanted_.is_begun) find_files(state_.index);
  for (const LogFile* file : files_) {
    if (is_at_goal()) break;
    TRY(apply_file(*file));
    TRY(prune_if_grown());
  }
  const Goal& goal = wanted_.goal;
  if (!goal.is_reached_by({is_within_delta_ ? kMaxIndex : state_.index, state_.revision})) {
    return fail(Errc::kCorrupt,
                "the log leads to revision " + std::to_string(state_.revision.value) + " only");
  }
  return wanted_.pruning == Pruning::kAll || wanted_.is_for_member ? shrink() : Status();
}

Revision Rebuild::pruning_limit() const {
  if (wanted_.pruning == Pruning::kNone) return Revision(0);
  Revision limit = std::min(delta_start_.value_or(state_.revision), wanted_.keeps_from);
  if (wanted_.pruning == Pruning::kCompacted) limit = std::min(limit, compacted_);
  const auto& oldest = overlaps_.oldest;
  for (auto later = oldest.lower_bound(state_.index); later != oldest.end(); ++later)
    limit = std::min(limit, later->second);
  return limit;
}

Status Rebuild::prune_if_grown() {
  if (db_->in_use_bytes() < pruned_bytes_ + pruned_bytes_ / 2 + kMinPrunedBytes) return {};
  return pruning_limit() > std::max(pruned_below_, first_compacted_) ? prune_history() : Status();
}

Status Rebuild::prune_history() {
  const Revision below = pruning_limit();
  if (wanted_.pruning == Pruning::kChecked) TRY(scan_records(db_->begin_read()));
  TRY(prune(*db_, {.below = below, .done_below = pruned_below_}, progress_));
  pruned_below_ = below;
  pruned_bytes_ = db_->in_use_bytes();
  return {};
}

// The base was within the members' quota, and so must the result be.
Status Rebuild::shrink() {
  const bolt::Db& db = *db_;
  if (db.size_bytes() < base_bytes_ + std::max(base_bytes_ / 10, kMinPrunedBytes)) return {};
  TRY(prune_history());
  if (db.size_bytes() < db.in_use_bytes() + db.in_use_bytes() / 4) return {};
  const std::string copy = db_path_ + data_files::kPrunedSuffix;
  Status done = bolt::copy_compacted(wanted_.files, copy, db.begin_read());
  if (done) done = wanted_.files.rename(copy, db_path_);
  if (!done) (void)wanted_.files.remove(copy);
  return done;
}

Status Rebuild::begin_transaction() {
  TRY_ASSIGN(bolt::WriteTx tx, db_->begin_write());
  tx_.emplace(std::move(tx));
  tx_bytes_ = 0;
  return {};
}

Status Rebuild::commit() {
  TRY(advance(0));
  return tx_->commit();
}

Status Rebuild::commit_if_large() {
  if (tx_bytes_ < kMaxTransactionBytes) return {};
  TRY(commit());
  if (!wanted_.is_begun || db_->in_use_bytes() < kMaxPrunedInGroupBytes) TRY(prune_if_grown());
  return begin_transaction();
}

Status Rebuild::apply_file(const LogFile& file) {
  TRY_ASSIGN(FetchedLog log, fetch_log(wanted_.store, file));
  if (file.writer != writer_) last_writer_ = std::exchange(writer_, file.writer);
  is_file_of_version_1_ = file.version == 1;
  if (wanted_.is_begun) bolt::begin_commit_group(*db_);
  TRY(begin_transaction());
  TRY(log.for_each([&](const Delta& delta) -> Status {
    if (is_at_goal() || delta.to <= state_.index) return {};
    Status applied = apply_delta(delta);
    if (applied) return commit_if_large();
    if (applied.error().code != Errc::kCorrupt) return applied;
    return fail_at(file.name, applied.error());
  }));
  if (is_file_of_version_1_) TRY(compare_other_writers(file));
  // The next file would show this gap, too, but an earlier copy could not go back by then.
  if (wanted_.is_begun && state_.index == file.to && state_.revision < file.revision)
    return fail_at(file.name, {Errc::kCorrupt, "it lacks its last revision"});
  TRY(commit());
  if (wanted_.is_begun) TRY(bolt::finish_commit_group(*db_));
  return advance(file.size);
}

Status Rebuild::apply_delta(const Delta& delta) {
  if (delta.from > state_.index)
    return fail(Errc::kCorrupt, "it has a gap before index " + std::to_string(delta.from.value));
  if (!delta_start_) delta_start_ = state_.revision;
  TRY(apply_changes(delta));
  if (delta.continues) return {};
  const Revision before = *std::exchange(delta_start_, std::nullopt);
  const Goal& goal = wanted_.goal;
  const bool is_too_new =
      !delta.changes.empty() && delta.changes.back().id.revision.main > goal.revision;
  return is_too_new || delta.to > goal.index ? stop_within(delta, before) : finish_delta(delta);
}

Status Rebuild::finish_delta(const Delta& delta) {
  TRY(apply_writes(*tx_, delta));
  tx_bytes_ += kRecordOverheadBytes;
  // The writes may each touch another page.
  for (const BucketWrite& write : delta.writes)
    tx_bytes_ += db_->page_size() + write.value.value_or("").size();
  state_.index = delta.to;
  compacted_ = std::max(compacted_, delta.compacted);
  if (!delta.moments.empty()) state_.time_ms = delta.moments.back().time_ms;
  TRY_ASSIGN(bolt::Bucket * meta, tx_->create_bucket_if_missing(schema::kMeta));
  if (wanted_.is_for_member) TRY(note_member_state(*meta, delta));
  return meta->put(schema::kConsistentIndex, base::big_endian(delta.to.value));
}

// The member resumes the compaction when it starts.
Status Rebuild::note_member_state(bolt::Bucket& meta, const Delta& delta) {
  state_.term = delta.term;
  TRY(meta.put(schema::kTerm, base::big_endian(delta.term.value)));
  if (delta.compacted == Revision(0)) return {};
  const mvcc::RevisionKey mark(RevisionPair{delta.compacted, 0});
  return meta.put(schema::kScheduledCompactRev, mark.view());
}

tl::unexpected<Error> two_contents(Revision revision, WriterId one, WriterId other) {
  return fail(Errc::kInvalid, "revision " + std::to_string(revision.value) +
                                  " has two contents, since two machines have written to this "
                                  "archive; choose one:\n  --writer " +
                                  cluster::to_hex(std::uint64_t{one}) + "\n  --writer " +
                                  cluster::to_hex(std::uint64_t{other}));
}

// A record that is not there has been compacted or pruned.
Result<bool> Rebuild::has_other_content(const bolt::Bucket& keys, const mvcc::Change& change) {
  TRY_ASSIGN(const auto found, keys.get(mvcc::RevisionKey(change.id).view()));
  // A restore does not spend a second run on this, unless clones may share the folder.
  if (wanted_.pruning == Pruning::kChecked || (is_file_of_version_1_ && !wanted_.is_begun)) {
    const Revision revision = change.id.revision.main;
    Revision& oldest = overlaps_.oldest.try_emplace(state_.index, revision).first->second;
    oldest = std::min(oldest, revision);
    if (!found && revision < pruned_below_) overlaps_.needs_second_run = true;
  }
  return found && *found != change.kv;
}

Status Rebuild::apply_changes(const Delta& delta) {
  TRY_ASSIGN(bolt::Bucket * keys, tx_->create_bucket_if_missing(schema::kKey));
  keys->set_fill(0.9);  // only appended to
  const Revision known = *delta_start_;
  for (const mvcc::Change& change : delta.changes) {
    const Revision revision = change.id.revision.main;
    if (revision > wanted_.goal.revision) break;
    if (revision.value - 1 > state_.revision.value)
      return fail(Errc::kCorrupt, "it lacks revision " + std::to_string(revision.value - 1));
    if (revision <= known) {
      TRY_ASSIGN(const bool differs, has_other_content(*keys, change));
      if (differs) return two_contents(revision, last_writer_, writer_);
      continue;
    }
    TRY(keys->put(mvcc::RevisionKey(change.id).view(), change.kv));
    tx_bytes_ += change.kv.size() + kRecordOverheadBytes;
    state_.revision = revision;
  }
  return {};
}

// The goal lies within the delta, or at its beginning.
Status Rebuild::stop_within(const Delta& delta, Revision before) {
  is_within_delta_ = true;
  state_.term = {};
  const Reach start{state_.index, before, state_.time_ms};
  if (before >= wanted_.goal.revision && !wanted_.goal.is_in_outage) return {};
  for (const Moment& moment : delta.moments) {
    if (state_.revision > before) state_.time_ms = moment.time_ms;
    if (moment.revision >= state_.revision) break;
  }
  TRY_ASSIGN(const bool is_exact,
             apply_writes_up_to(*tx_, delta, {.after = before, .last = state_.revision}));
  if (is_exact) return {};
  const Revision after = delta.changes.empty() ? before : delta.changes.back().id.revision.main;
  const Reach end{delta.to, after, delta.moments.empty() ? 0 : delta.moments.back().time_ms};
  state_.shortfall = "users or leases have changed between " + describe_state(start) + ", and " +
                     describe_state(end) + ", and the archive does not say when";
  if (wanted_.accepts_less) return {};
  return fail(Errc::kInvalid, state_.shortfall + "; choose one:\n  --to " +
                                  time_text(start.time_ms) + "\n  --to " + time_text(end.time_ms) +
                                  "\n  --accept-less, for these keys with the later users");
}

// In version 1 the files of several processes share a folder, and clones have written there, too.
Status Rebuild::compare_other_writers(const LogFile& applied) {
  TRY_ASSIGN(const bolt::Bucket* keys, tx_->create_bucket_if_missing(schema::kKey));
  for (const LogFile& file : wanted_.chain.logs) {
    if (file.from >= applied.to) break;
    if (file.to <= applied.from || file.writer == applied.writer) continue;
    auto log = fetch_log(wanted_.store, file);
    if (!log && !is_unreadable(log.error())) return fail(log.error());
    if (!log) continue;
    TRY(log->for_each([&](const Delta& delta) -> Status {
      for (const mvcc::Change& change : delta.changes) {
        TRY_ASSIGN(const bool differs, has_other_content(*keys, change));
        if (differs) return two_contents(change.id.revision.main, file.writer, applied.writer);
      }
      return {};
    }));
  }
  return {};
}

}  // namespace

Result<Rebuilt> rebuild(const Rebuilding& wanted, const std::string& db_path,
                        const Progress& progress) {
  Overlaps overlaps;
  auto rebuilt = Rebuild(wanted, db_path, progress, overlaps).run();
  if (!rebuilt || !overlaps.needs_second_run) return rebuilt;
  // This run knows all overlaps in advance, and keeps their records until it has compared them.
  TRY(wanted.files.remove(db_path));
  return Rebuild(wanted, db_path, progress, overlaps).run();
}

Result<BaseDescription> fetch_description(Store& store, const Base& base) {
  const auto read = [&]() -> Result<BaseDescription> {
    TRY(check_unlocked(base.lock));
    TRY_ASSIGN(const std::string json, store.get(base.folder + std::string(kBaseDescription)));
    TRY_ASSIGN(BaseDescription description, read_base_description(json));
    if (description.index == base.index && description.revision == base.revision &&
        (description.chain == 0 || description.chain == base.chain)) {
      return description;
    }
    return fail(Errc::kCorrupt, "its base.json is that of another copy");
  };
  auto description = read();
  if (description || !is_unreadable(description.error())) return description;
  return fail_at(base.folder, description.error());
}

}  // namespace etcd::archive
