// What a cluster begins with when --join has found all its members empty: nothing, or a backup.
//
// Only the first member of --initial-cluster restores, as a cluster of one, and the others join
// it. So no two members can restore different states.
//
// Owner: the start of the server, before there is a node.
#pragma once

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/result.h"
#include "server/config.h"

namespace etcd::server {

// Errors: kInvalid after a self-restart, since that member has had data.
Status check_may_start_empty(const Config& config);

// Whether this member may begin a cluster if all members are empty.
bool may_begin_cluster(const Config& config);

// Carries out --restore-from and --require-empty-archive. It blocks on the storage. After an error
// the member is still empty, and must not found a cluster.
Status prepare_first_data(const Config& config, base::FileSystem& files, base::Clock& clock,
                          base::Logger& log);

}  // namespace etcd::server
