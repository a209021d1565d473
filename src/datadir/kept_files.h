// KeptFiles: the files that repairs and recoveries have replaced, in `member/damaged/<Unix time>/`.
//
// With --wal-dir, and for any directory on a disk of its own, they are in `damaged/<Unix time>/`
// below that directory. Only a db with the file `damage.txt` beside it is ever removed from there.
// All calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "datadir/gate.h"
#include "datadir/moves.h"
#include "datadir/paths.h"

namespace etcd::datadir {

class KeptFiles {
 public:
  // `files` must outlive it.
  KeptFiles(base::FileSystem& files, Paths paths) : files_(files), paths_(std::move(paths)) {}

  // Returns the directory in which the set `set` keeps a db, for DbChange::kept.
  std::string directory_for_db(std::int64_t set) const { return set_for(paths_.snap, set); }
  // Moves the db, the snapshots and the WAL to the set `set`, and leaves an empty db. A crash may
  // leave a part of them; the same call then completes the move.
  Status set_aside(Permit permit, std::int64_t set);
  // Durably moves `copy`, a synced database in member/snap, to a new set: the first unused number
  // from `set` on. Returns that set's directory.
  Result<std::string> keep_copy(const std::string& copy, std::int64_t set,
                                const SetOwner& set_owner);

  // Estimates whether a new member can catch up beside all that set_aside() would keep. It takes
  // the cluster's db to be as large as this member's. Errors: kNoSpace, with what is needed.
  using FreeBytes = std::function<std::uint64_t(const std::string& directory)>;
  Status check_space_for_new_member(const FreeBytes& free_bytes) const;

  // The directory of the set that has its db, if it exists.
  std::optional<std::string> find(std::int64_t set) const;
  // Removes the damaged dbs from before that Unix time. Returns whether there were any.
  Result<bool> remove_damaged_dbs(std::int64_t before_s = std::numeric_limits<std::int64_t>::max());
  // The directories with replaced files that only a person removes.
  std::vector<std::string> kept_for_good() const;
  // The paths of the dbs in these sets, and of those that a restore or a person has moved aside.
  std::vector<std::string> all_old_dbs() const;

 private:
  struct Set {
    std::int64_t time_s;
    std::string path;
    bool is_damaged;
  };

  std::vector<Set> sets() const;
  std::string set_for(const std::string& directory, std::int64_t set) const;

  base::FileSystem& files_;
  Paths paths_;
};

}  // namespace etcd::datadir
