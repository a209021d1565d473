// Restore: makes the data folder of a member of a new cluster from a snapshot.
//
// The folder is built under a temporary name and renamed at the end. So whenever a call fails or
// the machine stops, no server finds an incomplete member. After an error all new files are
// removed. With a Replacement, the old folders are not touched before the new ones are complete.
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
#include "restore/folder_swap.h"
#include "restore/progress.h"

namespace etcd::restore {

// For a restore into folders that may have a member. The old member becomes
// <data_folder>/before-<label>, a WAL outside of it <wal_folder>.before-<label>.
struct Replacement {
  std::string label = {};  // gets a number if it is taken
  // The functions are optional. This one may reject the db, which still has its old members.
  std::function<Status(const std::string& path)> check_db = {};
  // This one is called for each new file and folder.
  std::function<Status(const std::string& path)> set_owner = {};
  // This one is called for each old folder that is kept aside.
  std::function<void(const FolderSwap&)> on_kept = {};
  // A server sets it: if the exchange is interrupted, its next start calls resume_swaps().
  bool is_resumable = false;
};

struct RestoreOptions {
  std::string snapshot = {};
  // Writes the db to the new file at `path`, instead of copying the snapshot's.
  std::function<Status(const std::string& path)> make_db = {};
  bool check_digest = true;
  // If it is set, the db is copied once more in spite of damage, and gets new sums.
  bolt::OnMismatch on_mismatch = {};
  std::string data_folder = {};              // must not exist, or be empty
  std::string wal_folder = {};               // must not exist; empty: <data_folder>/member/wal
  std::uint64_t revision_bump = 0;           // as in restore/founding.h
  Revision new_revision = {};                // the same; with it go the alarms
  std::uint64_t initial_map_bytes = 0;       // only logged
  const Replacement* replacement = nullptr;  // with it, both folders may exist
  // Without a replacement, it is called for each new file and folder. It may be empty.
  std::function<Status(const std::string& path)> set_owner = {};
};

// Errors: kInvalid with etcd's texts, kCorrupt for a damaged db, kLocked if a server uses the
// folders to replace, those of the file system and of `progress`.
Status restore(base::FileSystem& files, const cluster::Bootstrap& cluster,
               const RestoreOptions& options, base::Logger& log, const Progress& progress);

}  // namespace etcd::restore
