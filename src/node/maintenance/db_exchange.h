// Puts another file in the db's place: a compacted copy, or the db of a leader's snapshot.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "apply/snapshot.h"
#include "base/file.h"
#include "base/log.h"
#include "base/result.h"
#include "bolt/db.h"
#include "datadir/gate.h"

namespace etcd::node {

struct DbPlace {
  base::FileSystem& files;
  base::Logger& logger;
  const std::string& snap_folder;
  const bolt::Options& options;
};

// Has `copy` write a copy of `db` to the path that it is given, opens it, and gives it the db's name by one rename: before that the old file is in place,
// after it the new one, both with the same content. The name is not durable yet. If anything fails, nothing is left of the copy. Blocks.
Result<std::unique_ptr<bolt::Db>> exchange_for_copy(const DbPlace& place, const bolt::Db& db, const std::function<Status(const std::string& path)>& copy);

// Returns the function that installs a leader's snapshot.
apply::ReplaceDb exchange_for_snapshot(datadir::Permit permit);

}  // namespace etcd::node
