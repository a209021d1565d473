// What etcd 3.5 and 3.4 keep in their v2 store, whose state is the newest .snap file and the log
// behind it: the cluster's members, and the keys of v2 clients, which this program drops.
#pragma once

#include <string>
#include <vector>

#include "apply/state_machine.h"
#include "base/file.h"
#include "base/result.h"
#include "cluster/v2_store.h"
#include "raft/types.h"
#include "wal/record.h"

namespace etcd::node {

// The store as of the log's snapshot. Errors: kNotExist without its file; kInvalid.
Result<cluster::V2Store> read_v2_store(base::FileSystem& files, const std::string& snap_folder,
                                       const wal::Snapshot& snapshot);

// For a db of etcd 3.5: gives the machine the members of `store`, which is as of `snapshot`.
// The caller then applies all entries after `snapshot`, also those that the db has.
void take_members_of_35(apply::StateMachine& machine, const wal::Snapshot& snapshot,
                        Result<cluster::V2Store> store);

// `store` and `entries` are of one snapshot. Errors: kUnsupported, with some of the keys and what
// to do, if clients may have keys in the store.
Status check_no_v2_keys(const Result<cluster::V2Store>& store,
                        const std::vector<raft::Entry>& entries);

}  // namespace etcd::node
