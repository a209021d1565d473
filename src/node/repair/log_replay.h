// Rebuilds a db from the member's own WAL, which keeps more entries than a start needs.
#pragma once

#include <string>

#include "base/file.h"
#include "base/result.h"
#include "node/recovery.h"

namespace etcd::node {

struct LogReplay {
  std::string wal_folder;
  std::string old_db;  // The replay continues a copy of this db. If it is empty, it begins at 0.
  std::string new_db;
};

// Writes the durable db of the WAL's newest snapshot, and returns its index. Blocks.
// Errors: kNotExist if the WAL does not lead from the old db to that snapshot; kCorrupt; those of
// the disk. After an error there is no new db.
Result<LogIndex> replay_log(base::FileSystem& files, const StartOptions& start,
                            const LogReplay& replay);

}  // namespace etcd::node
