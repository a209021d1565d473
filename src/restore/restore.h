// Restore: makes the data folder of a member of a new cluster from a snapshot.
//
// The member is built apart and installed at the end (datadir/staging.h). So whenever a call fails
// or the machine stops, no server finds an incomplete member. After an error all new files are
// removed, unless their installation has begun. The data directory is locked all the while.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/result.h"
#include "bolt/page_sums.h"
#include "cluster/bootstrap.h"
#include "datadir/staging.h"
#include "restore/progress.h"

namespace etcd::restore {

// For a restore into directories that may have a member, whose files are kept aside.
struct Replacement {
  std::string label = {};  // gets a number if it is taken
  // It names the cluster that is replaced (archive/succession.h). With 0, that is the snapshot's.
  std::uint32_t successor_mark = 0;
  // Otherwise the mark is set only if the new cluster has a peer URL of the backup's members.
  bool is_proven_successor = false;
  datadir::SetOwner set_owner = {};  // The functions are optional.
  // This one is called for each old directory whose files are kept aside.
  std::function<void(const datadir::Kept&)> on_kept = {};
  const base::DirectoryLock* lock = nullptr;  // The caller may hold that of the data directory.
};

struct RestoreOptions {
  std::string snapshot = {};
  // Writes the new file `built.db`, instead of copying the snapshot's.
  std::function<Status(const datadir::Paths& built)> make_db = {};
  // If it is set, it sees the db with its old members, and replaces the argument `cluster`.
  std::function<Result<cluster::Bootstrap>(const std::string& db)> choose_cluster = {};
  // If it is set, it is called before the content of the db changes. By then the WAL is written,
  // and `progress` can no longer cancel the restore.
  std::function<Status()> before_change = {};
  bool check_digest = true;
  // If it is set, the db is copied once more in spite of damage, and gets new sums.
  bolt::OnMismatch on_mismatch = {};
  std::string data_folder = {};              // must not exist, or be empty
  std::string wal_folder = {};               // must not exist; empty: <data_folder>/member/wal
  std::uint64_t revision_bump = 0;           // as in restore/founding.h
  Revision new_revision = {};                // the same; with it go the alarms
  std::uint64_t initial_map_bytes = 0;       // only logged
  const Replacement* replacement = nullptr;  // with it, both folders may exist
  datadir::SetOwner set_owner = {};          // without a replacement; its errors are only logged
};

// Errors: kInvalid with etcd's texts, kCorrupt for a damaged db, kLocked if a server uses the
// folders to replace, those of the file system and of `progress`.
Status restore(base::FileSystem& files, const cluster::Bootstrap& cluster,
               const RestoreOptions& options, base::Logger& log, const Progress& progress);

}  // namespace etcd::restore
