// What etcd 3.5 and 3.4 keep in their v2 store, whose state is the newest .snap file and the log
// behind it: the cluster's members, and the keys of v2 clients, which this program drops.
#pragma once

#include <vector>

#include "base/result.h"
#include "cluster/v2_store.h"
#include "raft/types.h"

namespace etcd::node {

// `store` and `entries` are of one snapshot. Errors: kUnsupported, with some of the keys and what
// to do, if clients may have keys in the store.
Status check_no_v2_keys(const Result<cluster::V2Store>& store,
                        const std::vector<raft::Entry>& entries);

}  // namespace etcd::node
