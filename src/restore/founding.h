// Founding: turns a restored db into that of a member of a new cluster, and writes its first log.
//
// This is done for each member separately, from the same snapshot and --initial-cluster, and
// results in the same log: one entry for each member, all committed and applied, followed by a raft
// snapshot. Format: docs/internals/formats.md. Go's servers can start from it, too.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/file.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/result.h"
#include "cluster/bootstrap.h"

namespace etcd::restore {

// In one transaction, replaces the members in the db by those of the new cluster, and its
// consistent index by the last index of the new log. A `revision_bump` above 0 is added to the
// newest revision, and all older revisions are compacted, so that watchers and caches notice the
// restore. So does a `new_revision` above 0, which replaces the newest one, and then the alarms of
// the old cluster are left out. Errors: kInvalid if this is not a db of etcd or the new revision is
// too large; those of bolt.
struct DbFounding {
  const cluster::Bootstrap& cluster;
  std::uint64_t revision_bump = 0;
  Revision new_revision = {};
  base::Logger& log;
  // It is called after all pages are read. If it fails, the db keeps its content.
  std::function<Status()> before_commit = [] { return Status(); };
};
Status found_db(base::FileSystem& files, const std::string& db_path, const DbFounding& founding);

// The revision after a bump. One that found_db() refuses as too large is cut.
Revision bumped(Revision revision, std::uint64_t bump);

// Durably writes the .snap file into `snap_folder` and the log into the new folder `wal_folder`.
Status found_log(base::FileSystem& files, const std::string& snap_folder,
                 const std::string& wal_folder, const cluster::Bootstrap& cluster);

}  // namespace etcd::restore
