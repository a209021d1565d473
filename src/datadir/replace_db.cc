#include "datadir/replace_db.h"

#include "base/check.h"
#include "base/data_files.h"
#include "base/new_folders.h"
#include "datadir/moves.h"

namespace etcd::datadir {

namespace {

// The report lets the file `db` beside it expire. An interrupted attempt with another verdict may
// have left either file.
Status mark_expiry(base::FileSystem& files, Verdict verdict, const DbChange& change) {
  if (files.exists(base::join_path(change.kept, data_files::kDb))) return {};
  const std::string report = base::join_path(change.kept, data_files::kDamageReport);
  if (verdict == Verdict::kKeep) return files.exists(report) ? files.remove(report) : Status();
  TRY(base::make_durable_folder(files, change.kept));
  TRY_ASSIGN(const auto file, files.open(report, base::OpenMode::kCreateTruncate));
  return file->pwrite(0, change.damage + "\n");
}

}  // namespace

Status replace_db(base::FileSystem& files, Permit permit, const DbChange& change) {
  if (permit.verdict() == Verdict::kDiscard)
    return change.new_db.empty() ? files.remove(change.db) : files.rename(change.new_db, change.db);
  CHECK(!change.new_db.empty() && !change.kept.empty(), change.new_db, change.kept);
  if (files.exists(change.db)) TRY(mark_expiry(files, permit.verdict(), change));
  return put_in_place(files, change.new_db, change.db, change.kept);
}

}  // namespace etcd::datadir
