#include "utl/files/file_check.h"

#include <algorithm>
#include <utility>

#include "apply/db_meta.h"
#include "apply/snapshot.h"
#include "apply/state_machine.h"
#include "bolt/check.h"
#include "bolt/meta.h"
#include "bolt/read_file.h"
#include "bolt/schema.h"
#include "bolt/version.h"
#include "datadir/paths.h"
#include "mvcc/revision_key.h"
#include "node/start/log_and_state.h"
#include "restore/snapshot_copy.h"
#include "utl/files/db_lock.h"
#include "utl/files/stored_files.h"
#include "wal/log_contents.h"
#include "wal/wal.h"

namespace etcd::utl {

namespace {

// Adds damage to `faults`, and returns other errors.
Status note_damage(const Error& error, std::vector<std::string>& faults) {
  if (error.code != Errc::kCorrupt) return fail(error);
  faults.push_back(describe(error));
  return {};
}

AffectedPart affected_part(const bolt::DamagedPage& page) {
  AffectedPart part{.page = page.page, .bucket = page.bucket};
  if (page.bucket != bolt::schema::kKey) return part;
  const auto low = mvcc::parse_revision_key(page.low);
  part.first_revision = low ? low->revision.main : Revision(1);
  if (const auto high = mvcc::parse_revision_key(page.high)) {
    // The next page may begin in the middle of a transaction.
    const RevisionPair next = high->revision;
    part.last_revision =
        std::max(next.sub > 0 ? next.main : next.main.prev(), *part.first_revision);
  }
  return part;
}

void check_pages(const bolt::ReadTx& db, FileCheck& check) {
  const bolt::Pages& pages = db.version().pages();
  for (const PageId slot : {PageId(0), PageId(1)}) {
    if (bolt::parse_meta(pages.raw(slot, 1))) continue;
    check.db_faults.push_back("page " + std::to_string(slot.value) +
                              ": not a valid meta page; the other one is used");
  }
  const bolt::CheckReport report = bolt::check(db);
  check.pages = report.pages_in_use;
  check.unsummed_pages = report.pages_unsummed;
  check.db_faults.insert(check.db_faults.end(), report.faults.begin(), report.faults.end());
  for (const bolt::DamagedPage& page : report.damaged)
    check.affected.push_back(affected_part(page));
}

// Returns the index of the db, if that can be read.
Result<std::optional<LogIndex>> check_db(base::FileSystem& files, base::Duration lock_timeout,
                                         const Progress& progress, FileCheck& check) {
  const auto open = [&] { return bolt::read_file(files, check.db_path); };
  const auto db = open_once_unlocked(open, lock_timeout, progress);
  if (!db) {
    TRY(note_damage(db.error(), check.db_faults));
    return std::nullopt;
  }
  check_pages(*db, check);
  if (check.db_faults.empty()) {
    const auto state = apply::StateMachine::open(*db, {});
    if (!state) TRY(note_damage(state.error(), check.db_faults));
  }
  const auto meta = apply::read_db_meta(*db);
  return meta ? std::optional(meta->index) : std::nullopt;
}

// Reads what a start reads, and returns the index of the snapshot that it begins with.
Result<LogIndex> read_wal(base::FileSystem& files, const std::string& folder, LogIndex db) {
  TRY_ASSIGN(const auto all, wal::list_segments(files, folder));
  if (all.empty()) return fail(Errc::kCorrupt, "there is no WAL in " + folder + "; see --wal-dir");
  TRY_ASSIGN(const wal::LogContents log, wal::read_contents(files, folder));
  TRY(node::check_log_reaches({log.snapshot, log.hard_state, log.entries, log.is_of_go}, db));
  return log.snapshot.index;
}

Result<FileCheck> check_folder(base::FileSystem& files, const StoredFiles& stored,
                               const FilesToCheck& wanted, const Progress& progress) {
  const std::string snap_folder = base::parent_path(stored.db);
  FileCheck check{.db_path = stored.db,
                  .wal_folder = wanted.wal_folder.empty() ? stored.wal : wanted.wal_folder};
  std::optional<LogIndex> db_index;
  if (files.exists(check.db_path)) {
    TRY_ASSIGN(db_index, check_db(files, wanted.lock_timeout, progress, check));
  } else {
    check.db_faults.emplace_back("the file is missing");
  }
  if (check.wal_folder.empty()) return check;
  const Result<LogIndex> snapshot =
      read_wal(files, check.wal_folder, db_index.value_or(LogIndex(0)));
  if (!snapshot) {
    TRY(note_damage(snapshot.error(), check.wal_faults));
  } else if (db_index && *db_index < *snapshot &&
             !files.exists(apply::received_db_path(snap_folder, *snapshot))) {
    check.db_faults.push_back("it ends at index " + std::to_string(db_index->value) +
                              ", but the WAL continues from index " +
                              std::to_string(snapshot->value));
  }
  return check;
}

}  // namespace

Result<FileCheck> check_files(base::FileSystem& files, const FilesToCheck& wanted,
                              const Progress& progress) {
  if (files.list(wanted.place)) {
    if (const datadir::Paths paths(wanted.place); files.exists(paths.member))
      return check_folder(files, {.db = paths.db, .wal = paths.wal}, wanted, progress);
    if (const auto kept = find_stored_files(files, wanted.place))
      return check_folder(files, *kept, wanted, progress);
    return fail(Errc::kNotExist,
                wanted.place + " is not a data directory: it has no subdirectory \"member\"");
  }
  TRY(files.file_size(wanted.place));
  FileCheck check{.db_path = wanted.place, .wal_folder = {}};
  TRY(check_db(files, wanted.lock_timeout, progress, check));
  const Status digest = restore::check_snapshot_digest(files, wanted.place, progress);
  if (digest) return check;
  if (digest.error().code != Errc::kInvalid) return fail(digest.error());
  check.db_faults.push_back(digest.error().detail);
  return check;
}

}  // namespace etcd::utl
