// A start that obeys a confirmed recovery order: the member continues alone.
//
// It applies its whole log, removes the others in a new term and, if writes may be lost, bumps the
// revision and marks it compacted. The steps survive a power loss at any point:
//  1. The order notes the new index, and the WAL notes that the db may be ahead up to there.
//  2. One transaction of the db holds the new state. From here on the order cannot expire. A db
//     from the archive gets that transaction instead, and then replaces the member's, which is
//     kept.
//  3. The log begins anew with a raft snapshot of that state.
// The log has no entries for the last changes, so members that join get the db, and no replay can
// skip the bump. A member that was removed gets its id back, in the transaction of step 2.
#pragma once

#include <string>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/result.h"
#include "node/start/recovery.h"
#include "policy/options.h"

namespace etcd::policy {

// Returns true if the data directory has an order that a start would obey at once.
bool has_confirmed_order(base::FileSystem& files, const std::string& data_folder,
                         base::Clock& clock);

// As recover(), which is all that it does without an order. With an order, the member registers the
// peer URLs of `repair`: its disk may have moved to another host, where new members have to find
// it.
Result<node::Recovery> recover_and_obey_order(base::FileSystem& files,
                                              const node::StartOptions& options,
                                              const RepairOptions& repair, base::Clock& clock,
                                              base::Logger& logger);

}  // namespace etcd::policy
