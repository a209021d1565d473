// Puts another file in the db's place: a compacted copy, or the db of a leader's snapshot.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/file.h"
#include "base/log.h"
#include "base/result.h"
#include "bolt/db.h"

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

// The apply::ReplaceDb of a member. ReceivedSnapshots has refused a db that contradicts the member,
// but its comparison is not stored, and Go's etcd may have received the file.
Status exchange_for_snapshot(base::FileSystem& files, const std::string& received);

}  // namespace etcd::node
