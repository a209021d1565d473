#include "datadir/old_swap.h"

#include <string>

#include "apply/db_meta.h"
#include "base/data_files.h"
#include "bolt/read_file.h"
#include "datadir/staging.h"
#include "wal/log_contents.h"

namespace etcd::datadir {

namespace {

std::string built_member(const Paths& paths) {
  return base::join_path(paths.data, Staging::kBuilt);
}

std::string built_wal(const Paths& paths) {
  if (!paths.has_wal_dir) return base::join_path(built_member(paths), data_files::kWal);
  return paths.wal.substr(0, paths.wal.find_last_not_of('/') + 1) + data_files::kRestoredWalSuffix;
}

// A restore ends its db and its WAL in term 1.
bool has_new_db(base::FileSystem& files, const std::string& member) {
  const auto db = bolt::read_file(files, db_of_member(member));
  const auto meta = db ? apply::read_db_meta(*db) : fail(db.error());
  return meta && meta->term == Term(1);
}

bool is_new_wal(base::FileSystem& files, const std::string& directory) {
  const auto log = wal::read_contents(files, directory);
  return log && log->snapshot.term == Term(1) && log->last_term() == Term(1);
}

}  // namespace

bool has_old_swap(base::FileSystem& files, const Paths& paths) {
  if (files.file_size(paths.restore_marker()) != 0U) return false;
  if (files.exists(built_member(paths)))
    return has_new_db(files, built_member(paths)) && is_new_wal(files, built_wal(paths));
  return has_new_db(files, paths.member) &&
         is_new_wal(files, files.exists(built_wal(paths)) ? built_wal(paths) : paths.wal);
}

Result<bool> rewind_old_swap(base::FileSystem& files, const Paths& paths) {
  if (files.exists(built_member(paths))) return false;
  if (!files.exists(built_wal(paths))) return true;
  TRY(files.rename(paths.member, built_member(paths)));
  TRY(files.sync_directory(paths.data));
  return false;
}

}  // namespace etcd::datadir
