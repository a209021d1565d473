// Follower: keeps a copy of the newest state of an archive, which can become a member at once.
//
// Owner: one thread; try_lock_copy() keeps other processes out. Each call of catch_up() brings
// the copy forward by the new log files. It drops the history that the cluster has compacted. When
// there is a newer base it begins anew with that. It deletes a copy only when the new copy provably
// has the same state or a later state. It moves any other file aside, to db.kept-N: that file may
// be all that is left of a cluster.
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

// The files in a follower's folder.
inline constexpr const char* kFollowedDb = "db";
// The note has two lines: the folder of the copy's base, and the id of the chain that the copy was
// brought into last. Version 1 wrote the first line only.
inline constexpr const char* kFollowedNote = "base";
inline constexpr const char* kFollowerLock = "lock";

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
        db_path_(base::join_path(folder, kFollowedDb)),
        notes_(files, folder, file_changed_ms) {}

  // A copy that is about to be restored drops all old versions of keys, and may fill the disk.
  enum class Use : std::uint8_t { kStandby, kRestore };

  // Brings the copy to exactly the state of `newest`. Errors: those of rebuild(); kInvalid if the
  // copy has changes that the archive has lost, unless the source accepts less, which moves the
  // copy aside; kLocked if a server uses the file; kNoSpace if has_free_space() denies. The copy
  // stays usable.
  Result<Rebuilt> catch_up(const Source& newest, const Progress& progress, Use use = Use::kStandby);
  const std::string& db_path() const { return db_path_; }

  // A restore changes the copy through a hard link. It first calls lend(), which durably moves the
  // copy aside. After a crash, the data is therefore kept, but no follower writes to that file.
  Status lend();
  // After a failed restore, moves the lent file back if it still has `state`. Otherwise the error
  // says where the file is. Does nothing if lend() has moved no file.
  Status take_back(const Rebuilt& state);
  // Removes the lent file, after the restored member has become durable.
  Status remove_lent();

 private:
  enum class OldCopy : std::uint8_t { kContinue, kReplace, kMoveAside };

  Result<OldCopy> judge_copy(const Source& newest);
  Status begin_with(const Source& newest, const Progress& progress, OldCopy old, Use use);
  Status check_free_space(std::uint64_t bytes, Use use) const;
  Result<std::string> move_aside();

  Store& store_;
  base::FileSystem& files_;
  base::Logger& log_;
  const HasFreeSpace has_free_space_;
  const std::string folder_;
  const std::string db_path_;
  std::string lent_path_;
  FolderStore notes_;
};

// Says how to restore the data in a follower's folder without the archive. Each line begins with a
// newline. The text is empty if the folder has no data.
std::string describe_copies(base::FileSystem& files, const std::string& folder);

// Takes a follower's folder until the returned file is closed. Errors: kLocked; those of `files`.
Result<std::unique_ptr<base::File>> try_lock_copy(base::FileSystem& files,
                                                  const std::string& folder);

}  // namespace etcd::archive
