// MemberFolder: the files of a member that has no node, as repairs examine and replace them.
//
// Replaced files are kept in `member/damaged/<Unix time>/`. With --wal-dir, those of the WAL are
// kept in `damaged/<Unix time>/` below that folder, since it may be another disk. Only a db
// with the file `damage.txt` beside it is ever removed from there. All calls block.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "node/recovery.h"

namespace etcd::node {

class MemberFolder {
 public:
  struct Log {
    wal::Snapshot snapshot;
    wal::Opened opened;

    bool is_learner(MemberId id) const;
  };

  // Both must outlive it.
  MemberFolder(base::FileSystem& files, const StartOptions& start);

  const std::string& snap() const { return snap_; }
  const std::string& wal() const { return wal_; }
  // A complete new db waits there. Any start that does not install it removes it, also Go's.
  std::string new_db() const { return base::join_path(snap_, "db.tmp.repair"); }

  bool has_log() const { return wal::exists(files_, wal_); }
  // Returns false for a new folder, and for one that an interrupted first start has left.
  bool has_data() const;
  // Returns the ids at the head of any segment that can be read, or 0 for both.
  wal::Metadata ids() const;
  // Reads the log as a start does. Errors: kCorrupt; kLocked if a process uses it; the disk's.
  Result<Log> read_log() const;
  // Returns the peer URLs of the members other than `self` that the newest .snap file and the log
  // after it name. `log` is null if it is damaged. Nothing is returned if neither names any member.
  std::optional<std::vector<std::string>> other_members(MemberId self, const Log* log) const;

  // Makes new_db(), which is durable at `index` and which the log continues, the member's db. Term,
  // vote and entries stay as they are. The old db goes to the set `set`, with the report `damage`,
  // if any.
  Status install_db(LogIndex index, const std::optional<std::string>& damage, std::int64_t set);
  // Moves the member's files to the kept set `set`; other files in their folders stay. A crash may
  // leave a part of them; the same call then completes the move.
  Status set_aside(std::int64_t set);
  std::string kept_path(std::int64_t set) const;
  // Removes the damaged dbs from before that Unix time. Returns whether there were any.
  Result<bool> remove_damaged_dbs(std::int64_t before_s = std::numeric_limits<std::int64_t>::max());
  // Returns the folders with replaced files that only a person removes.
  std::vector<std::string> kept_for_good() const;

 private:
  Status keep_db(const std::optional<std::string>& damage, std::int64_t set);
  Status move_files(const std::string& from, const std::string& to);

  base::FileSystem& files_;
  const StartOptions& start_;
  std::string snap_;
  std::string wal_;
  std::string kept_;
  std::string kept_wal_;
};

}  // namespace etcd::node
