// Checks a db that has come from outside the cluster, and brings it up to the WAL's newest
// snapshot.
#pragma once

#include <string>

#include "base/file.h"
#include "base/result.h"
#include "node/recovery.h"
#include "wal/log_contents.h"

namespace etcd::policy {

// Reads all pages and the whole state of the db at `path`. If it is older than the snapshot, which
// a start needs, applies the entries in between, durably. Returns its applied index.
// Errors: kCorrupt if the db is damaged, or if `log` does not continue it; those of `files`.
Result<LogIndex> roll_forward(base::FileSystem& files, const std::string& path,
                              const wal::LogContents& log, const node::StartOptions& options);

}  // namespace etcd::policy
