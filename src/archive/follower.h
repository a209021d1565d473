// Follower: keeps a copy of the newest state of an archive, which can become a member at once.
//
// Owner: one thread; a lock in the folder keeps other processes out. Each call of catch_up() brings
// the copy forward by the new log files. It drops the history that the cluster has compacted. When
// there is a newer base it begins anew with that. It replaces only a copy of the same history, and
// moves any other file aside, to db.kept-N: that file may be all that is left of a cluster.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "archive/folder_store.h"
#include "archive/rebuild.h"
#include "archive/store.h"
#include "archive/target.h"
#include "base/file.h"
#include "base/log.h"
#include "base/result.h"

namespace etcd::archive {

class Follower {
 public:
  // `folder` has the copy and a note of what it is. The follower continues with what is there.
  Follower(
      Store& store, base::FileSystem& files, const std::string& folder,
      base::Logger& log = base::null_logger(),
      HasFreeSpace has_free_space = [](std::uint64_t) { return true; })
      : store_(store),
        files_(files),
        log_(log),
        has_free_space_(std::move(has_free_space)),
        folder_(folder),
        db_path_(base::join_path(folder, "db")),
        notes_(files, folder, file_changed_ms) {}

  // A copy that is about to be restored drops all old versions of keys, and may fill the disk.
  enum class Use : std::uint8_t { kStandby, kRestore };

  // Takes the folder until this object is destroyed. Errors: kLocked; those of `files`.
  Status try_lock();
  // Brings the copy to exactly the state of `newest`. Errors: those of rebuild(); kInvalid if the
  // copy has changes that the archive has lost, unless the source accepts less. The copy stays
  // usable. kLocked if a server uses the file; kNoSpace if has_free_space() denies.
  Result<Rebuilt> catch_up(const Source& newest, const Progress& progress, Use use = Use::kStandby);
  const std::string& db_path() const { return db_path_; }
  // Makes the copy the new file `path`, on the same disk.
  Status move_to(const std::string& path);

 private:
  enum class OldCopy : std::uint8_t { kContinue, kReplace, kMoveAside };

  Result<OldCopy> judge_copy(const Source& newest);
  Status begin_with(const Source& newest, const Progress& progress, OldCopy old, Use use);
  Status check_free_space(std::uint64_t bytes, Use use) const;
  Status move_aside();

  Store& store_;
  base::FileSystem& files_;
  base::Logger& log_;
  const HasFreeSpace has_free_space_;
  const std::string folder_;
  const std::string db_path_;
  FolderStore notes_;
  std::unique_ptr<base::File> lock_;
};

}  // namespace etcd::archive
