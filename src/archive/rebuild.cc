#include "archive/rebuild.h"

#include <algorithm>
#include <memory>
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
#include "bolt/compacted_copy.h"
#include "bolt/db.h"
#include "bolt/schema.h"
#include "cluster/member.h"
#include "mvcc/newest_revision.h"

namespace etcd::archive {

namespace {

namespace schema = bolt::schema;

constexpr std::size_t kMaxPartBytes = std::size_t{64} << 20;
// A db that has grown by less is not worth pruning.
constexpr std::uint64_t kMinPrunedBytes = std::uint64_t{1} << 20;

class Rebuild {
 public:
  Rebuild(const Rebuilding& wanted, const std::string& db_path, const Progress& progress)
      : wanted_(wanted), db_path_(db_path), progress_(progress) {}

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
    return is_within_delta_ ||
           (!goal.is_in_outage && state_.index >= goal.index && state_.revision >= goal.revision);
  }
  void find_files(LogIndex index);
  Status read_state(const bolt::ReadTx& db);
  Status fetch_base(const BaseDescription& description);
  Status check_pages_in_use(const BaseDescription& description) const;
  Status apply_log();
  Status apply_file(bolt::Db& db, const LogFile& file);
  Status apply_delta(bolt::WriteTx& tx, const Delta& delta);
  Status apply_changes(bolt::WriteTx& tx, const Delta& delta);
  Status apply_part(bolt::WriteTx& tx, const Delta& delta);
  Status compare_other_writers(bolt::WriteTx& tx, const LogFile& applied);
  Status note_member_state(bolt::Bucket& meta, const Delta& delta);
  Status prune_history(bolt::Db& db) const;
  Status shrink(bolt::Db& db);
  Status advance(std::uint64_t bytes) { return progress_(done_ += bytes, total_); }

