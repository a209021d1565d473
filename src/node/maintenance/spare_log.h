// Makes room for the db and the next log segment on a full disk: removes the log segments that no
// start needs, and that only --max-wals keeps.
#pragma once

#include <string>

#include "base/file.h"
#include "base/log.h"
#include "base/result.h"

namespace etcd::node {

// If `failed` says that a disk is full, removes these segments, and returns true: the failed call
// may be repeated. It may succeed even if there were none, since another thread may have removed
// them meanwhile. `wal_folder` is empty if all segments must be kept. Any thread: a segment that is
// needed is locked.
bool make_room(const Status& failed, base::FileSystem& files, const std::string& wal_folder,
               base::Logger& logger);

}  // namespace etcd::node
