// Reading the entries of a log that stays as it is: for tools. A server opens the log instead
// (wal.h).
#pragma once

#include <string>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "raft/types.h"
#include "wal/record.h"

namespace etcd::wal {

// Those behind the snapshot `from`, which newest_snapshot() or valid_snapshots() has named. Errors:
// kNotExist without a log; kCorrupt for damage, but not for a torn tail, which is passed over.
Result<std::vector<raft::Entry>> read_entries(base::FileSystem& files, const std::string& folder,
                                              const Snapshot& from);

// The same while a server writes the log: its last segment ends where it cannot be read.
Result<std::vector<raft::Entry>> read_entries_so_far(base::FileSystem& files,
                                                     const std::string& folder,
                                                     const Snapshot& from);

}  // namespace etcd::wal
