// Brings a db up to the WAL's newest snapshot. The WAL keeps more entries than a start needs.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>

#include "base/file.h"
#include "base/result.h"
#include "node/start/recovery.h"
#include "wal/log_contents.h"

namespace etcd::policy {

struct LogReplay {
  std::string wal_folder;
  std::string old_db;  // The replay continues a copy of this db. If it is empty, it begins at 0.
  std::string new_db;
  std::mutex& wal_mutex;  // The WAL is read only while it is held.
};

struct Replayed {
  std::uint64_t digest = 0;           // The digest of the new db.
  std::uint64_t recorded_digest = 0;  // The digest in the WAL's snapshot, or 0.
};

// Writes the durable db of the WAL's newest snapshot. Blocks.
// Errors: kNotExist if the WAL does not lead from the old db to that snapshot; kClusterIdMismatch
// if that db has another history; kCorrupt; those of the disk. After an error there is no new db.
Result<Replayed> replay_log(base::FileSystem& files, const node::StartOptions& start,
                            const LogReplay& replay);

// For a db from outside the cluster: reads all its pages, and applies the entries up to the
// snapshot, durably. Returns its applied index. Errors: kCorrupt if the db is damaged, or if `log`
// does not continue it; those of `files`.
Result<LogIndex> roll_forward(base::FileSystem& files, const std::string& path,
                              const wal::LogContents& log, const node::StartOptions& start);

}  // namespace etcd::policy
