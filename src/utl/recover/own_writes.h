// Compares a fenced or stopped member's files with the running cluster, to show what the member
// would give up by joining that cluster.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/ids.h"
#include "base/result.h"
#include "datadir/paths.h"
#include "utl/cluster_access.h"

namespace etcd::utl {

struct OwnWrites {
  // The cluster lacks the key or has another value, and its history does not show the write.
  struct Key {
    std::string name;
    Revision revision;
    bool exists_in_cluster = false;
  };

  std::vector<Key> keys = {};  // They are sorted by name.
  // For so many of them, the cluster has compacted the revision, and so may have had the write.
  std::size_t compacted = 0;
  std::size_t only_in_cluster = 0;
  Revision own_revision = {};
  Revision cluster_revision = {};
  std::string endpoint = {};     // The member at this URL has answered for the cluster.
  std::string wal_failure = {};  // If it is set, only the db was compared, without the last writes.
};

// Asks the endpoints of `access`, and then the other members that the files name.
// Errors: those of reading the files; kIo if no member with a quorum answers.
Result<OwnWrites> find_own_writes(base::FileSystem& files, const datadir::Paths& paths,
                                  ClusterAccess& access);

}  // namespace etcd::utl
