// What the WAL and the .snap files of a member without a node say. All calls block.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "node/start/recovery.h"

namespace etcd::policy {

struct MemberLog {
  wal::Snapshot snapshot;
  wal::Opened opened;

  // Reads the log as a start does. Errors: kCorrupt; kLocked if a process uses it; the disk's.
  static Result<MemberLog> read(base::FileSystem& files, const node::StartOptions& start);

  bool is_learner(MemberId id) const;
  // The peer URLs that the entries have given to members, also to those that were removed later.
  std::vector<std::string> announced_urls() const;
};

// Whether `id` is a learner after the entries that follow `snapshot`.
bool is_learner_after(const wal::Snapshot& snapshot, const std::vector<raft::Entry>& entries,
                      MemberId id);

// Returns the peer URLs of the members other than `self` that the newest .snap file and the log
// after it name. `log` is null if it is damaged. Nothing is returned if neither names any member.
std::optional<std::vector<std::string>> other_members(base::FileSystem& files,
                                                      const datadir::Paths& paths, MemberId self,
                                                      const MemberLog* log);

}  // namespace etcd::policy