  const Rebuilding& wanted_;
  const std::string& db_path_;
  const Progress& progress_;
  std::vector<const LogFile*> files_;
  std::uint64_t done_ = 0;
  std::uint64_t total_ = 0;
  std::uint64_t base_bytes_ = 0;
  std::uint64_t pruned_bytes_ = 0;  // So many were in use after the last pruning.
  Rebuilt state_;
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
    auto read = decompress(content, kMaxPartBytes);
    if (!read) return fail_at(name, read.error());
    const std::string_view part = std::string_view(*read).substr(0, description.bytes - offset);
    trailer += std::string_view(*read).substr(part.size(), description.sha256.size());
    if (!wanted_.is_quick) digest.update(part);
    TRY(db->pwrite(offset, part));
    offset += part.size();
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
  TRY_ASSIGN(const auto db,
             bolt::Db::open_existing(wanted_.files, db_path_, {.no_sync = !wanted_.is_begun}));
  if (!wanted_.is_begun) TRY(bolt::add_all_sums(*db));
  TRY(read_state(db->begin_read()));
  if (wanted_.is_begun) find_files(state_.index);
  for (const LogFile* file : files_) {
    if (is_at_goal()) break;
    TRY(apply_file(*db, *file));
    if (!wanted_.drops_history || db->in_use_bytes() < 2 * pruned_bytes_ + kMinPrunedBytes)
      continue;
    TRY(prune_history(*db));
    pruned_bytes_ = db->in_use_bytes();
  }
  const Goal& goal = wanted_.goal;
  if (!goal.is_reached_by({is_within_delta_ ? kMaxIndex : state_.index, state_.revision})) {
    return fail(Errc::kCorrupt,
                "the log leads to revision " + std::to_string(state_.revision.value) + " only");
  }
  return wanted_.drops_history ? shrink(*db) : Status();
}

Status Rebuild::prune_history(bolt::Db& db) const {
  if (!wanted_.is_for_member) return prune(db, Goal().revision, progress_);
  TRY_ASSIGN(const Revision compacted, mvcc::scheduled_compaction(db.begin_read()));
  return prune(db, compacted, progress_);
}

// The base was within the members' quota, and so must the result be.
Status Rebuild::shrink(bolt::Db& db) {
  if (db.size_bytes() < base_bytes_ + std::max(base_bytes_ / 10, kMinPrunedBytes)) return {};
  TRY(prune_history(db));
  if (db.size_bytes() < db.in_use_bytes() + db.in_use_bytes() / 4) return {};
  const std::string copy = db_path_ + data_files::kPrunedSuffix;
  Status done = bolt::copy_compacted(wanted_.files, copy, db.begin_read());
  if (done) done = wanted_.files.rename(copy, db_path_);
  if (!done) (void)wanted_.files.remove(copy);
  return done;
}

Status Rebuild::apply_file(bolt::Db& db, const LogFile& file) {
  TRY_ASSIGN(const FetchedLog log, fetch_log(wanted_.store, file));
  TRY_ASSIGN(bolt::WriteTx tx, db.begin_write());
  if (file.writer != writer_) last_writer_ = std::exchange(writer_, file.writer);
  for (const Delta& delta : log.deltas) {
    if (is_at_goal()) break;
    if (delta.to <= state_.index) continue;
    const Status applied =
        delta.from <= state_.index
            ? apply_delta(tx, delta)
            : fail(Errc::kCorrupt, "it has a gap before index " + std::to_string(delta.from.value));
    if (applied) continue;
    if (applied.error().code != Errc::kCorrupt) return applied;
    return fail_at(file.name, applied.error());
  }
  if (file.version == 1) TRY(compare_other_writers(tx, file));
  TRY(tx.commit());
  return advance(file.size);
}

Status Rebuild::apply_delta(bolt::WriteTx& tx, const Delta& delta) {
  const Goal& goal = wanted_.goal;
  const bool is_too_new =
      !delta.changes.empty() && delta.changes.back().id.revision.main > goal.revision;
  if (is_too_new || delta.to > goal.index) return apply_part(tx, delta);
  TRY(apply_changes(tx, delta));
  TRY(apply_writes(tx, delta));
  state_.index = delta.to;
  if (!delta.moments.empty()) state_.time_ms = delta.moments.back().time_ms;
  TRY_ASSIGN(bolt::Bucket * meta, tx.create_bucket_if_missing(schema::kMeta));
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

// A record that is not there has been compacted.
Result<bool> has_other_content(const bolt::Bucket& keys, const mvcc::Change& change) {
  TRY_ASSIGN(const auto found, keys.get(mvcc::RevisionKey(change.id).view()));
  return found && *found != change.kv;
}

Status Rebuild::apply_changes(bolt::WriteTx& tx, const Delta& delta) {
  TRY_ASSIGN(bolt::Bucket * keys, tx.create_bucket_if_missing(schema::kKey));
  keys->set_fill(0.9);  // only appended to
  const Revision known = state_.revision;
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
    state_.revision = revision;
  }
  return {};
}

// The goal lies within the delta, or at its beginning.
Status Rebuild::apply_part(bolt::WriteTx& tx, const Delta& delta) {
  is_within_delta_ = true;
  state_.term = {};
  const Reach start{state_.index, state_.revision, state_.time_ms};
  const Revision before = start.revision;
  if (before >= wanted_.goal.revision && !wanted_.goal.is_in_outage) return {};
  TRY(apply_changes(tx, delta));
  for (const Moment& moment : delta.moments) {
    if (state_.revision > before) state_.time_ms = moment.time_ms;
    if (moment.revision >= state_.revision) break;
  }
  TRY_ASSIGN(const bool is_exact, apply_writes_up_to(tx, delta, state_.revision));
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
Status Rebuild::compare_other_writers(bolt::WriteTx& tx, const LogFile& applied) {
  TRY_ASSIGN(const bolt::Bucket* keys, tx.create_bucket_if_missing(schema::kKey));
  for (const LogFile& file : wanted_.chain.logs) {
    if (file.from >= applied.to) break;
    if (file.to <= applied.from || file.writer == applied.writer) continue;
    const auto log = fetch_log(wanted_.store, file);
    if (!log && !is_unreadable(log.error())) return fail(log.error());
    if (!log) continue;
    for (const Delta& delta : log->deltas) {
      for (const mvcc::Change& change : delta.changes) {
        TRY_ASSIGN(const bool differs, has_other_content(*keys, change));
        if (differs) return two_contents(change.id.revision.main, file.writer, applied.writer);
      }
    }
  }
  return {};
}

}  // namespace

Result<Rebuilt> rebuild(const Rebuilding& wanted, const std::string& db_path,
                        const Progress& progress) {
  return Rebuild(wanted, db_path, progress).run();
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
