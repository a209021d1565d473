// The commit of a write transaction: the order in which things reach the disk.
#pragma once

#include "base/result.h"
#include "bolt/db.h"
#include "bolt/meta.h"
#include "bolt/rest.h"

namespace etcd::bolt {

struct CommitTimer;
struct WriteTxState;

// balance -> write to new pages in memory -> grow the file -> write pages -> fdatasync -> write the
// meta page -> fdatasync -> publish -> cut the file. The old version stays whole until the new meta
// page is durable, since only pages that no version uses are written before. Without changes
// nothing is written and no version is made. On an error the caller rolls back; WriteTx::commit()
// says whether the Db is broken then. `timer` may be null.
Status commit_changes(WriteTxState& tx, CommitTimer* timer, const Rest& rest);
// Writes the meta page of a version, and syncs.
Status write_meta(Db::State& db, const Meta& meta);

}  // namespace etcd::bolt
