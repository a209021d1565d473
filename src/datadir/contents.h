// The lock of a data directory, and what the directory holds.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "base/file.h"
#include "base/result.h"
#include "bolt/db.h"
#include "datadir/paths.h"
#include "wal/record.h"

namespace etcd::datadir {

// Makes the directory if it is missing, and locks it. A server holds the lock from its start to its
// end, and a restore while it runs. Go's etcd does not know this lock, so the db and the WAL keep
// their own. Errors: kLocked, and those of `files`.
Result<std::unique_ptr<base::DirectoryLock>> lock(base::FileSystem& files, const Paths& paths);

// Whether another process has the db open: a tool, or Go's etcd.
bool is_db_locked(base::FileSystem& files, const Paths& paths);

enum class UnfinishedRestore : std::uint8_t {
  kNone,
  kResumable,  // Staging::resume() finishes it.
  kOfRepair,   // The same, but --repair=lossy has begun it.
  kBroken,     // The marker does not say how to continue.
};

inline constexpr std::string_view kRepairLabel = "repair";
// The reason why a member with kBroken does not start.
Error broken_restore_error(const Paths& paths);

struct Contents {
  UnfinishedRestore restore = UnfinishedRestore::kNone;
  bool has_note = false;
  bool has_wal = false;
  // False for a new directory, and for one that an interrupted first start has left.
  bool has_data = false;
  bool has_state_without_wal = false;  // The db can be read, and has applied entries.
  bool has_only_wal = false;           // The data directory is emptied, but not the WAL's own.
  bool has_blank_wal = false;          // Its only segment has no records.
  wal::Metadata ids = {};              // From any segment that can be read; else both are 0.
};

// Changes nothing. A file that cannot be read counts as data.
Contents inspect(base::FileSystem& files, const Paths& paths, const bolt::Options& db_options);

}  // namespace etcd::datadir
