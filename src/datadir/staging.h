// Staging: the files of a restored member are built beside the old ones, and then take their place.
//
// They are built in `member.tmp` and `<wal-dir>.restoring`. The old ones are kept in
// `before-<label>` and `<wal-dir>.before-<label>`. A directory on a disk of its own has both inside
// itself instead.
//
// Paths::restore_marker() is durable before the first old file is moved, and is removed after the
// last new one is in place. So after any failure the member is all old, all new, or marked, and a
// marked one can be finished. The caller holds the lock of the data directory.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/data_files.h"
#include "base/file.h"
#include "base/result.h"
#include "datadir/moves.h"
#include "datadir/paths.h"

namespace etcd::datadir {

// The files of the directory `place` are kept in `aside`.
struct Kept {
  std::string place;
  std::string aside;
};

class Staging {
 public:
  static constexpr std::string_view kBuilt = data_files::kRestoredMember;

  // `files` must outlive it. The label gets a number if it is taken.
  Staging(base::FileSystem& files, const Paths& paths, std::string label, SetOwner set_owner = {});

  // Finishes an earlier restore that is marked, and removes what any other has left.
  Status begin();
  // The directories in which to build. Only the one for the WAL does not exist yet.
  Paths built() const { return paths_in(&Area::built); }
  // Gives all that was built to the server's user.
  Status set_owners() const;
  // All that was built must be durable.
  Result<std::vector<Kept>> install();
  // Removes what was built, unless a marker needs it.
  Status discard();

  // The members that restores with a time as their label have set aside, the latest first.
  static std::vector<Paths> kept_members(base::FileSystem& files, const Paths& paths);
  // Returns the label of the restore that is marked, if that can be resumed.
  static std::optional<std::string> marked_label(base::FileSystem& files, const Paths& paths);
  static bool can_resume(base::FileSystem& files, const Paths& paths) {
    return marked_label(files, paths).has_value();
  }
  // Finishes the restore that is marked. Errors: kNotExist if a disk is missing; those of `files`.
  static Result<std::vector<Kept>> resume(base::FileSystem& files, const Paths& paths,
                                          const SetOwner& set_owner = {});

 private:
  struct Area {
    std::string place;
    std::string built = {};
    std::string aside = {};
    bool is_part_of_member = false;  // It is built and kept below the directories of `member`.
  };
  enum class Phase : bool { kKeeping, kInstalling };

  template <typename IsApart>
  void lay_out(IsApart is_apart);
  void find_layout();
  Paths paths_in(std::string Area::*directory) const;
  Status make_directory(const std::string& path) const;
  Status mark(Phase phase) const;
  Result<std::vector<Kept>> exchange(Phase phase);
  Status keep_old_files() const;
  Status put_new_files_in_place() const;
  Status remove_built() const;
  Status unmark() const;

  base::FileSystem& files_;
  Paths paths_;
  std::string label_;
  SetOwner set_owner_;
  std::array<Area, 3> areas_;  // `member`, `snap` and the WAL.
};

}  // namespace etcd::datadir
