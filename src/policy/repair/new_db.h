// The new db of a member that keeps its WAL. It waits at Paths::new_db() until a start
// installs it. A running member makes it beside its old db; both functions block.
//
// The writer of the WAL holds `wal_mutex` while it writes, since a growing WAL looks damaged.
#pragma once

#include <mutex>
#include <string>

#include "policy/repair/repair_task.h"

namespace etcd::policy {

// Returns false if neither the WAL nor an archive can be enough for rebuild_db().
bool may_rebuild_db(const RepairSite& site);

// Writes the new db from the WAL or from the archive, and returns "WAL" or "archive".
// Errors: why neither has the data; kClusterIdMismatch if an outdated db is of another history.
Result<std::string> rebuild_db(const RepairSite& site, const node::Fault& fault,
                               std::mutex& wal_mutex);

// Brings the new db up to the WAL's newest snapshot, and returns its index.
// Errors: kInvalid if the WAL does not continue that db; those of the disk.
Result<LogIndex> catch_up_new_db(const RepairSite& site, std::mutex& wal_mutex);

}  // namespace etcd::policy
