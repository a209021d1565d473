// Connects AutoCompaction with the file of its notes.
#pragma once

#include "base/file.h"
#include "node/duties/auto_compaction.h"
#include "node/node_options.h"
#include "node/worker.h"

namespace etcd::node {

// Reads the notes of the last run, and has `worker` write new ones. `files` and `worker` must
// outlive the result.
AutoCompaction::Storage open_retention_storage(base::FileSystem& files, const NodeOptions& options,
                                               const RetentionOwner& owner, Revision present,
                                               Worker& worker);

}  // namespace etcd::node
