// Reads the past from a running cluster's own history, which reaches back to its last compaction.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "client/client.h"
#include "utl/past/key_source.h"

namespace etcd::utl {

// Calls `take` with each key below `prefix`, as of the revision. It may send requests.
// Errors: kCompacted; kIo with the cluster's text.
Status read_past_prefix(client::Client& cluster, const std::string& prefix, Revision revision,
                        const std::function<void(client::KeyValue)>& take);

// The cluster's history up to `end`. It cannot search for a deletion. `cluster` must outlive it.
std::unique_ptr<KeySource> open_cluster_past(client::Client& cluster, Revision end);

}  // namespace etcd::utl
