// The replica's hand-over to the disk stage, which decides whether the disk thread is woken.
#pragma once

#include "node/inboxes.h"
#include "raft/output.h"

namespace etcd::node {

// Moves `output.persist` to the inbox. A batch that only records a new commit index waits there
// until the next batch, or until the replica calls wake_if_pending() at its next tick.
void hand_to_disk(Inbox<DiskInput>& disk, raft::Output& output);

}  // namespace etcd::node
