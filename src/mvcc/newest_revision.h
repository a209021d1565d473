// The revision of a db file.
#pragma once

#include "base/ids.h"
#include "base/result.h"
#include "bolt/read_tx.h"
#include "bolt/write_tx.h"

namespace etcd::mvcc {

// The revision that a server would start with, 0 for an empty key space. It can be above that of
// the newest record, because a compaction removes deletions. Errors: kCorrupt.
Result<Revision> newest_revision(const bolt::ReadTx& db);
// Changes above it are all there; 0 if nothing was compacted. Errors: kCorrupt.
Result<Revision> scheduled_compaction(const bolt::ReadTx& db);

// A full billion, and one at least above all revisions that clients can have seen: their watches
// end, and caches are filled again.
Revision revision_far_above(Revision newest);
// Puts an empty record at `revision`, which is above the db's. The server compacts up to it when it
// starts. Errors: those of bolt.
Status bump_and_compact(bolt::WriteTx& tx, Revision revision);

}  // namespace etcd::mvcc
