// What a start repairs in a data folder before it reads the state: the traces of a power loss on a
// disk that drops synced writes, and of restores by old versions of etcdctl.
//
// A repair applies only if nothing in the folder shows that acknowledged data is lost. Each change
// of a file is logged as a warning, and may be cut short by a crash and repeated. The db must not
// be open elsewhere.
#pragma once

#include <string>

#include "base/file.h"
#include "base/log.h"
#include "base/result.h"
#include "bolt/db.h"
#include "wal/record.h"

namespace etcd::node {

// What users can do about a damaged folder.
inline constexpr const char* kReplaceMember =
    "replace this member; if there is no other member, restore a snapshot";

struct DataFolder {
  base::FileSystem& files;
  std::string snap;
  std::string wal;
  const bolt::Options& db_options;
  base::Logger& logger;
};

// Empties a db file that was never written. The log then brings the state back if it begins with
// the first entry; otherwise the start is refused as without a db.
Status clear_unwritten_db(const DataFolder& folder);

// Removes the blank segments at the end of the log, see wal/blank_segments.h. kCorrupt, with the
// folder unchanged, if their names or the db show that they held entries.
Status drop_blank_segments(const DataFolder& folder);

// kCorrupt if a folder without a log has a readable .snap file: it has had a log.
Status check_no_snapshot(const DataFolder& folder);

// etcd 3.4 and its etcdctl wrote raft's configuration to the .snap file alone. Returns `snapshot`
// with that configuration, if it has none and the file can be read.
wal::Snapshot with_conf_state(const DataFolder& folder, wal::Snapshot snapshot);

// A restore by such an etcdctl leaves the members of the backup's cluster in the db. If the log
// begins with a restore and the db has applied nothing since, this replaces them by the members
// that the log's first entries add. `snapshot` is the log's record as it is on disk.
Status replace_members_of_backup(const DataFolder& folder, const wal::Snapshot& snapshot);

}  // namespace etcd::node
