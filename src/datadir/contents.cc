#include "datadir/contents.h"

#include "apply/db_meta.h"
#include "base/new_folders.h"
#include "datadir/staging.h"
#include "wal/segment_reader.h"
#include "wal/snap_file.h"
#include "wal/wal.h"

namespace etcd::datadir {

namespace {

wal::Metadata read_ids(base::FileSystem& files, const std::string& folder) {
  wal::Metadata found;
  for (const auto& name :
       wal::list_segments(files, folder).value_or(std::vector<wal::SegmentName>())) {
    const auto segments = wal::open_segments(files, folder, {name}, base::OpenMode::kRead);
    if (!segments) continue;
    (void)wal::read_last_segment(segments->front(), [&](const wal::Record& record) -> Status {
      if (!record.is(wal::RecordType::kMetadata)) return {};
      found = wal::decode_metadata(record.data).value_or(wal::Metadata());
      return fail(Errc::kCanceled);
    });
    if (found.member != MemberId(0)) break;
  }
  return found;
}

Result<LogIndex> read_applied_index(base::FileSystem& files, const std::string& path,
                                    const bolt::Options& options) {
  if (!files.exists(path) || files.file_size(path).value_or(1) == 0) return LogIndex(0);
  TRY_ASSIGN(const auto db, bolt::Db::open_existing(files, path, options));
  TRY_ASSIGN(const apply::DbMeta meta, apply::read_db_meta(db->begin_read()));
  return meta.index;
}

}  // namespace

Result<std::unique_ptr<base::DirectoryLock>> lock(base::FileSystem& files, const Paths& paths) {
  if (const Status made = base::make_durable_folder(files, paths.data); !made)
    return fail(made.error().code, "cannot access data directory: " + describe(made.error()));
  return files.lock_directory(paths.data);
}

bool is_db_locked(base::FileSystem& files, const Paths& paths) {
  const auto db = files.open(paths.db, base::OpenMode::kReadWrite);
  const Status locked = db ? (*db)->try_lock() : Status();
  return !locked && locked.error().code == Errc::kLocked;
}

Error broken_restore_error(const Paths& paths) {
  return {Errc::kInvalid, "a restore is running or was interrupted, since " +
                              paths.restore_marker() + " exists; run the restore again"};
}

Contents inspect(base::FileSystem& files, const Paths& paths, const bolt::Options& db_options) {
  Contents found{.has_note = files.exists(paths.repair_note()),
                 .has_wal = wal::exists(files, paths.wal),
                 .ids = read_ids(files, paths.wal)};
  if (files.exists(paths.restore_marker())) {
    const auto label = Staging::marked_label(files, paths);
    found.restore = label ? UnfinishedRestore::kResumable : UnfinishedRestore::kBroken;
    if (label && label->starts_with(kRepairLabel)) found.restore = UnfinishedRestore::kOfRepair;
  }
  found.has_data = found.has_wal;
  found.has_only_wal = found.has_wal && paths.has_wal_dir && !files.exists(paths.snap);
  if (found.has_wal) return found;
  found.has_blank_wal = files.exists(base::join_path(paths.wal, wal::SegmentName{}.text()));
  const auto applied = read_applied_index(files, paths.db, db_options);
  const auto snapshots = wal::list_snap_files(files, paths.snap);
  found.has_state_without_wal = applied && *applied != LogIndex(0);
  found.has_data = applied != LogIndex(0) || (snapshots && !snapshots->empty());
  return found;
}

}  // namespace etcd::datadir
